import type { Statement } from "better-sqlite3";
import { bytesFromLatin1, latin1FromBytes, latin1FromSlice } from "../../record/key-range.js";
import { type FenceEdits, type FenceSplice, Fences, fenceKeys, fenceKeysMax, fenceKeysMin } from "../format/fences.js";
import { readFences } from "../format/body-state.js";
import { fenceChecksum } from "../format/row-checksums.js";
import { type Connection, formatOf } from "../format/schema.js";
import { isLess } from "./sorted-keys.js";

/** Converts a latin1 key to a blob for SQLite. */
const before = (key: string): Uint8Array => bytesFromLatin1(key);

/** Maintains the key partitions and their counts, in the same transaction in which a flush updates `latest`. */
export class FenceKeeper {
  readonly fences: Fences;
  readonly #write: (key: Uint8Array, count: number) => void;
  readonly #remove: Statement;
  readonly #nth: Statement;
  /** This flush's net change in keys, by partition index. Keys arrive in ascending order, so the indexes do too. */
  #changes = new Map<number, number>();
  #touched: number[] = [];
  #place = 0;
  /** The start key of the partition after the current one. */
  #next: Uint8Array | undefined;

  constructor(db: Connection) {
    this.fences = new Fences(readFences(db));
    const isChecked = formatOf(db) === 2;
    const write = db.prepare(`INSERT OR REPLACE INTO fences VALUES (?, ?${isChecked ? ", ?" : ""})`);
    this.#write = (key, count) => write.run(isChecked ? [key, count, fenceChecksum(key, count)] : [key, count]);
    this.#remove = db.prepare("DELETE FROM fences WHERE first_key = ?");
    this.#nth = db.prepare("SELECT key FROM latest WHERE key >= ? ORDER BY key LIMIT 1 OFFSET ?").pluck();
  }

  /**
   * Records that the key from `start` to `end` was created (1), deleted (-1) or updated (0). Keys must be in ascending
   * order.
   */
  note(bytes: Uint8Array, start: number, end: number, change: -1 | 0 | 1): void {
    const next = this.#next;
    if (this.#touched.length === 0 || (next !== undefined && !isLess(bytes, start, end, next, 0, next.length))) {
      this.#place = this.fences.find(latin1FromSlice(bytes, start, end), this.#place);
      this.#touched.push(this.#place);
      const after = this.#place + 1;
      this.#next = after < this.fences.length ? bytesFromLatin1(this.fences.keyAt(after)) : undefined;
    }
    if (change !== 0) this.#changes.set(this.#place, (this.#changes.get(this.#place) ?? 0) + change);
  }

  /**
   * Writes the changed counts, and splits and merges partitions. Call it after `latest` is written and before the
   * commit.
   */
  settle(): FenceEdits {
    const places = [...this.#changes.keys()];
    const counts = new Float64Array(places.length * 2);
    places.forEach((place, i) => {
      const count = this.fences.countAt(place) + (this.#changes.get(place) as number);
      counts[i * 2] = place;
      counts[i * 2 + 1] = count;
      this.fences.setCount(place, count);
      this.#write(before(this.fences.keyAt(place)), count);
    });
    const splices: FenceSplice[] = [];
    for (const place of places.reverse()) {
      const splice = this.#reshape(place);
      if (splice === undefined) continue;
      this.#store(splice);
      this.fences.splice(splice);
      splices.push(splice);
    }
    const touched = Float64Array.from(this.#touched);
    this.#changes = new Map();
    this.#touched = [];
    this.#place = 0;
    return { counts, splices, touched };
  }

  #reshape(place: number): FenceSplice | undefined {
    const count = this.fences.countAt(place);
    if (count > fenceKeysMax) return this.#cut(place, count);
    if (count >= fenceKeysMin || place === 0) return undefined;
    const together = this.fences.countAt(place - 1) + count;
    if (together > fenceKeys) return undefined;
    return { at: place - 1, remove: 2, insert: [{ key: this.fences.keyAt(place - 1), count: together }] };
  }

  #cut(place: number, count: number): FenceSplice {
    const insert: { key: string; count: number }[] = [];
    let key = this.fences.keyAt(place);
    let rest = count;
    for (; rest > fenceKeysMax; rest -= fenceKeys) {
      insert.push({ key, count: fenceKeys });
      key = latin1FromBytes(this.#nth.get(before(key), fenceKeys) as Uint8Array);
    }
    insert.push({ key, count: rest });
    return { at: place, remove: 1, insert };
  }

  #store(splice: FenceSplice): void {
    for (let i = 1; i < splice.remove; i++) this.#remove.run(before(this.fences.keyAt(splice.at + i)));
    for (const row of splice.insert) this.#write(before(row.key), row.count);
  }
}
