// The store that the workload's writes lead to. Building a base from it is much faster than applying every write,
// and lets a verification compare its replay with a database that no replay has made.
import { rmSync } from "node:fs";
import type { Revision } from "@quorate/common";
import { sideTablesWhere } from "@quorate/datadir/internal";
import { DatabaseBuilder, DatabaseReader, type EntryId } from "@quorate/mvcc";
import { KeyValue } from "@quorate/proto";

export type Version = Readonly<{
  key: Buffer;
  value: Buffer;
  createRevision: number;
  modRevision: number;
  version: number;
}>;

export class ExpectedStore {
  revision: number;
  #compactedRevision: Revision | undefined;
  /** What compactions have left of each key. The workload uses one buffer for each key. */
  readonly #kept = new Map<Buffer, Version>();
  #history: Version[] = [];
  readonly #initial;

  /** @param path the database before the first write. */
  constructor(path: string) {
    const reader = DatabaseReader.open(path);
    this.#initial = { ...reader.facts, records: Array.from(reader.records(), (one) => structuredClone(one)) };
    this.revision = reader.facts.revision;
    reader.close();
  }

  get initialIndex(): number {
    return this.#initial.applied.index;
  }

  put(version: Version): void {
    this.#history.push(version);
    this.revision = version.modRevision;
  }

  compact(revision: number): void {
    for (const version of this.#history) if (version.modRevision <= revision) this.#kept.set(version.key, version);
    this.#history = this.#history.filter(({ modRevision }) => modRevision > revision);
    this.#compactedRevision = revision as Revision;
  }

  /** Replaces the database at `path`. */
  build(path: string, applied: EntryId): void {
    rmSync(path);
    const builder = new DatabaseBuilder(path);
    for (const record of this.#initial.records) builder.add(record);
    const kept = [...this.#kept.values()].sort((a, b) => a.modRevision - b.modRevision);
    for (const { key, value, createRevision, modRevision, version } of [...kept, ...this.#history]) {
      const numbers = {
        createRevision: BigInt(createRevision),
        modRevision: BigInt(modRevision),
        version: BigInt(version),
      };
      const record = KeyValue.encode({ key, value, ...numbers, lease: 0n });
      builder.add({ main: modRevision, sub: 0, isDeletion: false, record });
    }
    for (const bucket of sideTablesWhere(() => true))
      for (const [key, value] of this.#initial.bucket(bucket)) builder.setBucket(bucket, key, value);
    const compactedRevision = this.#compactedRevision;
    const revision = this.revision as Revision;
    builder.finish({ applied, revision, compactedRevision, finishedCompaction: compactedRevision });
  }
}
