import { varintLength } from "@quorate/common/internal";
import type { BackendSize } from "../jobs.js";
import { type Connection, formatOf, limitParameter } from "../format/schema.js";

const sliceRows = 8192;
const sliceBytes = 8 * 1024 * 1024;
/** How full SQLite leaves the pages of an index that is written in order. */
const indexFill = 0.89;

/** SQL for the bytes that SQLite stores for an integer, with its type. */
const integerBytes = (column: string): string =>
  `CASE WHEN ${column} IS NULL THEN 1 WHEN ${column} < 0 THEN 9 WHEN ${column} < 2 THEN 1 WHEN ${column} < 128 THEN 2
     WHEN ${column} < 32768 THEN 3 WHEN ${column} < 8388608 THEN 4 WHEN ${column} < 2147483648 THEN 5
     WHEN ${column} < 140737488355328 THEN 7 ELSE 9 END`;

/** SQL for the length of a row that has one blob and some integers. */
function rowBytes(blob: string, integers: readonly string[]): string {
  const length = `octet_length(${blob})`;
  return `1 + ${length} + 1 + (${length} > 57) + (${length} > 8185) + ${integers.map(integerBytes).join(" + ")}`;
}

/**
 * SQL for the size of the two columns after a record. After a long record they lie in its last overflow page, so
 * their usual size is assumed instead of reading that page.
 */
const trailingBytes = `iif(octet_length(record) > 4000, 7, ${integerBytes("size")} + ${integerBytes("checksum")})`;

type MeasuredFile = Pick<BackendSize, "pageBytes" | "pages" | "freePages" | "lastRowId" | "historyRows">;

/** The measured history rows up to `lastRowId`: their bytes, and the pages that they need. */
export type MeasuredRows = Readonly<{ bytes: number; pages: number; lastRowId: number }>;

/**
 * Computes how many pages the database would need after a `Rewrite` into a new file, from the lengths of all rows, in
 * slices. It reads no values.
 * @see https://sqlite.org/fileformat2.html#b_tree_pages
 */
export class SizeMeasurement {
  readonly afterRowId: number | undefined;
  readonly rows: { -readonly [Name in keyof MeasuredRows]: number };
  readonly #db: Connection;
  readonly #pageBytes: number;
  readonly #usedPages: number;
  readonly #slices: Generator<void>;
  /**
   * The pages counted so far. The initial value covers the file's first page, and half an empty page for each table.
   */
  #pages = 6;

  /** @param afterRowId limits it to the later rows of the history. Only `rows` has a meaning then. */
  constructor(db: Connection, size: MeasuredFile, afterRowId?: number) {
    this.afterRowId = afterRowId;
    this.rows = { bytes: 0, pages: 0, lastRowId: size.lastRowId };
    this.#db = db;
    this.#pageBytes = size.pageBytes;
    this.#usedPages = size.pages - size.freePages;
    this.#slices = this.#measure(size.lastRowId);
  }

  /** Does one slice. @returns the number of pages that a rewrite would save beyond the free ones, once it is known. */
  advance(size: MeasuredFile): number | undefined {
    // The limit on the pages ends the measurement if a corrupt page leads a scan in a circle.
    if (this.#slices.next().done !== true && this.#pages < 2 * this.#usedPages) return undefined;
    // Rows that were added meanwhile have not been counted, and neither have those that were removed.
    const usedPages = Math.min(this.#usedPages, size.pages - size.freePages);
    const pointerMapPages = Math.ceil(this.#pages / (this.#pageBytes / 5));
    return Math.max(0, Math.floor(usedPages - this.#pages - pointerMapPages));
  }

  *#measure(lastRowId: number): Generator<void> {
    const [trailing, checksum] = formatOf(this.#db) === 1 ? ["0", []] : [trailingBytes, ["checksum"]];
    yield* this.#history(`1 + ${rowBytes("record", ["main", "sub", "kind", "previous"])} + ${trailing}`, lastRowId);
    if (this.afterRowId !== undefined) return;
    const latest = rowBytes("key", ["seq", "mod", "created", "version", "lease", ...checksum]);
    const leased = `iif(lease IS NULL, '', ',' || (${rowBytes("key", ["lease"])}))`;
    yield* this.#index("latest", ["key"], `(${latest}) || ${leased}`);
    yield* this.#index("versions", ["key", "main", "seq"], rowBytes("key", ["main", "seq"]));
    yield* this.#index("fences", ["first_key"], rowBytes("first_key", ["count", ...checksum]));
    yield* this.#index("bucket", ["name", "key"], "10 + octet_length(name) + octet_length(key) + octet_length(value)");
  }

  /** A table that is appended to begins a new page whenever the next row does not fit. */
  *#history(length: string, lastRowId: number): Generator<void> {
    const pageBytes = this.#pageBytes;
    const slice = this.#db
      .prepare(
        `SELECT max(seq), group_concat(bytes)
         FROM (SELECT seq, ${length} AS bytes FROM history WHERE seq > ? AND seq <= ? ORDER BY seq ${limitParameter})`,
      )
      .raw();
    let [after, freeBytes, leaves] = [this.afterRowId ?? 0, 0, 0];
    const pagesBefore = this.#pages;
    for (let limit = 256; ; yield) {
      const [last, text] = slice.get(after, lastRowId, limit) as [number | null, string | null];
      if (last === null || text === null) break;
      const before = leaves;
      for (const bytes of text.split(",")) {
        const cellBytes = this.#cellBytes(Number(bytes), pageBytes - 35) + varintLength(last);
        if (cellBytes > freeBytes) [freeBytes, leaves] = [pageBytes - 8, leaves + 1];
        freeBytes -= cellBytes;
        this.rows.bytes += Number(bytes);
      }
      after = last;
      limit = nextLimit(limit, (leaves - before) * pageBytes);
    }
    this.#pages += leaves + (leaves * (6 + varintLength(lastRowId))) / (pageBytes * indexFill);
    this.rows.pages = this.#pages - pagesBefore;
  }

  /** @param lengths SQL for the length of a row, or for a list of them. */
  *#index(table: string, keyColumns: readonly string[], lengths: string): Generator<void> {
    const db = this.#db;
    const localMax = Math.floor(((this.#pageBytes - 12) * 64) / 255) - 23;
    const [key, given] = [keyColumns.join(), keyColumns.map(() => "?").join()];
    const descending = keyColumns.map((column) => `${column} DESC`).join();
    // It goes backwards from the greatest key, so that it does not chase ascending writes.
    const rest = `FROM ${table} WHERE (${key}) <= (${given}) ORDER BY ${descending}`;
    const slice = db
      .prepare(`SELECT group_concat(bytes) FROM (SELECT ${lengths} AS bytes ${rest} ${limitParameter})`)
      .pluck();
    const next = db.prepare(`SELECT ${key} ${rest} LIMIT 1 OFFSET ? + 0`).raw();
    let from = db.prepare(`SELECT ${key} FROM ${table} ORDER BY ${descending} LIMIT 1`).raw().get();
    for (let limit = 64; from !== undefined;) {
      const before = this.#pages;
      for (const bytes of (slice.get(from, limit) as string | null)?.split(",") ?? []) {
        const cellBytes = this.#cellBytes(Number(bytes), localMax);
        this.#pages += cellBytes / ((this.#pageBytes - 8) * indexFill);
      }
      from = next.get(from, limit);
      limit = nextLimit(limit, (this.#pages - before) * this.#pageBytes);
      yield;
    }
  }

  /**
   * Counts the overflow pages of a row, of which at most `localMax` bytes fit into its own page. @returns the bytes
   * that it takes there.
   */
  #cellBytes(rowBytes: number, localMax: number): number {
    const headerBytes = 2 + varintLength(rowBytes);
    if (rowBytes <= localMax) return headerBytes + rowBytes;
    const overflowBytes = this.#pageBytes - 4;
    const localMin = Math.floor(((this.#pageBytes - 12) * 32) / 255) - 23;
    const rest = localMin + ((rowBytes - localMin) % overflowBytes);
    const localBytes = rest <= localMax ? rest : localMin;
    this.#pages += Math.ceil((rowBytes - localBytes) / overflowBytes);
    return headerBytes + localBytes + 4;
  }
}

/** The rows of the next slice, after `limit` rows have taken so many bytes. */
function nextLimit(limit: number, bytes: number): number {
  return Math.max(1, Math.min(4 * limit, sliceRows, Math.floor((limit * sliceBytes) / Math.max(bytes, 1))));
}
