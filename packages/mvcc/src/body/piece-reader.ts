import type { Statement } from "better-sqlite3";
import { varintLength, writeVarint } from "@quorate/common";
import { bytesFromLatin1 } from "../record/key-range.js";
import { corruption } from "./corruption.js";
import { isCompressedAt, originalAt, RecordDecoder } from "./record-decoder.js";
import { trailer } from "./record-encoder.js";
import { rowSqlOf } from "./row-checksums.js";
import { type Connection, givenLimit, givenValue } from "./schema.js";

/**
 * A read whose result is the same on any connection, as long as a pin keeps its rows. Each of `rows` is
 * a `seq` of the history, or the negated length of a record that the caller has in memory.
 */
export type PieceRequest = Readonly<
  /** Ends early after `bytesMax`. */
  | { kind: "records"; rows: readonly number[]; bytesMax: number }
  | { kind: "lengths"; rows: readonly number[] }
  /** Only brings a part of the key index into the page cache. */
  | { kind: "index"; start: string; keys: number }
  /** The same for the latest records of some keys. */
  | { kind: "latest"; keys: readonly string[] }
>;

/** The lengths of the first records of a request. `bytes` has them framed, with gaps for the caller's own. */
export type Piece = Readonly<{ lengths: readonly number[]; bytes?: Uint8Array<ArrayBuffer> }>;

/** The tag of `RangeResponse.kvs`. */
const kvsTag = 0x12;

/** The bytes that a record takes in a piece. */
export function framedLength(recordBytes: number): number {
  return 1 + varintLength(recordBytes) + recordBytes;
}

/** Fetches, verifies and decompresses records, straight into the bytes of a response. */
export class PieceReader {
  readonly #db: Connection;
  readonly #decoder: RecordDecoder;
  readonly #record: Statement;
  readonly #index: Statement;
  readonly #latest: Statement;
  /** Prepared once the file has format 2. */
  #length: Statement | undefined;

  constructor(db: Connection) {
    this.#db = db;
    this.#decoder = new RecordDecoder(db.name, { acceptsUnchecked: false });
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
    this.#latest = db.prepare(
      `SELECT substr(record, -1) FROM latest l JOIN history h ON h.seq = l.seq WHERE key = ${givenValue}`,
    );
    this.#index = db.prepare(
      `SELECT count(*) FROM (SELECT 1 FROM latest WHERE key >= ${givenValue} ORDER BY key ${givenLimit})`,
    );
  }

  /** @throws MvccError "mvcc/corrupt", or SQLite's error. */
  read(request: PieceRequest, file: Readonly<{ acceptsUnchecked: boolean }>): Piece {
    this.#decoder.acceptsUnchecked = file.acceptsUnchecked;
    if (request.kind === "records") return this.#records(request.rows, request.bytesMax);
    if (request.kind === "lengths")
      return { lengths: request.rows.map((row) => (row < 0 ? -row : this.#lengthOf(row))) };
    if (request.kind === "latest") for (const key of request.keys) this.#latest.get(bytesFromLatin1(key));
    else this.#index.get(bytesFromLatin1(request.start), request.keys);
    return { lengths: [] };
  }

  #records(rows: readonly number[], bytesMax: number): Piece {
    const found: (Fetched | undefined)[] = [];
    const lengths: number[] = [];
    let total = 0;
    for (const row of rows) {
      const fetched = row < 0 ? undefined : this.#fetch(row);
      const length = fetched?.length ?? -row;
      found.push(fetched);
      lengths.push(length);
      total += framedLength(length);
      if (total >= bytesMax) break;
    }
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(total).buffer as ArrayBuffer);
    let end = 0;
    for (const [i, length] of lengths.entries()) {
      bytes[end] = kvsTag;
      end = writeVarint(bytes, end + 1, length) + length;
      const fetched = found[i];
      if (fetched === undefined) continue;
      this.#decoder.decodeInto(fetched.stored, fetched.end, bytes.subarray(end - length, end));
      release(fetched);
    }
    return { lengths, bytes };
  }

  #fetch(seq: number): Fetched {
    const stored = this.#record.get(seq);
    if (!(stored instanceof Uint8Array)) throw corruption(this.#db.name, "an index names a record that is missing");
    const end = this.#decoder.verify(stored);
    return { stored, end, length: isCompressedAt(stored, end) ? originalAt(stored, end).bytes : end };
  }

  /**
   * Reads no value. `typeof` and `octet_length` need only the row's first page, while `size` lies behind the
   * record. If the record itself is corrupt, reading it fails later.
   */
  #lengthOf(seq: number): number {
    if (this.#decoder.acceptsUnchecked) return release(this.#fetch(seq));
    this.#length ??= this.#db
      .prepare(
        `SELECT CASE WHEN typeof(size) = 'null' THEN octet_length(record) - ${trailer.plainBytes}
                     WHEN ${rowSqlOf(2).isSound} THEN size END
         FROM history h WHERE seq = ? AND typeof(checksum) = 'integer'`,
      )
      .pluck();
    const length = this.#length.get(seq);
    return typeof length === "number" && length > 0 ? length : release(this.#fetch(seq));
  }
}

/** A verified record as it is stored, where its trailer begins, and its original length. */
type Fetched = Readonly<{ stored: Uint8Array; end: number; length: number }>;

/** Frees the stored bytes at once, which is cheaper than collecting them. @returns the record's length. */
function release({ stored, length }: Fetched): number {
  if (stored.buffer instanceof ArrayBuffer && stored.buffer.byteLength === stored.length) stored.buffer.transfer(0);
  return length;
}
