import type { Statement } from "better-sqlite3";
import { bytesFromLatin1, latin1FromBytes, latin1FromSlice } from "../../record/key-range.js";
import {
  type PartitionEdits,
  type PartitionSplice,
  Partitions,
  partitionKeysTarget,
  partitionKeysMax,
  partitionKeysMin,
} from "../format/partitions.js";
import { readPartitions } from "../format/backend-state.js";
import { partitionChecksum } from "../format/row-checksums.js";
import { type Connection, formatOf } from "../format/schema.js";
import { isLess } from "./sorted-keys.js";

/** Converts a latin1 key to a blob for SQLite. */
const blobOf = (key: string): Uint8Array => bytesFromLatin1(key);

/**
 * Maintains the key partitions: consecutive ranges of up to 512 keys, whose stored counts spare a range count its scan.
 * Their table is "fences", and is written in the same transaction in which a flush updates the key index `latest`.
 */
export class PartitionWriter {
  readonly partitions: Partitions;
  readonly #write: (key: Uint8Array, count: number) => void;
  readonly #remove: Statement;
  readonly #nth: Statement;
  /** This flush's net change in keys, by partition index. Keys arrive in ascending order, so the indexes do too. */
  #changes = new Map<number, number>();
  /** The indexes of all partitions that this flush has written into, whether or not their counts changed. */
  #touched: number[] = [];
  #partitionIndex = 0;
  /** The start key of the partition after the current one. */
  #next: Uint8Array | undefined;

  constructor(db: Connection) {
    this.partitions = new Partitions(readPartitions(db));
    const isChecked = formatOf(db) === 2;
    const write = db.prepare(`INSERT OR REPLACE INTO fences VALUES (?, ?${isChecked ? ", ?" : ""})`);
    this.#write = (key, count) => write.run(isChecked ? [key, count, partitionChecksum(key, count)] : [key, count]);
    this.#remove = db.prepare("DELETE FROM fences WHERE first_key = ?");
    this.#nth = db.prepare("SELECT key FROM latest WHERE key >= ? ORDER BY key LIMIT 1 OFFSET ?").pluck();
  }

  /**
   * Records that the key from `start` to `end` was created (1), deleted (-1) or updated (0). Keys must be in ascending
   * order.
   */
  recordWrite(bytes: Uint8Array, start: number, end: number, change: -1 | 0 | 1): void {
    const next = this.#next;
    if (this.#touched.length === 0 || (next !== undefined && !isLess(bytes, start, end, next, 0, next.length))) {
      this.#partitionIndex = this.partitions.find(latin1FromSlice(bytes, start, end), this.#partitionIndex);
      this.#touched.push(this.#partitionIndex);
      const after = this.#partitionIndex + 1;
      this.#next = after < this.partitions.length ? bytesFromLatin1(this.partitions.keyAt(after)) : undefined;
    }
    if (change !== 0) this.#changes.set(this.#partitionIndex, (this.#changes.get(this.#partitionIndex) ?? 0) + change);
  }

  /**
   * Writes the changed counts, and splits and merges partitions. Call it after `latest` is written and before the
   * commit.
   */
  finishFlush(): PartitionEdits {
    const partitionIndexes = [...this.#changes.keys()];
    const counts = new Float64Array(partitionIndexes.length * 2);
    partitionIndexes.forEach((partitionIndex, i) => {
      const count = this.partitions.countAt(partitionIndex) + (this.#changes.get(partitionIndex) as number);
      counts[i * 2] = partitionIndex;
      counts[i * 2 + 1] = count;
      this.partitions.setCount(partitionIndex, count);
      this.#write(blobOf(this.partitions.keyAt(partitionIndex)), count);
    });
    const splices: PartitionSplice[] = [];
    for (const partitionIndex of partitionIndexes.reverse()) {
      const splice = this.#splitOrMerge(partitionIndex);
      if (splice === undefined) continue;
      this.#store(splice);
      this.partitions.splice(splice);
      splices.push(splice);
    }
    const touched = Float64Array.from(this.#touched);
    this.#changes = new Map();
    this.#touched = [];
    this.#partitionIndex = 0;
    return { counts, splices, touched };
  }

  #splitOrMerge(partitionIndex: number): PartitionSplice | undefined {
    const count = this.partitions.countAt(partitionIndex);
    if (count > partitionKeysMax) return this.#split(partitionIndex, count);
    if (count >= partitionKeysMin || partitionIndex === 0) return undefined;
    const together = this.partitions.countAt(partitionIndex - 1) + count;
    if (together > partitionKeysTarget) return undefined;
    return {
      at: partitionIndex - 1,
      remove: 2,
      insert: [{ key: this.partitions.keyAt(partitionIndex - 1), count: together }],
    };
  }

  #split(partitionIndex: number, count: number): PartitionSplice {
    const insert: { key: string; count: number }[] = [];
    let key = this.partitions.keyAt(partitionIndex);
    let rest = count;
    for (; rest > partitionKeysMax; rest -= partitionKeysTarget) {
      insert.push({ key, count: partitionKeysTarget });
      key = latin1FromBytes(this.#nth.get(blobOf(key), partitionKeysTarget) as Uint8Array);
    }
    insert.push({ key, count: rest });
    return { at: partitionIndex, remove: 1, insert };
  }

  #store(splice: PartitionSplice): void {
    for (let i = 1; i < splice.remove; i++) this.#remove.run(blobOf(this.partitions.keyAt(splice.at + i)));
    for (const row of splice.insert) this.#write(blobOf(row.key), row.count);
  }
}
