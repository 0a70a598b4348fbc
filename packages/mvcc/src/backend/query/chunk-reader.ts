import { parseJsonText, varintLength, writeVarint } from "@quorate/common/internal";
import { bytesFromLatin1 } from "../../record/key-range.js";
import { corruption } from "../verify/corruption.js";
import { isPlaceholder, concatenateSql, recordOrPlaceholderSql } from "./large-records.js";
import { type Query, queryOf } from "../format/query.js";
import { isCompressedAt, originalAt, RecordDecoder } from "../format/record-decoder.js";
import { trailer } from "../format/record-encoder.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { type Connection, limitParameter, unplannedParameter } from "../format/schema.js";

/**
 * A request for one chunk of a long range. Its result is the same on any connection, as long as a pin on the revision
 * keeps compaction from removing its rows. Each of `rows` is a `rowId` of the history, or the negated length of a
 * record that the caller has in memory.
 */
export type ChunkRequest = Readonly<
  /** Ends early after `bytesMax`. */
  | { kind: "records"; rows: readonly number[]; bytesMax: number }
  | { kind: "lengths"; rows: readonly number[] }
  /** Only brings a part of the key index into the page cache. */
  | { kind: "index"; start: string; keys: number }
  /** The same for the latest records of some keys. */
  | { kind: "latest"; keys: readonly string[] }
>;

/**
 * The lengths of the first records of a request. `bytes` has them as protobuf fields, with gaps for the caller's
 * buffered records.
 */
export type Chunk = Readonly<{ lengths: readonly number[]; bytes?: Uint8Array<ArrayBuffer> }>;

/** The tag of `RangeResponse.kvs`. */
const kvsTag = 0x12;
/** The rows of a JSON array, in its order. A statement for each would cost as much as reading them. */
const listedRows = "json_each(?) j LEFT JOIN history h ON h.seq = j.value";
const missing = "an index names a record that is missing";

/** The size of a record in a chunk, including its protobuf tag and length. */
export function framedLength(recordBytes: number): number {
  return 1 + varintLength(recordBytes) + recordBytes;
}

/** Fetches, verifies and decompresses records, straight into the bytes of a response. */
export class ChunkReader {
  readonly #db: Connection;
  readonly #decoder: RecordDecoder;
  readonly #record: Query;
  /** Reads the records of a list of row IDs as one concatenation. `#index` and `#latest` only warm the page cache. */
  readonly #joined: Query;
  readonly #index: Query;
  readonly #latest: Query;
  /** Prepared once the file has format 2. */
  #sizes: Query | undefined;

  constructor(db: Connection) {
    this.#db = db;
    this.#decoder = new RecordDecoder(db.name, { acceptsUnchecked: false });
    this.#record = queryOf(db.prepare("SELECT record FROM history WHERE seq = ?").pluck());
    this.#joined = queryOf(
      db.prepare(`SELECT ${concatenateSql(recordOrPlaceholderSql({ size: "NULL" }, "1"))} FROM ${listedRows}`).pluck(),
    );
    this.#latest = queryOf(
      db.prepare(
        `SELECT substr(record, -1) FROM latest l JOIN history h ON h.seq = l.seq WHERE key = ${unplannedParameter}`,
      ),
    );
    this.#index = queryOf(
      db.prepare(
        `SELECT count(*) FROM (SELECT 1 FROM latest WHERE key >= ${unplannedParameter} ORDER BY key ${limitParameter})`,
      ),
    );
  }

  /** @throws MvccError "mvcc/corrupt", or SQLite's error for another failure. */
  read(request: ChunkRequest, file: Readonly<{ acceptsUnchecked: boolean }>): Chunk {
    this.#decoder.acceptsUnchecked = file.acceptsUnchecked;
    if (request.kind === "records") return this.#records(request.rows, request.bytesMax);
    if (request.kind === "lengths") return { lengths: this.#lengths(request.rows) };
    if (request.kind === "latest") for (const key of request.keys) this.#latest.get(bytesFromLatin1(key));
    else this.#index.get(bytesFromLatin1(request.start), request.keys);
    return { lengths: [] };
  }

  #records(rows: readonly number[], bytesMax: number): Chunk {
    const found: (Fetched | undefined)[] = [];
    const lengths: number[] = [];
    const rowIds = rows.filter((row) => row > 0);
    const joined = (this.#joined.get(JSON.stringify(rowIds)) as Uint8Array | null) ?? new Uint8Array(0);
    const { starts, ends } = this.#decoder.split(joined);
    if (starts.length !== rowIds.length) throw corruption(this.#db.name, missing);
    let taken = 0;
    const next = (rowId: number): Fetched => {
      const start = starts[taken] as number;
      const end = (ends[taken++] as number) - start;
      const stored = new Uint8Array(joined.buffer, joined.byteOffset + start, (starts[taken] ?? joined.length) - start);
      return isPlaceholder(stored) ? this.#fetch(rowId) : fetchedOf(stored, end);
    };
    let total = 0;
    for (const row of rows) {
      const fetched = row < 0 ? undefined : next(row);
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
      if (fetched.stored.buffer !== joined.buffer) release(fetched.stored);
    }
    release(joined);
    return { lengths, bytes };
  }

  #fetch(rowId: number): Fetched {
    const stored = this.#record.get(rowId);
    if (!(stored instanceof Uint8Array)) throw corruption(this.#db.name, missing);
    return fetchedOf(stored, this.#decoder.verify(stored));
  }

  /**
   * Reads no value. `typeof` and `octet_length` need only the row's first page, while `size` lies behind the
   * record. If the record itself is corrupt, reading it fails later.
   */
  #lengths(rows: readonly number[]): number[] {
    if (this.#decoder.acceptsUnchecked) return rows.map((row) => this.#lengthOf(row, undefined));
    this.#sizes ??= queryOf(
      this.#db
        .prepare(
          `SELECT json_group_array(CASE WHEN typeof(checksum) <> 'integer' THEN NULL
           WHEN typeof(size) = 'null' THEN octet_length(record) - ${trailer.plainBytes}
           WHEN typeof(size) = 'integer' AND ${rowSqlOf(2).matchesChecksum} THEN size END) FROM ${listedRows}`,
        )
        .pluck(),
    );
    const sizes = parseJsonText(this.#sizes.get(JSON.stringify(rows)) as string) as unknown[];
    return rows.map((row, i) => this.#lengthOf(row, sizes[i]));
  }

  #lengthOf(row: number, size: unknown): number {
    if (row < 0) return -row;
    if (typeof size === "number" && size > 0) return size;
    const { stored, length } = this.#fetch(row);
    release(stored);
    return length;
  }
}

/** A verified record as it is stored, where its trailer begins, and its original length. */
type Fetched = Readonly<{ stored: Uint8Array; end: number; length: number }>;

function fetchedOf(stored: Uint8Array, end: number): Fetched {
  return { stored, end, length: isCompressedAt(stored, end) ? originalAt(stored, end).bytes : end };
}

/** Frees stored bytes at once, which is cheaper than collecting them. */
function release(stored: Uint8Array): void {
  if (stored.buffer instanceof ArrayBuffer && stored.buffer.byteLength === stored.length) stored.buffer.transfer(0);
}
