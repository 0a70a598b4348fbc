import type { Clock } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import type { WitnessAddress } from "@quorate/state-machine";
import type { CorePorts } from "../contract/core-options.js";
import type { WitnessStore } from "../contract/witness-store.js";
import type { WitnessRecord } from "./claims.js";
import { decodeRecord, encodeRecord, recordName, type StoredRecord, type Writer } from "./record-format.js";

export type ClientPorts = Pick<CorePorts, "clock" | "openWitness">;

/**
 * Reads and creates the numbered records of a witness (see `claims.ts`). Every call ends within the timeout, and its
 * errors are worded for operators.
 */
export class WitnessClient {
  readonly address: WitnessAddress;
  /** The newest record that this client has seen. */
  latest: StoredRecord | undefined;
  /** The store's last known fingerprints, which distinguish it from a copy. */
  fingerprints: readonly string[] = [];
  readonly #writer: Writer;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #store: WitnessStore | undefined;

  constructor(address: WitnessAddress, writer: Writer, timeoutMs: number, ports: ClientPorts) {
    this.address = address;
    this.#writer = writer;
    this.#timeoutMs = timeoutMs;
    this.#clock = ports.clock;
    this.#store = ports.openWitness?.(address.url);
  }

  /**
   * Finds the latest record in a number of reads that grows with the logarithm of the new ones. The result may be stale.
   * The known record is read again, because in an emptied store two members could each create their own successor.
   */
  async refresh(): Promise<StoredRecord> {
    return this.#updateLatest(await this.#search(this.latest?.number ?? 0));
  }

  /** Verifies that a restarted member, which searches from the first record, would still find the known one. */
  async checkSearch(): Promise<void> {
    const known = this.latest?.number ?? 0;
    const found = await this.#search(0);
    if (found.number < known) throw this.#missing(found.number + 1);
    this.#updateLatest(found);
  }

  /** @returns false if another record has this number. After a rejection, the record may exist or still appear. */
  async append(record: WitnessRecord): Promise<boolean> {
    const stored = { ...record, timeMs: Math.round(this.#clock.wallMs()) };
    const isCreated = await this.create(recordName(record.witness, record.number), encodeRecord(stored, this.#writer));
    if (!isCreated) return false;
    // A share that was unmounted since the last read accepts any name, in a directory that the peer does not see.
    const isClaim = record.members.length === 1;
    if (isClaim && (await this.#readRecord(record.number - 1)) === undefined) throw this.#missing(record.number - 1);
    // A copy may have been mounted in its place.
    if (isClaim) await this.identify();
    this.#updateLatest(stored);
    return true;
  }

  /** Verifies that this member may write, and that the store would reject a second creation. A full store can pass. */
  async testWrite(): Promise<void> {
    // The two texts must differ, because a store's client mistakes an existing object with the same bytes for its own
    // retried write.
    const text = `${this.#writer.member.toString(16)} ${this.#clock.wallMs()}`;
    const create = (attempt: number): Promise<boolean> =>
      this.create(`${this.address.id}/write-test`, Buffer.from(`${text} ${attempt}\n`));
    if ((await create(1)) && (await create(2))) throw new Error("it does not refuse a second creation of one name");
  }

  /** Updates `fingerprints`. The loss of the first record fails the check, but must not prevent a claim. */
  async identify(): Promise<void> {
    const fingerprints = await this.#call((store, signal) => store.identify(recordName(this.address.id, 0), signal));
    if (fingerprints.length > 0) this.fingerprints = fingerprints;
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.#call((store, signal) => store.read(name, signal));
  }

  create(name: string, bytes: Uint8Array): Promise<boolean> {
    return this.#call((store, signal) => store.create(name, bytes, signal));
  }

  replace(name: string, bytes: Uint8Array): Promise<void> {
    return this.#call((store, signal) => store.replace(name, bytes, signal));
  }

  close(): void {
    this.#store?.close();
  }

  /** Finds the last record by an exponential search that starts at the number `known`. */
  async #search(known: number): Promise<StoredRecord> {
    let [found, next] = await Promise.all([this.#readRecord(known), this.#readRecord(known + 1)]);
    if (found === undefined) throw this.#missing(known);
    for (let step = 1; next !== undefined || step > 1; next = await this.#readRecord(found.number + step)) {
      if (next === undefined) step /= 2;
      else if (found.number > known) step *= 2;
      found = next ?? found;
    }
    return found;
  }

  #missing(number: number): Error {
    return new Error(`its record ${recordName(this.address.id, number)} is missing`);
  }

  #updateLatest(record: StoredRecord): StoredRecord {
    if (this.latest === undefined || record.number > this.latest.number) this.latest = record;
    return this.latest;
  }

  async #readRecord(number: number): Promise<StoredRecord | undefined> {
    const name = recordName(this.address.id, number);
    const bytes = await this.read(name);
    const record = bytes && decodeRecord(bytes, { cluster: this.#writer.cluster, witness: this.address.id, number });
    if (bytes !== undefined && record === undefined) throw new Error(`its record ${name} is corrupt`);
    return record;
  }

  #call<T>(request: (store: WitnessStore, signal: AbortSignal) => Promise<T>): Promise<T> {
    const store = this.#store;
    if (store === undefined) return Promise.reject(new Error("this program has no access to object stores"));
    const controller = new AbortController();
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(this.#timeoutMs, () => {
        const error = new Error(`it did not respond within ${formatGoDuration(this.#timeoutMs)}`);
        reject(error);
        controller.abort(error);
      });
      request(store, controller.signal)
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
  }
}
