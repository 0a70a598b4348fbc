import type { Revision, Steps } from "@quorate/common";
import { framedLength, type Chunk } from "../backend/query/chunk-reader.js";
import type { PieceSink } from "../mvcc.js";
import { spanAfter, type Latin1Span } from "../record/key-range.js";
import type { StoredKey } from "./record-location.js";
import type { ReadBudget } from "./read-budget.js";
import type { PendingChunk, ReadPool } from "./read-pool.js";
import type { ReadView } from "./read-view.js";

/** The maximum number of keys that are resolved to rows at a time, and of rows in one chunk. */
const locatedKeysMax = 128;
/** A thread reads the key index ahead of the scan, each time after so many keys. */
const indexKeys = 1024;
/** Without a thread, each row may block the caller for a read from the disk. */
const inlineRowsMax = 16;
const chunksAheadMax = 8;
/** The memory of a request that returns no records. */
const requestBytes = 4096;
/** Smaller records are faster to read in blocks. */
const recordBytesMin = 1024;

/** `pace` divides the read into steps, between which other work runs. `revision` is undefined for the newest state. */
type Parts = Readonly<{ view: ReadView; pool: ReadPool; pace: ReadBudget; revision(): Revision | undefined }>;
type Options = Readonly<{
  limit: number;
  expectedRows: number;
  recordBytes: number;
  /** Receives the chunks. While `needsValues` returns false, it needs only the lengths of their records. */
  sink: PieceSink;
  needsValues(): boolean;
}>;

/** A record of the result: in the file, or from the write buffer. */
type Row = StoredKey | Uint8Array;
type Requested = Readonly<{ rows: readonly Row[]; pending: PendingChunk }>;

/**
 * Reads a long range of large records. The calling thread only determines which rows belong to the revision.
 * Reader threads fetch them, several chunks ahead. The caller has pinned the revision, so no compaction deletes the
 * rows.
 */
export class ChunkScan {
  /** The part of the span that has not been located. */
  rest: Latin1Span | undefined;
  /** The average record size in the last chunk. */
  recordBytes: number;
  readonly #parts: Parts;
  readonly #options: Options;
  /** Rows of the result that have been looked up, but not yet requested from a thread. */
  readonly #located: Row[] = [];
  readonly #requested: Requested[] = [];
  /** The number of rows located so far. */
  #count = 0;
  #indexReadAhead: PendingChunk | undefined;
  #keysSinceIndex = indexKeys;

  constructor(parts: Parts, span: Latin1Span, options: Options) {
    this.#parts = parts;
    this.#options = options;
    this.rest = span;
    this.recordBytes = options.recordBytes;
  }

  /** Ends early, leaving `rest` set, if the records become small. @returns the number of records delivered. */
  *run(): Steps<number> {
    const { pace, pool } = this.#parts;
    const [located, requested] = [this.#located, this.#requested];
    yield* this.#await({ wait: pool.waitForPreload(this.#options.expectedRows) });
    try {
      for (;;) {
        if (pace.isStepOver()) yield;
        const mayRequest = requested.length === 0 || (requested.length < chunksAheadMax && pool.mayReadAhead);
        if (mayRequest && located.length > 0) requested.push(this.#request(located.splice(0, this.#chunkRows())));
        else if (mayRequest && this.rest !== undefined && this.recordBytes >= recordBytesMin) {
          if (this.#keysSinceIndex >= indexKeys) yield* this.#readIndexAhead(this.rest);
          this.#locate(this.rest);
        } else if (requested[0] !== undefined) {
          yield* this.#await(requested[0].pending);
          this.#deliver(requested.shift() as Requested);
        } else return this.#count;
      }
    } finally {
      this.#indexReadAhead?.drop();
      for (const { pending } of requested) pending.drop();
    }
  }

  *#await({ wait }: Pick<PendingChunk, "wait">): Steps<void> {
    if (wait !== undefined) {
      this.#options.sink.waitFor(wait);
      yield;
    }
    this.#parts.revision(); // It throws if the store has been replaced meanwhile.
  }

  /** Each request covers twice `indexKeys`, so the scan only has to wait for the previous request. */
  *#readIndexAhead({ start }: Latin1Span): Steps<void> {
    const keys = Math.min(2 * indexKeys, this.#options.limit - this.#count);
    const isFirst = this.#indexReadAhead === undefined;
    if (this.#indexReadAhead !== undefined) yield* this.#await(this.#indexReadAhead);
    this.#indexReadAhead?.drop();
    this.#indexReadAhead = this.#parts.pool.read({ kind: "index", start, keys }, requestBytes);
    this.#keysSinceIndex = 0;
    if (isFirst) yield* this.#await(this.#indexReadAhead);
  }

  #locate(span: Latin1Span): void {
    const { view, pace, revision } = this.#parts;
    const bytesMax = pace.memory.stepBytes();
    let [keys, bytes] = [0, 0];
    const { queryCounts } = view.backend;
    const { lookups, scannedRows } = queryCounts;
    this.rest = undefined;
    for (const found of view.locate(span, revision(), locatedKeysMax)) {
      const row = found.rowId === undefined ? found.record : found;
      keys++;
      bytes += row instanceof Uint8Array ? row.length : found.key.length;
      if (row !== undefined) {
        this.#located.push(row);
        if (++this.#count >= this.#options.limit) break;
      }
      if (keys < locatedKeysMax && bytes < bytesMax) continue;
      this.rest = spanAfter(span, found.key);
      break;
    }
    this.#keysSinceIndex += keys;
    pace.spend(keys, bytes);
    pace.spendQueries(queryCounts.lookups - lookups, queryCounts.scannedRows - scannedRows);
  }

  #chunkRows(): number {
    const { pool, pace } = this.#parts;
    const rowsMax = pool.isInline ? inlineRowsMax : locatedKeysMax;
    if (!this.#options.needsValues()) return rowsMax;
    const { length } = this.#located;
    const chunks = Math.ceil((length * this.recordBytes) / (1.25 * pool.chunkBytes(pace.memory.stepBytes())));
    return Math.min(Math.ceil(length / chunks), rowsMax);
  }

  #request(rows: readonly Row[]): Requested {
    const { pool, pace } = this.#parts;
    // A negative number makes the thread leave a gap for a buffered record of that length.
    const numbers = rows.map((row) => (row instanceof Uint8Array ? -row.length : row.rowId));
    const bytesMax = 1.5 * pool.chunkBytes(pace.memory.stepBytes());
    const pending = this.#options.needsValues()
      ? pool.read({ kind: "records", rows: numbers, bytesMax }, Math.max(bytesMax, this.recordBytes))
      : pool.read({ kind: "lengths", rows: numbers }, requestBytes);
    return { rows, pending };
  }

  #deliver({ rows, pending }: Requested): void {
    const { sink, needsValues } = this.#options;
    const chunk = pending.take();
    const { lengths, bytes } = chunk;
    const count = bytes === undefined && needsValues() ? 0 : lengths.length;
    if (count < rows.length) this.#requested.unshift(this.#request(rows.slice(count)));
    if (count === 0) return;
    const length = lengths.reduce((sum, one) => sum + framedLength(one), 0);
    this.recordBytes = length / count;
    this.#parts.pace.spend(count, bytes?.length ?? 0);
    sink.take({ count, length, bytes, records: this.#complete(chunk, rows) });
  }

  /** Copies buffered records into the gaps left for them in a chunk, and verifies that the others match the index. */
  #complete({ lengths, bytes }: Chunk, rows: readonly Row[]): Uint8Array[] {
    if (bytes === undefined) return [];
    let end = 0;
    return lengths.map((length, i) => {
      end += framedLength(length);
      const [record, row] = [bytes.subarray(end - length, end), rows[i] as Row];
      if (row instanceof Uint8Array) record.set(row);
      else this.#parts.view.backend.verifyLocated(record, row);
      return record;
    });
  }
}
