import type { Statement } from "better-sqlite3";
import { keyOf, parseRecord } from "../../record/record.js";
import { corruption } from "../verify/corruption.js";
import { reportGarbage } from "../threads/garbage.js";
import { RecordDecoder } from "../format/record-decoder.js";
import { RecordEncoder } from "../format/record-encoder.js";
import { historyChecksum, latestChecksum } from "../format/row-checksums.js";
import type { CompressionSavings } from "../format/compression-savings.js";
import { type Connection, rowKind } from "../format/schema.js";

/** What one slice converts at most. */
const sliceBytesMax = 2 * 1024 * 1024;

/** A row of the history. `isNew` is 1 if it already has format 2. */
type Row = [seq: number, main: number, sub: number, kind: number, previous: number, record: Uint8Array, isNew: number];

/**
 * Rewrites the rows of format 1 in an upgraded file, oldest first: records are compressed, and rows get
 * checksums. The checksum in `latest` is computed from the record, so an index that differs from it is found.
 */
export class Converter {
  readonly #path: string;
  readonly #next: Statement;
  readonly #remove: Statement;
  readonly #insert: Statement;
  readonly #checkLatest: Statement;
  readonly #decoder: RecordDecoder;
  readonly #encoder = new RecordEncoder();

  constructor(db: Connection) {
    this.#path = db.name;
    this.#decoder = new RecordDecoder(db.name, { acceptsUnchecked: true });
    const columns = "seq, main, sub, kind, ifnull(previous, 0), record, checksum IS NOT NULL";
    this.#next = db.prepare(`SELECT ${columns} FROM history WHERE seq >= ? ORDER BY seq LIMIT 1`).raw();
    // SQLite merges pages after a deletion, but not after an update that makes a row shorter.
    this.#remove = db.prepare("DELETE FROM history WHERE seq = ?");
    this.#insert = db.prepare("INSERT INTO history VALUES (?, ?, ?, ?, nullif(?, 0), ?, nullif(?, 0), ?)");
    this.#checkLatest = db.prepare("UPDATE latest SET checksum = ? WHERE key = ? AND seq = ?");
  }

  /**
   * Converts up to `rows` rows from `fromRowId` on. Call it in a transaction.
   * @returns where the next slice begins, or 0 after the last row of format 1.
   */
  advance(fromRowId: number, rows: number): { unconvertedRowId: number; savings: CompressionSavings } {
    let unconvertedRowId = fromRowId;
    this.#encoder.finish(); // An earlier slice may have failed.
    for (let [count, bytes] = [0, 0]; count < rows && bytes < sliceBytesMax; count++) {
      const row = this.#next.get(unconvertedRowId) as Row | undefined;
      if (row === undefined || row[6] === 1) {
        unconvertedRowId = 0;
        break;
      }
      this.#convert(row);
      bytes += row[5].length;
      unconvertedRowId = row[0] + 1;
    }
    return { unconvertedRowId, savings: this.#encoder.finish() };
  }

  #convert([rowId, main, sub, kind, previous, record]: Row): void {
    this.#decoder.verify(record);
    const key = keyOf(record);
    if (kind !== rowKind.deletion && key.length > 0) {
      const parsed = parseRecord(record);
      if (parsed.modRevision !== main) throw corruption(this.#path, "a record is not of its row's revision", key);
      this.#checkLatest.run(latestChecksum(key, 0, key.length, { ...parsed, rowId }), key, rowId);
    }
    const encoder = this.#encoder;
    encoder.encode(record, 0, record.length);
    const size = encoder.originalBytes;
    const checksum = historyChecksum(rowId, { main, sub, kind, previous }, size);
    this.#remove.run(rowId);
    this.#insert.run(
      rowId,
      main,
      sub,
      kind,
      previous,
      encoder.bytes.subarray(encoder.start, encoder.end),
      size,
      checksum,
    );
    reportGarbage(record.length);
  }
}
