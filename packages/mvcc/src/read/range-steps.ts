import { free, type Steps } from "@quorate/common";
import type { RangeQuery, RangeSort, RangeTotals } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import {
  bytesFromLatin1,
  isEmptySpan,
  latin1FromBytes,
  spanAfter,
  spanContains,
  type Latin1Span,
  latin1SpanOf,
} from "../record/key-range.js";
import { keyLatin1Of, keyOf, parseRecord } from "../record/record.js";
import { hasFilters, isInKeyOrder, matchesFilters, recordsNeeded, keysOnlyRecord } from "./filter-and-sort.js";
import type { RangeSource } from "./range-source.js";
import { type Rank, type Selected, TopKSelection, selectedBytes } from "./top-k-selection.js";

/** Where records are larger than this, filters and sorts scan only keys, and fetch the values that they return. */
const scannedRecordBytesMax = 2048;

/** The cost of removing a record from a large heap, in units of one examined key. */
const rowsOfHeapRemoval = 3;

/** Takes the next records of a result. */
type Emit = (records: readonly Uint8Array[]) => void;

/**
 * Reads a range and hands its result to `emit`, in order. It yields between short steps, so that other work can run,
 * and its memory does not depend on the size of the range.
 * @throws MvccError "mvcc/sort-too-large".
 */
export function* readInSteps(source: RangeSource, query: RangeQuery, emit: Emit): Steps<RangeTotals> {
  const { range } = query;
  if (range.kind === "key") {
    if (source.pace.isStepOver()) yield;
    const { count, more, records } = readOneKey(source.get(range.key), query);
    emit(records);
    return { count, more };
  }
  const span = latin1SpanOf(range);
  if (query.countOnly === true) return { count: yield* source.count(span), more: false };
  const limit = query.limit ?? Number.POSITIVE_INFINITY;
  if (isInKeyOrder(query) && !hasFilters(query)) {
    const taken = yield* source.scan(
      span,
      {
        keysOnly: query.keysOnly === true,
        limit,
        needsValues: query.needsValues,
        expect: query.expect,
        pieces: query.pieces,
      },
      (records) => {
        emit(records);
        return true;
      },
    );
    // A scan that reached the end of the span has already counted its keys.
    const count = taken < limit ? taken : yield* source.count(span);
    return { count, more: count > limit };
  }
  const matches = yield* new FilteredOrSortedRead(source, query, emit).read(span, limit);
  return { count: yield* source.count(span), more: matches > limit };
}

/** The result of a query for a single key. */
export function readOneKey(record: Uint8Array | undefined, query: RangeQuery): RangeTotals & { records: Uint8Array[] } {
  if (record === undefined) return { count: 0, more: false, records: [] };
  const matches = query.countOnly !== true && (!hasFilters(query) || matchesFilters(parseRecord(record), query));
  if (!matches || query.limit === 0) return { count: 1, more: matches, records: [] };
  return { count: 1, more: false, records: [query.keysOnly === true ? keysOnlyRecord(record) : record] };
}

/**
 * Reads a range that is filtered, or not in key order. Its methods return the number of matching records. They may stop
 * counting once that exceeds `limit`.
 */
class FilteredOrSortedRead {
  readonly #source: RangeSource;
  readonly #query: RangeQuery;
  readonly #emit: Emit;
  readonly #isFiltered: boolean;
  readonly #scansKeysOnly: boolean;

  constructor(source: RangeSource, query: RangeQuery, emit: Emit) {
    this.#source = source;
    this.#query = query;
    this.#emit = emit;
    this.#isFiltered = hasFilters(query);
    this.#scansKeysOnly =
      query.sort?.target !== "value" && (query.keysOnly === true || source.recordBytes > scannedRecordBytesMax);
  }

  read(span: Latin1Span, limit: number): Steps<number> {
    const { sort } = this.#query;
    if (sort === undefined || isInKeyOrder(this.#query)) return this.#filtered(span, limit);
    return sort.target === "key" ? this.#descending(span, limit, sort) : this.#sorted(span, limit, sort);
  }

  *#filtered(span: Latin1Span, limit: number): Steps<number> {
    let matches = 0;
    let rest: Latin1Span | undefined = span;
    while (rest !== undefined) {
      // Values that have to be fetched may take several steps, so the scan stops at each batch of matches.
      const unfetched: string[] = [];
      const options = { keysOnly: this.#scansKeysOnly, limit: Number.POSITIVE_INFINITY };
      let last: string | undefined;
      yield* this.#source.scan(rest, options, (records) => {
        const found = records.filter((record) => this.#matches(record));
        const wanted = found.slice(0, Math.max(limit - matches, 0));
        matches += found.length;
        if (!this.#fetchesValues) this.#emit(wanted);
        else if (wanted.length > 0) {
          for (const record of wanted) unfetched.push(latin1FromBytes(record));
          last = keyLatin1Of(records.at(-1) as Uint8Array);
        }
        return matches <= limit && last === undefined;
      });
      yield* this.#emitAll(unfetched.reverse());
      rest = matches > limit || last === undefined ? undefined : spanAfter(rest, last);
    }
    return matches;
  }

  /** Sorts a few hundred keys at a time, from the end of the span. */
  *#descending(span: Latin1Span, limit: number, sort: RangeSort): Steps<number> {
    let matches = 0;
    for (let { end } = span; matches <= limit && !isEmptySpan({ start: span.start, end });) {
      const before = this.#source.approximateKeyBefore(end);
      const start = spanContains(span, before) ? before : span.start;
      matches += yield* this.#sorted({ start, end }, limit - matches, sort);
      end = start;
    }
    return matches;
  }

  /** Scans the span once for each part of the result that fits into memory. */
  *#sorted(span: Latin1Span, limit: number, sort: RangeSort): Steps<number> {
    const { pace } = this.#source;
    const options = { keysOnly: this.#scansKeysOnly, limit: recordsNeeded(this.#query) };
    // The sort key of the last record that an earlier pass has emitted.
    let after: Rank | undefined;
    for (let emitted = 0; ;) {
      const bytes = pace.memory.reserveSort();
      try {
        const selection = new TopKSelection(sort, { after, count: limit - emitted, bytes });
        let [position, matches, matchBytes] = [0, 0, 0];
        yield* this.#source.scan(span, options, (records) => {
          for (const record of records) {
            if (!this.#matches(record)) continue;
            matches++;
            matchBytes += selectedBytes(record, sort);
            selection.offer(record, position++);
            free(record);
          }
          return true;
        });
        const wanted = Math.min(limit, matches);
        const reversed: string[] = [];
        for (let last: Selected | undefined = selection.takeLast(); last !== undefined; last = selection.takeLast()) {
          if (reversed.length === 0) after = last;
          reversed.push(last.record);
          pace.spend(rowsOfHeapRemoval, 0);
          if (pace.isStepOver()) yield;
        }
        emitted += reversed.length;
        if (emitted < wanted && (matchBytes / matches) * wanted > pace.memory.sortedBytesMax) {
          throw new MvccError({ code: "mvcc/sort-too-large" });
        }
        yield* this.#emitAll(reversed);
        if (emitted >= wanted) return matches;
      } finally {
        pace.memory.releaseSort(bytes);
      }
    }
  }

  get #fetchesValues(): boolean {
    return this.#scansKeysOnly && this.#query.keysOnly !== true;
  }

  #matches(record: Uint8Array): boolean {
    if (!this.#isFiltered || matchesFilters(parseRecord(record), this.#query)) return true;
    free(record);
    return false;
  }

  /** Emits the scanned records that were kept as latin1 strings. `reversed` has them in reverse order. */
  *#emitAll(reversed: string[]): Steps<void> {
    const { pace } = this.#source;
    while (reversed.length > 0) {
      if (pace.isStepOver()) yield;
      this.#emit([this.#toResultRecord(bytesFromLatin1(reversed.pop() as string))]);
    }
  }

  #toResultRecord(record: Uint8Array): Uint8Array {
    this.#source.pace.spend(1, record.length);
    if (this.#fetchesValues) return this.#source.get(keyOf(record)) as Uint8Array;
    return this.#query.keysOnly === true && !this.#scansKeysOnly ? keysOnlyRecord(record) : record;
  }
}
