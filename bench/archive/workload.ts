// The writes of a Kubernetes control plane, as log entries.
import {
  CompactionRequest,
  Compare,
  Compare_CompareTarget,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "@quorate/proto";
import { EntryField, encodeEntry } from "@quorate/state-machine";
import { DataGenerator } from "@quorate/tests-data";
import type { ExpectedStore } from "./expected-store.ts";

export const writesPerSecond = 50;
/** The API server compacts every five minutes, to the revision of the time before. */
const writesPerCompaction = 300 * writesPerSecond;

/** Of every 20 writes, `weight` go to a kind. */
const kinds = [
  { folder: "leases/kube-node-lease/node", count: 300, bytes: 500, weight: 12 },
  { folder: "pods/default/pod", count: 6000, bytes: 3500, weight: 4 },
  { folder: "events/default/event", count: 6000, bytes: 700, weight: 4 },
];

const comparison = Compare.create({ target: Compare_CompareTarget.MOD });
const [put, range] = [PutRequest.create({}), RangeRequest.create({})];

export class Workload {
  readonly #store: ExpectedStore;
  readonly #data = new DataGenerator(1);
  readonly #draws = kinds.flatMap(({ folder, count, bytes, weight }) => {
    const objects = Array.from({ length: count }, (_, n) => ({
      key: Buffer.from(`/registry/${folder}-${n}`),
      value: this.#data.value({ kind: "kubernetes", bytes }),
      createRevision: 0,
      modRevision: 0,
      version: 0,
    }));
    return Array.from({ length: weight }, () => objects);
  });
  #serial = 0;

  /** @param store receives the effect of each entry. */
  constructor(store: ExpectedStore) {
    this.#store = store;
  }

  /** An update as the API server makes it, or now and then a compaction. */
  next(): Uint8Array {
    const id = { proposer: 1, serial: ++this.#serial };
    if (id.serial % writesPerCompaction === 0 && id.serial > writesPerCompaction) {
      const revision = BigInt(this.#store.revision - writesPerCompaction);
      this.#store.compact(Number(revision));
      return encodeEntry(EntryField.compaction, CompactionRequest.encode(CompactionRequest.create({ revision })), id);
    }
    const object = this.#data.pick(this.#data.pick(this.#draws));
    const { key, value } = object;
    // An update changes a time and a version.
    for (let at = value.length - 48; at < value.length - 32; at += 4) value.writeUInt32BE(this.#data.uint32(), at);
    const compared = { kind: "modRevision", value: BigInt(object.modRevision) } as const;
    const update: TxnRequest = {
      compare: [{ ...comparison, key, targetUnion: compared }],
      success: [{ request: { kind: "requestPut", value: { ...put, key, value } } }],
      failure: [{ request: { kind: "requestRange", value: { ...range, key } } }],
    };
    object.modRevision = this.#store.revision + 1;
    object.createRevision ||= object.modRevision;
    object.version++;
    this.#store.put({ ...object, value: Buffer.from(value) });
    return encodeEntry(EntryField.txn, TxnRequest.encode(update), id);
  }
}
