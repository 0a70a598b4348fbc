import type { Revision, Steps } from "@quorate/common";
import type { RecordConsumer, ValueDelivery } from "../mvcc.js";
import { isEmptySpan, type Latin1Span } from "../record/key-range.js";
import type { WalkOptions } from "./backend-view.js";
import { ChunkScan } from "./chunk-scan.js";
import type { ReadBudget } from "./read-budget.js";
import { type Batch, batchLookupsMax, overshootMax, type ReadView } from "./read-view.js";
import type { ReadPool } from "./read-pool.js";

/** Keys that are looked at in one batch at most. */
const batchRowsMax = 1000;

/**
 * From this record size on, a batch reads no more than one step's bytes, because such records are not in the block
 * cache.
 */
const largeRecordBytes = 2048;
/** Reader threads pay off for large records that fill at least this many steps. */
const longScanSteps = 4;
/** A scan that may be that long first samples this many records to learn their size. */
const sampledRows = 4;

/** `keysOnly`: records come without values. `limit`: no more records are wanted. */
export type ScanOptions = ValueDelivery & Readonly<{ keysOnly: boolean; limit: number }>;

/** One state of the keys, which does not change while it is read in steps. */
export interface RangeSource {
  /** The work budget, which divides a read into steps between which other work runs. */
  readonly pace: ReadBudget;
  /** The average size of a record in the whole store. */
  readonly recordBytes: number;
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Hands the records of a span to `take` in key order, until that returns false.
   * @returns how many it has handed over.
   */
  scan(span: Latin1Span, options: ScanOptions, take: RecordConsumer): Steps<number>;
  count(span: Latin1Span): Steps<number>;
  /** A key that is probably a few hundred keys before `end`, or "". */
  approximateKeyBefore(end: string | undefined): string;
}

/**
 * The revision to read at now, or undefined while that is the newest state, which is faster to read.
 * @throws MvccError when the store cannot be read any more.
 */
export type CurrentRevision = () => Revision | undefined;

/** The store at one revision. Every batch is a read of its own, so the store may change between steps. */
export class RevisionSource implements RangeSource {
  readonly pace: ReadBudget;
  /** Reduced after a batch that hit the lookup limit, so that the next batch does not fetch rows that it cannot use. */
  #rowsMax = batchRowsMax;
  readonly #view: ReadView;
  readonly #revision: CurrentRevision;
  readonly #pool: ReadPool | undefined;

  constructor(view: ReadView, revision: CurrentRevision, pace: ReadBudget, pool?: ReadPool) {
    this.#pool = pool;
    this.#view = view;
    this.#revision = revision;
    this.pace = pace;
  }

  get recordBytes(): number {
    return this.#view.backend.averageRecordBytes;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const { queryCounts } = this.#view.backend;
    const { lookups, scannedRows } = queryCounts;
    const record = this.#view.get(key, this.#revision());
    this.pace.spendQueries(queryCounts.lookups - lookups, queryCounts.scannedRows - scannedRows);
    this.pace.spend(1, record?.length ?? 0);
    return record;
  }

  *scan(span: Latin1Span, options: ScanOptions, take: RecordConsumer): Steps<number> {
    const { keysOnly, limit, needsValues = always, pieces: sink } = options;
    // `expect` is told once how many bytes the rest of the range will take.
    let { expect } = options;
    const [view, pace, pool] = [this.#view, this.pace, keysOnly ? undefined : this.#pool];
    let rest = isEmptySpan(span) ? undefined : span;
    const indexingSteps = this.#view.indexingSteps();
    if (indexingSteps !== undefined) yield* indexingSteps;
    let taken = 0;
    let { recordBytes } = this;
    let skippedRows = 0;
    // A function of its own, so that no batch stays referenced while the generator is suspended.
    const readBatch = (from: Latin1Span, rowsMax: number): Latin1Span | undefined => {
      // Read beyond the limit only to make up for keys that did not exist at the revision.
      const wanted = limit - taken;
      const rows = Math.min(wanted + skippedRows, rowsMax);
      const batch = this.#batch(from, { rows, recordBytes, keysOnly });
      const records = batch.records.length > wanted ? batch.records.slice(0, wanted) : batch.records;
      skippedRows += batch.rows - batch.records.length;
      recordBytes = batch.bytes / batch.rows;
      taken += records.length;
      return (records.length === 0 || take(records)) && taken < limit ? batch.rest : undefined;
    };
    const isLong = (rows: number): boolean =>
      recordBytes >= largeRecordBytes && rows * recordBytes >= longScanSteps * pace.memory.stepBytes();
    for (let isFirst = true; rest !== undefined && limit > 0; isFirst = false) {
      if (pace.isStepOver()) yield;
      rest = readBatch(rest, isFirst && sink && pool && isLong(limit) ? sampledRows : batchRowsMax);
      if (rest === undefined || recordBytes < largeRecordBytes || (expect ?? sink) === undefined) continue;
      const rows = Math.min(limit - taken, view.backend.estimateCount(rest));
      // A few large records say little about the others.
      expect?.(Math.min(recordBytes, this.recordBytes) * rows);
      expect = undefined;
      if (sink === undefined || pool === undefined || !isLong(rows)) continue;
      const wanted = { limit: limit - taken, expectedRows: rows, recordBytes, sink, needsValues };
      const scan: ChunkScan = new ChunkScan({ view, pace, pool, revision: this.#revision }, rest, wanted);
      taken += yield* scan.run();
      ({ rest, recordBytes } = scan);
    }
    return taken;
  }

  *count(span: Latin1Span): Steps<number> {
    if (isEmptySpan(span)) return 0;
    const indexingSteps = this.#view.indexingSteps();
    if (indexingSteps !== undefined) yield* indexingSteps;
    const view = this.#view;
    const revision = this.#revision();
    this.pace.spend(rowsOfCount, 0);
    // The count is known at once for the newest state, and for a revision that the in-memory count log covers.
    const known = revision === undefined ? view.count(span) : view.countRecent(span, revision);
    if (known !== undefined) return known;
    // Walking the keys and correcting the current count from the history are both exact, and either may be much faster.
    // They run alternately with equal shares of work, and the first to finish wins.
    const byHistory = view.countByHistory(span, revision as Revision);
    let rest: Latin1Span | undefined = span;
    // `credit` is the work by which the history is ahead of the walk.
    let [walked, credit] = [0, 0];
    while (rest !== undefined) {
      if (this.pace.isStepOver()) yield;
      this.#revision();
      if (credit > 0) {
        const batch = this.#batch(rest, { rows: walkRows, recordBytes: this.recordBytes, keysOnly: true });
        walked += batch.records.length;
        credit -= batch.bytes + batch.rows * walkedRowBytes;
        rest = batch.rest;
        continue;
      }
      const step = byHistory.next();
      if (step.done === true) return step.value;
      credit += step.value;
      this.pace.spend(0, step.value);
    }
    return walked;
  }

  approximateKeyBefore(end: string | undefined): string {
    return this.#view.backend.approximateKeyBefore(end);
  }

  #batch(span: Latin1Span, wanted: WalkOptions & { recordBytes: number }): Batch {
    const { recordBytes, keysOnly } = wanted;
    const bytes = this.pace.memory.stepBytes();
    // Small records come in whole cached blocks, so a batch may read several steps' worth of them.
    const overshoot = recordBytes >= largeRecordBytes && !keysOnly ? 1 : overshootMax;
    const rows = Math.min(wanted.rows, this.#rowsMax, Math.ceil((bytes * overshoot) / recordBytes));
    const { queryCounts } = this.#view.backend;
    const { lookups, scannedRows } = queryCounts;
    const batch = this.#view.batch(span, this.#revision(), { rows, bytes, keysOnly });
    this.pace.spend(batch.rows, batch.bytes);
    this.pace.spendQueries(queryCounts.lookups - lookups, queryCounts.scannedRows - scannedRows);
    this.#rowsMax = Math.min(
      batchRowsMax,
      queryCounts.lookups - lookups < batchLookupsMax ? 2 * this.#rowsMax : batch.rows + 1,
    );
    return batch;
  }
}

const always = (): boolean => true;

/** The cost of a count, in units of one examined key. */
const rowsOfCount = 16;
/** A count walks `walkRows` keys at a time. Each key costs about as much as reading `walkedRowBytes` of history. */
const walkRows = 128;
const walkedRowBytes = 1024;
