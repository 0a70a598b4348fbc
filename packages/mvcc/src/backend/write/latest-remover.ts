import type { Statement } from "better-sqlite3";
import { type Connection, unplannedParameter } from "../format/schema.js";
import { corruption } from "../verify/corruption.js";
import type { SortedKeys } from "./sorted-keys.js";

/** The maximum and minimum number of keys for one range deletion. */
const rangeKeysMax = 256;
const rangeKeysMin = 8;

/**
 * Removes rows of `latest`, the index of live keys. Adjacent rows are removed with one range deletion, which is much
 * cheaper than a statement for each.
 */
export class LatestRemover {
  readonly #one: Statement;
  readonly #range: Statement;
  readonly #isNth: Statement;

  constructor(db: Connection) {
    this.#one = db.prepare("DELETE FROM latest WHERE key = ?");
    this.#range = db.prepare(`DELETE FROM latest WHERE key >= ${unplannedParameter} AND key <= ${unplannedParameter}`);
    this.#isNth = db
      .prepare(`SELECT key = ? FROM latest WHERE key >= ${unplannedParameter} ORDER BY key LIMIT 1 OFFSET ?`)
      .pluck();
  }

  /** @param positions the ascending indexes of distinct keys, each of which has a row. */
  remove({ bytes, starts }: SortedKeys, positions: readonly number[]): void {
    const keyAt = (i: number): Uint8Array => {
      const position = positions[i] as number;
      return bytes.subarray(starts[position], starts[position + 1]);
    };
    for (let first = 0; first < positions.length; first += rangeKeysMax) {
      const count = Math.min(rangeKeysMax, positions.length - first);
      const [firstKey, lastKey] = [keyAt(first), keyAt(first + count - 1)];
      // A range deletion is safe only if no other key lies between the first and the last.
      const hasNoOthers = count >= rangeKeysMin && this.#isNth.get(lastKey, firstKey, count - 1) === 1;
      let removed = 0;
      if (hasNoOthers) removed = this.#range.run(firstKey, lastKey).changes;
      else for (let i = first; i < first + count; i++) removed += this.#one.run(keyAt(i)).changes;
      // A row that a corrupt entry has hidden from its deletion could be found again later.
      if (removed !== count) throw corruption(this.#one.database.name, "the index of keys lacks a deleted key");
    }
  }
}
