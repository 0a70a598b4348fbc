import type { PackedEntries } from "@quorate/bbolt";
import { type DatabaseFacts, DatabaseReader } from "@quorate/mvcc";
import { StoredLease } from "@quorate/proto/internal";
import { confStateFromJson, confStateToEtcdJson } from "./conf-state-json.js";
import { asDatadirError } from "./datadir-error.js";
import {
  type BucketEntry,
  bucketNames,
  type EtcdDatabase,
  metaNames,
  recordKey,
  uint64Bytes,
} from "./etcd-database.js";
import { memberFromJson, memberToEtcdJson } from "./member-json.js";
import { type PackableEntries, packLengths, packRecords } from "./packed-records.js";

/** The newest etcd storage version that is written. It is also reported for a database that records none. */
export const storageVersion = "3.7.0";

/**
 * Presents a Quorate database in etcd's layout. It reads one consistent state, so others may keep writing to the file.
 */
export class QuorateDatabase implements EtcdDatabase {
  /** The names of the buckets. */
  readonly names = bucketNames;
  readonly #reader: DatabaseReader;

  /** @throws DatadirError, MvccError. */
  constructor(path: string, options?: Parameters<typeof DatabaseReader.open>[1]) {
    try {
      this.#reader = DatabaseReader.open(path, options);
    } catch (error) {
      throw asDatadirError(error, path);
    }
  }

  entries(bucket: string): Iterable<BucketEntry> | PackableEntries {
    if (bucket !== "key") return bucket === "meta" ? this.#meta() : this.#sideTable(bucket);
    return { [Symbol.iterator]: () => this.#records(), packed: () => packRecords(this.#reader.deferredRecords()) };
  }

  get revision(): number {
    return this.#reader.facts.revision;
  }

  /** The offsets of the bucket `key`, for which no record needs to be read. */
  recordLayout(): Iterable<PackedEntries> {
    return packLengths(this.#reader.recordLengths());
  }

  close(): void {
    this.#reader.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  *#records(): Generator<BucketEntry> {
    for (const stored of this.#reader.records()) yield [recordKey(stored), stored.record];
  }

  *#sideTable(bucket: string): Generator<BucketEntry> {
    const entries = [...this.#reader.facts.bucket(bucket)].sort(byKey);
    for (const [key, value] of entries) yield [Buffer.from(key, "latin1"), toEtcdValue(bucket, value)];
  }

  *#meta(): Generator<BucketEntry> {
    // `facts` is what the file holds apart from the keys: the applied entry, the compacted revision and the buckets.
    const { facts, finishedCompaction } = this.#reader;
    const confState = facts.bucket("meta").get("confState");
    const version = facts.bucket("meta").get(metaNames.storageVersion);
    const values = new Map<string, Uint8Array>([
      [metaNames.appliedIndex, uint64Bytes(facts.applied.index)],
      [metaNames.appliedTerm, uint64Bytes(facts.applied.term)],
      [metaNames.storageVersion, version ?? Buffer.from(storageVersion)],
    ]);
    if (confState !== undefined) values.set(metaNames.confState, etcdConfState(confState));
    for (const [name, revision] of compactions(facts, finishedCompaction)) {
      values.set(name, recordKey({ main: revision, sub: 0, isDeletion: false }));
    }
    for (const [name, value] of [...values].sort(byKey)) yield [Buffer.from(name), value];
  }
}

function* compactions(facts: DatabaseFacts, finished: number | undefined): Generator<[string, number]> {
  if (facts.compactedRevision !== undefined) yield [metaNames.scheduledCompaction, facts.compactedRevision];
  if (finished !== undefined) yield [metaNames.finishedCompaction, finished];
}

function toEtcdValue(bucket: string, value: Uint8Array): Uint8Array {
  if (bucket === "members") return Buffer.from(memberToEtcdJson(memberFromJson(Buffer.from(value).toString())));
  // `grantedAt` is Quorate's extension, which etcd does not have.
  if (bucket === "lease") return StoredLease.encode({ ...StoredLease.decode(value), grantedAt: 0n });
  return value;
}

function etcdConfState(json: Uint8Array): Uint8Array {
  return Buffer.from(confStateToEtcdJson(confStateFromJson(Buffer.from(json).toString())));
}

const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);
