import type { LogIndex } from "@quorate/common";
import type { BucketChange } from "../mvcc.js";
import { bytesFromLatin1 } from "../record/key-range.js";

/** The table in which a `PrefixLedger` saves its sums. It differs between stores with the same content. */
export const ledgerBucket = "prefixLedger";

/**
 * The side tables (etcd's buckets) for leases, members, alarms and users. They are small and held completely in memory.
 * Keys are latin1.
 */
export class Buckets {
  readonly #buckets = new Map<string, Map<string, Uint8Array>>();
  readonly #changedAt = new Map<string, LogIndex>();

  constructor(rows: readonly Readonly<{ bucket: string; key: string; value: Uint8Array }>[]) {
    for (const row of rows) this.#get(row.bucket).set(row.key, row.value);
  }

  get(name: string): ReadonlyMap<string, Uint8Array> {
    return this.#get(name);
  }

  /** The entry that has last changed a table. Undefined: none since it was read from the file. */
  changedAt(name: string): LogIndex | undefined {
    return this.#changedAt.get(name);
  }

  apply(change: BucketChange, index: LogIndex): void {
    this.#changedAt.set(change.bucket, index);
    if (change.value === undefined) this.#get(change.bucket).delete(change.key);
    else this.#get(change.bucket).set(change.key, change.value);
  }

  /** All names, keys and values in byte order, as the input of a hash. Empty tables are omitted. */
  content(): Uint8Array {
    const parts: Uint8Array[] = [];
    for (const [name, bucket] of [...this.#buckets].sort(byName)) {
      if (bucket.size === 0 || name === ledgerBucket) continue;
      parts.push(Buffer.from(name));
      for (const [key, value] of [...bucket].sort(byName)) parts.push(bytesFromLatin1(key), value);
    }
    return Buffer.concat(parts);
  }

  #get(name: string): Map<string, Uint8Array> {
    return this.#buckets.getOrInsertComputed(name, () => new Map());
  }
}

const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);
