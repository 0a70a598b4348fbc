import type { Statement } from "better-sqlite3";
import { areBytes } from "../format/backend-state.js";
import { latestChecksum, rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf, limitParameter, rowKind } from "../format/schema.js";
import { concatenateSql } from "../query/large-records.js";
import { NumberList } from "../query/number-list.js";
import { reportGarbage } from "../threads/garbage.js";
import { isLess } from "../write/sorted-keys.js";
import { inconsistency } from "./corruption.js";

/** Longer keys are read one at a time, which bounds the size of a slice. */
const joinedKeyBytesMax = 512;
const noKey = Buffer.alloc(0);

type LatestScanOptions = Readonly<{
  /** False while the file may hold rows of format 1. */
  needsChecksums: boolean;
  /** Also checks that each key points to its row in the history. */
  checksLinks: boolean;
  /** The scan stops at this key. By default it goes to the end of the table. */
  lastKey?: unknown;
}>;

type JoinedRows = [keys: Uint8Array | null, numbers: string | null, count: number];

/** Verifies table `latest`, the index of live keys, in key order and with one query for each slice. */
export class LatestScan {
  /** The last key that has been verified. */
  after: Uint8Array = noKey;
  /** The number of verified keys that have a lease. */
  leasedKeys = 0;
  readonly #path: string;
  readonly #needsChecksums: boolean;
  readonly #rows: Statement;
  readonly #nextKey: Statement;
  readonly #end: readonly unknown[];

  constructor(db: Connection, { needsChecksums, checksLinks, lastKey }: LatestScanOptions) {
    this.#path = db.name;
    this.#needsChecksums = needsChecksums;
    const sql = rowSqlOf(formatOf(db));
    const [isLinked, join] = checksLinks
      ? [`${sql.isLatest} AND h.kind <> ${rowKind.deletion}`, "LEFT JOIN history h ON h.seq = l.seq"]
      : ["1", ""];
    // A key of the wrong type counts as empty, which is out of order.
    const length = "iif(typeof(key) = 'blob', octet_length(key), 0)";
    const numbers = [length, "l.seq", "mod", "created", "version", "lease", sql.latestChecksum, isLinked];
    this.#rows = db
      .prepare(
        `SELECT ${concatenateSql("k")}, group_concat(numbers), count(*)
         FROM (SELECT iif(octet_length(key) > ${joinedKeyBytesMax}, x'', key) AS k,
                 concat_ws(',', ${numbers.map((number) => `ifnull(${number}, '')`).join()}) AS numbers
               FROM latest l ${join} WHERE key > ? ${lastKey === undefined ? "" : "AND key <= ?"}
               ORDER BY key ${limitParameter})`,
      )
      .raw();
    this.#nextKey = db.prepare("SELECT key FROM latest WHERE key > ? ORDER BY key LIMIT 1").pluck();
    this.#end = lastKey === undefined ? [] : [lastKey];
  }

  /**
   * Verifies the next keys, up to `limit` or about `bytesMax`. The table must not change during the call.
   * @returns how many. @throws MvccError "mvcc/corrupt".
   */
  advance(limit: number, bytesMax: number): number {
    const [joined, text, rows] = this.#rows.get(this.after, ...this.#end, limit) as JoinedRows;
    const numbers = new NumberList(text ?? "");
    let [last, lastStart, lastEnd] = [this.after, 0, this.after.length];
    let [count, joinedAt, keyBytes] = [0, 0, 0];
    for (; count < rows && keyBytes < bytesMax; count++) {
      const length = numbers.number();
      const isJoined = length <= joinedKeyBytesMax;
      const bytes = isJoined ? (joined ?? noKey) : this.#nextKey.get(last.subarray(lastStart, lastEnd));
      const start = isJoined ? joinedAt : 0;
      const end = start + length;
      if (!areBytes(bytes) || end > bytes.length || !isLess(last, lastStart, lastEnd, bytes, start, end)) {
        throw inconsistency(this.#path, "keys are out of order", last.subarray(lastStart, lastEnd));
      }
      this.#verifyRow(bytes, start, end, numbers);
      if (isJoined) joinedAt = end;
      keyBytes += length;
      last = bytes;
      lastStart = start;
      lastEnd = end;
    }
    this.after = last.subarray(lastStart, lastEnd);
    reportGarbage(keyBytes);
    return count;
  }

  #verifyRow(bytes: Uint8Array, start: number, end: number, numbers: NumberList): void {
    const row = {
      rowId: numbers.number(),
      modRevision: numbers.number(),
      createRevision: numbers.number(),
      version: numbers.number(),
      lease: numbers.lease(),
    };
    const checksum = numbers.numberOrNull();
    if (numbers.number() !== 1) throw inconsistency(this.#path, "a key has lost its value", bytes.subarray(start, end));
    if (checksum === null ? this.#needsChecksums : checksum !== latestChecksum(bytes, start, end, row)) {
      throw inconsistency(this.#path, "an index entry does not match its checksum", bytes.subarray(start, end));
    }
    if (row.lease !== undefined) this.leasedKeys++;
  }
}
