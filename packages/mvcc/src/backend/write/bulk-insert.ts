import type { Statement } from "better-sqlite3";
import type { Connection } from "../format/schema.js";

/**
 * The type of a column:
 * - `bytes`: the row's blob. Exactly one column has this type.
 * - `count`: an integer from 0 to 2^53. `optional`: the same, where 0 is stored as NULL.
 * - `identity`: any 64-bit integer, such as a lease ID, or NULL.
 */
export type BulkColumn = "bytes" | "count" | "optional" | "identity";

/** Rows that one statement writes at most. */
const rowsMax = 256;
/** The maximum blob bytes in one statement, unless a single row has more. */
const bytesMax = 65_536;

/**
 * The width of each column type, in words of four digits. 2^53 has sixteen digits, and 2^63 nineteen and perhaps a
 * sign. A blob takes eight digits each for its offset and length.
 */
const wordsOf: Readonly<Record<BulkColumn, number>> = { bytes: 4, count: 4, optional: 4, identity: 5 };
const wordBytes = 4;
const spaces = 0x20202020;
const zeros = 0x30303030;

/** A lazily filled table with the four ASCII digits of each number below 10,000. */
const fourDigits = new Uint32Array(10_000);

/**
 * Inserts many rows with one execution of a statement, because binding each row's values takes longer than storing
 * them. The blobs of all rows are bound as one value. All numbers are bound as a second one, in fixed-width decimal
 * digits, which is the only form from which SQL can extract numbers.
 */
export class BulkInsert {
  readonly #statement: Statement;
  readonly #words: Uint32Array;
  readonly #digits: Uint8Array;
  /** The write position in `#words`, of which `#digits` is a view as bytes. */
  #word = 0;
  #rows = 0;
  #column = 0;
  /**
   * A bit for each column whose numbers SQL must extract row by row. The other columns change by a constant step, as
   * row IDs and the revision of a transaction do, so SQL extrapolates them from the first two rows.
   */
  #explicitColumns = 0;
  /** By column: the last number, and the step between the first two rows. */
  readonly #last: Float64Array;
  readonly #steps: Float64Array;
  /** The blob length of the last row. `#isEvenlySpaced` is true if all blobs have that length and are equally spaced. */
  #length = 0;
  #stride = 0;
  #isEvenlySpaced = true;
  /** The buffer that holds the blobs of the buffered rows, from `#start` to `#end`. */
  #source: Uint8Array | undefined;
  #start = 0;
  #end = 0;

  /**
   * Call it outside a transaction.
   * @param into the start of the statement, such as `INSERT INTO table`.
   * @param columns of the table, in order.
   */
  constructor(db: Connection, into: string, columns: readonly BulkColumn[]) {
    createRowNumberTable(db);
    const rowWords = columns.reduce((sum, column) => sum + wordsOf[column], 0);
    let word = wordsOf.bytes;
    let bit = 1;
    this.#last = new Float64Array(columns.length);
    this.#steps = new Float64Array(columns.length);
    const values = columns.map((column) => {
      if (column === "bytes") return blobSql(rowWords);
      const value = numberSql(column, { word, rowWords, bit });
      word += wordsOf[column];
      bit *= 2;
      return value;
    });
    this.#statement = db.prepare(`${into} SELECT ${values.join(", ")} FROM temp.places WHERE n < @rows`);
    this.#words = new Uint32Array(rowsMax * rowWords);
    this.#digits = new Uint8Array(this.#words.buffer);
  }

  /**
   * Begins a row whose blob lies in `source` from `start` to `end`. Add its numbers next, in column order.
   * @param source must not change before `finish`. Rows from the same buffer must have ascending offsets.
   */
  beginRow(source: Uint8Array, start: number, end: number): void {
    if (source !== this.#source || this.#rows === rowsMax || end - this.#start > bytesMax) {
      this.finish();
      this.#source = source;
      this.#start = start;
    }
    if (this.#rows === 1) this.#stride = end - this.#end;
    if (this.#rows > 0 && (end - start !== this.#length || end - this.#end !== this.#stride))
      this.#isEvenlySpaced = false;
    this.#length = end - start;
    this.#end = end;
    this.#rows++;
    this.#column = 0;
    this.#write8(start - this.#start + 1);
    this.#write8(Math.min(end - start, bytesMax)); // The length is ignored if the statement has only this row.
  }

  /** The next number of the row. */
  count(value: number): void {
    const column = this.#column++;
    const step = value - (this.#last[column] as number);
    const bit = 1 << column;
    if (this.#rows === 2) this.#steps[column] = step;
    else if (this.#rows > 2 && (this.#explicitColumns & bit) === 0 && step !== this.#steps[column])
      this.#writeSkipped(column);
    this.#last[column] = value;
    if (this.#rows <= 2 || (this.#explicitColumns & bit) !== 0) this.#write16(value);
    else this.#word += wordsOf.count;
  }

  /** The step of a column has changed, so SQL needs the digits of its earlier rows after all. */
  #writeSkipped(column: number): void {
    const word = this.#word;
    const rowWords = this.#words.length / rowsMax;
    for (let back = 1; back < this.#rows - 2; back++) {
      this.#word = word - back * rowWords;
      this.#write16((this.#last[column] as number) - (back - 1) * (this.#steps[column] as number));
    }
    this.#word = word;
    this.#explicitColumns |= 1 << column;
  }

  /** Adds the row's next number, for a 64-bit column. */
  identity(value: bigint | undefined): void {
    const end = this.#word + wordsOf.identity;
    for (let word = this.#word; word < end; word++) this.#words[word] = spaces;
    if (value !== undefined) {
      this.#explicitColumns |= 1 << this.#column;
      const text = String(value);
      for (let i = 0; i < text.length; i++) this.#digits[this.#word * wordBytes + i] = text.charCodeAt(i);
    }
    this.#column++;
    this.#word = end;
  }

  /** Writes the buffered rows. */
  finish(): void {
    if (this.#source === undefined) return;
    this.#statement.run({
      rows: BigInt(this.#rows),
      // A JavaScript number would be bound as a real, and converted for each row.
      used: BigInt(this.#explicitColumns),
      even: this.#isEvenlySpaced ? 1n : 0n,
      bytes: this.#source.subarray(this.#start, this.#end),
      digits: this.#digits.subarray(0, this.#word * wordBytes),
    });
    this.#source = undefined;
    this.#rows = 0;
    this.#word = 0;
    this.#explicitColumns = 0;
    this.#isEvenlySpaced = true;
  }

  #write16(value: number): void {
    if (value < 1e8) {
      this.#words[this.#word] = zeros;
      this.#words[this.#word + 1] = zeros;
      this.#word += 2;
      this.#write8(value);
    } else {
      const high = Math.floor(value / 1e8);
      this.#write8(high);
      this.#write8(value - high * 1e8);
    }
  }

  #write8(value: number): void {
    const number = value | 0; // Whole numbers are divided much faster.
    const high = (number / 10_000) | 0;
    const low = (number - Math.imul(high, 10_000)) | 0;
    const at = this.#word;
    this.#words[at] = fourDigits[high] || makeDigits(high);
    this.#words[at + 1] = fourDigits[low] || makeDigits(low);
    this.#word = at + 2;
  }
}

function makeDigits(number: number): number {
  const digits = new Uint8Array(fourDigits.buffer, number * wordBytes, wordBytes);
  let rest = number;
  for (let i = wordBytes - 1; i >= 0; i--) {
    digits[i] = 0x30 + (rest % 10);
    rest = Math.floor(rest / 10);
  }
  return fourDigits[number] as number;
}

/** SQL that extracts a number of the n-th row from the digits. */
function extractSql(layout: { word: number; rowWords: number }, words: number): string {
  const first = layout.word * wordBytes + 1;
  const start = layout.rowWords === 0 ? first : `n * ${layout.rowWords * wordBytes} + ${first}`;
  return `CAST(substr(@digits, ${start}, ${words * wordBytes}) AS INTEGER)`;
}

/** Like `extractSql`, but extrapolates from the first two rows, whose numbers SQLite extracts only once. */
function extrapolate({ word, rowWords }: { word: number; rowWords: number }, words: number): string {
  const [first, second] = [
    extractSql({ word, rowWords: 0 }, words),
    extractSql({ word: word + rowWords, rowWords: 0 }, words),
  ];
  return `${first} + n * (${second} - ${first})`;
}

function numberSql(
  column: Exclude<BulkColumn, "bytes">,
  layout: { word: number; rowWords: number; bit: number },
): string {
  const value = extractSql(layout, wordsOf[column]);
  // `@used` is `#explicitColumns`: a set bit means that each row has its own digits for this column.
  const isUsed = `@used & ${layout.bit}`;
  if (column === "identity") return `CASE WHEN ${isUsed} THEN nullif(${value}, 0) END`;
  const number = `CASE WHEN ${isUsed} THEN ${value} ELSE ${extrapolate(layout, wordsOf[column])} END`;
  return column === "count" ? number : `nullif(${number}, 0)`;
}

/**
 * SQL for the blob of the n-th row. A single row uses the bound value directly, so that a long one is not copied again.
 */
function blobSql(rowWords: number): string {
  const [start, length] = [extractSql({ word: 0, rowWords }, 2), extractSql({ word: 2, rowWords }, 2)];
  const even = `substr(@bytes, ${extrapolate({ word: 0, rowWords }, 2)}, ${extractSql({ word: 2, rowWords: 0 }, 2)})`;
  return `CASE WHEN @rows = 1 THEN @bytes WHEN @even THEN ${even} ELSE substr(@bytes, ${start}, ${length}) END`;
}

/**
 * Creates the table of row numbers that the statement selects from. It is faster than SQLite's other ways to generate a
 * series.
 */
function createRowNumberTable(db: Connection): void {
  db.exec("CREATE TEMP TABLE IF NOT EXISTS places(n INTEGER PRIMARY KEY)");
  if (db.prepare("SELECT 1 FROM temp.places").get() !== undefined) return;
  db.exec(`INSERT INTO temp.places
    WITH RECURSIVE place(n) AS (VALUES (0) UNION ALL SELECT n + 1 FROM place LIMIT ${rowsMax}) SELECT n FROM place`);
}
