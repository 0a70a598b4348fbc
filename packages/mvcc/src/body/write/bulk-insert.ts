import type { Statement } from "better-sqlite3";
import type { Connection } from "../format/schema.js";

/**
 * What a column is given:
 * - `bytes`: those of the row. One column has them.
 * - `count`: a number from 0 to 2^53. `optional`: the same, and 0 stands for NULL.
 * - `identity`: any whole number of 64 bits, or nothing, which is NULL.
 */
export type BulkColumn = "bytes" | "count" | "optional" | "identity";

/** Rows that one statement writes at most. */
const rowsMax = 256;
/** Bytes that are handed over at once, unless a single row has more. */
const bytesMax = 65_536;

/**
 * Digits go in words of four. 2^53 has sixteen digits, 2^63 nineteen and perhaps a sign. For the bytes there are their
 * place and their length.
 */
const wordsOf: Readonly<Record<BulkColumn, number>> = { bytes: 4, count: 4, optional: 4, identity: 5 };
const wordBytes = 4;
const spaces = 0x20202020;
const zeros = 0x30303030;

/** The digits of each number below 10,000 that was written, as they lie in memory. */
const fourDigits = new Uint32Array(10_000);

/**
 * Writes many rows with one run of a statement. To bind the values of row after row takes longer than to store them. So
 * the bytes of many rows are handed over side by side as one value, and all numbers as a second one, in decimal digits:
 * SQL can cut numbers out of nothing else.
 */
export class BulkInsert {
  readonly #statement: Statement;
  readonly #words: Uint32Array;
  readonly #digits: Uint8Array;
  #word = 0;
  #rows = 0;
  #column = 0;
  /**
   * A bit for each column whose numbers are cut out row by row. The others change by a constant step,
   * as sequence numbers and the revision of a transaction do, and SQL computes them.
   */
  #used = 0;
  /** By column: the last number, and the step between the first two rows. */
  readonly #last: Float64Array;
  readonly #steps: Float64Array;
  /** Bytes of the last row. The rows are `#isEven` if all have as many, and start equally far apart. */
  #length = 0;
  #stride = 0;
  #isEven = true;
  #source: Uint8Array | undefined;
  #start = 0;
  #end = 0;

  /**
   * Call it outside a transaction.
   * @param into how the statement begins: `INSERT INTO table`.
   * @param columns of the table, in order.
   */
  constructor(db: Connection, into: string, columns: readonly BulkColumn[]) {
    fillPlaces(db);
    const rowWords = columns.reduce((sum, column) => sum + wordsOf[column], 0);
    let word = wordsOf.bytes;
    let bit = 1;
    this.#last = new Float64Array(columns.length);
    this.#steps = new Float64Array(columns.length);
    const values = columns.map((column) => {
      if (column === "bytes") return cutBytes(rowWords);
      const value = cutNumber(column, { word, rowWords, bit });
      word += wordsOf[column];
      bit *= 2;
      return value;
    });
    this.#statement = db.prepare(`${into} SELECT ${values.join(", ")} FROM temp.places WHERE n < @rows`);
    this.#words = new Uint32Array(rowsMax * rowWords);
    this.#digits = new Uint8Array(this.#words.buffer);
  }

  /**
   * Begins a row with its bytes: those from `start` to `end`. Its numbers follow, column by column.
   * @param source must not change before `finish`. Rows out of the same one come in the order of their bytes.
   */
  row(source: Uint8Array, start: number, end: number): void {
    if (source !== this.#source || this.#rows === rowsMax || end - this.#start > bytesMax) {
      this.finish();
      this.#source = source;
      this.#start = start;
    }
    if (this.#rows === 1) this.#stride = end - this.#end;
    if (this.#rows > 0 && (end - start !== this.#length || end - this.#end !== this.#stride)) this.#isEven = false;
    this.#length = end - start;
    this.#end = end;
    this.#rows++;
    this.#column = 0;
    this.#write8(start - this.#start + 1);
    this.#write8(Math.min(end - start, bytesMax)); // not looked at where the row is alone
  }

  /** The next number of the row. */
  count(value: number): void {
    const column = this.#column++;
    const step = value - (this.#last[column] as number);
    const bit = 1 << column;
    if (this.#rows === 2) this.#steps[column] = step;
    else if (this.#rows > 2 && (this.#used & bit) === 0 && step !== this.#steps[column]) this.#writeSkipped(column);
    this.#last[column] = value;
    if (this.#rows <= 2 || (this.#used & bit) !== 0) this.#write16(value);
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
    this.#used |= 1 << column;
  }

  /** The next number of the row, where it may have 64 bits. */
  identity(value: bigint | undefined): void {
    const end = this.#word + wordsOf.identity;
    for (let word = this.#word; word < end; word++) this.#words[word] = spaces;
    if (value !== undefined) {
      this.#used |= 1 << this.#column;
      const text = String(value);
      for (let i = 0; i < text.length; i++) this.#digits[this.#word * wordBytes + i] = text.charCodeAt(i);
    }
    this.#column++;
    this.#word = end;
  }

  /** Writes the rows that wait for others to come. */
  finish(): void {
    if (this.#source === undefined) return;
    this.#statement.run({
      rows: BigInt(this.#rows),
      // A JavaScript number would be bound as a real, and converted for each row.
      used: BigInt(this.#used),
      even: this.#isEven ? 1n : 0n,
      bytes: this.#source.subarray(this.#start, this.#end),
      digits: this.#digits.subarray(0, this.#word * wordBytes),
    });
    this.#source = undefined;
    this.#rows = 0;
    this.#word = 0;
    this.#used = 0;
    this.#isEven = true;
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

/** SQL for a number of the n-th row. */
function cut(place: { word: number; rowWords: number }, words: number): string {
  const first = place.word * wordBytes + 1;
  const start = place.rowWords === 0 ? first : `n * ${place.rowWords * wordBytes} + ${first}`;
  return `CAST(substr(@digits, ${start}, ${words * wordBytes}) AS INTEGER)`;
}

/** As `cut`, from the numbers of the first two rows, which SQLite cuts out only once. */
function extrapolate({ word, rowWords }: { word: number; rowWords: number }, words: number): string {
  const [first, second] = [cut({ word, rowWords: 0 }, words), cut({ word: word + rowWords, rowWords: 0 }, words)];
  return `${first} + n * (${second} - ${first})`;
}

function cutNumber(
  column: Exclude<BulkColumn, "bytes">,
  place: { word: number; rowWords: number; bit: number },
): string {
  const value = cut(place, wordsOf[column]);
  const isUsed = `@used & ${place.bit}`;
  if (column === "identity") return `CASE WHEN ${isUsed} THEN nullif(${value}, 0) END`;
  const number = `CASE WHEN ${isUsed} THEN ${value} ELSE ${extrapolate(place, wordsOf[column])} END`;
  return column === "count" ? number : `nullif(${number}, 0)`;
}

/** A row that is alone has all bytes: a long one is not copied once more. */
function cutBytes(rowWords: number): string {
  const [start, length] = [cut({ word: 0, rowWords }, 2), cut({ word: 2, rowWords }, 2)];
  const even = `substr(@bytes, ${extrapolate({ word: 0, rowWords }, 2)}, ${cut({ word: 2, rowWords: 0 }, 2)})`;
  return `CASE WHEN @rows = 1 THEN @bytes WHEN @even THEN ${even} ELSE substr(@bytes, ${start}, ${length}) END`;
}

/** The table that a statement walks through to make rows: nothing that SQLite offers for counting is as fast. */
function fillPlaces(db: Connection): void {
  db.exec("CREATE TEMP TABLE IF NOT EXISTS places(n INTEGER PRIMARY KEY)");
  if (db.prepare("SELECT 1 FROM temp.places").get() !== undefined) return;
  db.exec(`INSERT INTO temp.places
    WITH RECURSIVE place(n) AS (VALUES (0) UNION ALL SELECT n + 1 FROM place LIMIT ${rowsMax}) SELECT n FROM place`);
}
