import { assert, type Revision, type Steps } from "@quorate/common";
import type { SignpostPosition } from "../body/query/index-edges.js";
import type { HistoryBatch, HistoryLimits, HistorySearch, HistorySearchLimits } from "../mvcc.js";
import { bytesFromLatin1, isEmptySpan, spanAfter, type TextSpan } from "../record/key-range.js";
import { changesAt, collectBatch, type HistorySource } from "./history.js";

/** A row costs one more unit of work for each this many bytes, because its checksum is stored after its record. */
const bytesPerRow = 4096;
/** Versions in the write buffer that cost as much as one row of the database. */
const bufferedVersionsPerRow = 16;

/** `bounds` returns the store's current and compacted revisions, and throws if the store can no longer be read. */
type SearchHost = Omit<HistorySource, "bounds"> & Readonly<{ bounds(): HistorySource["bounds"] }>;

/**
 * Finds the changes of a span through the indexes, so that a watcher of few keys need not scan the whole history. Every
 * history row is the latest of its key, has an entry in the sparse index `versions`, or is a few `previous` links away
 * from such a row.
 *
 * A flush between two steps only moves a change from the write buffer to `latest`, and from there to a chain that
 * starts at a sparse index entry. The search looks in that order, so it may find a change twice but misses none.
 */
export class IndexSearch implements HistorySearch {
  work = 0;
  end: Revision;
  readonly #store: SearchHost;
  readonly #span: TextSpan;
  readonly #from: Revision;
  readonly #limits: HistorySearchLimits;
  readonly #steps: Steps<boolean>;
  #state: ReturnType<HistorySearch["step"]> = "searching";
  /** Changes from `#firstSeq` on and before `#endSeq` are wanted. The end moves down when there are too many. */
  #firstSeq = 0;
  #endSeq = 0;
  #seqs: number[] = [];
  #stepRows = 0;

  constructor(store: SearchHost, span: TextSpan, from: Revision, limits: HistorySearchLimits) {
    this.#store = store;
    this.#span = span;
    this.#from = from;
    this.#limits = limits;
    this.end = (store.bounds().current + 1) as Revision;
    this.#steps = this.#search();
  }

  step(): ReturnType<HistorySearch["step"]> {
    // A compaction also removes the sparse index entries of its own revision, although that revision's deletions
    // remain.
    if (this.#from <= (this.#store.bounds().compacted ?? 0)) this.#state = "abandoned";
    if (this.#state !== "searching") return this.#state;
    this.#stepRows = 0;
    const step = this.#steps.next();
    if (step.done === true) this.#state = step.value && this.end > this.#from ? "found" : "abandoned";
    else if (this.work > this.#workMax) this.#state = "abandoned";
    return this.#state;
  }

  read(from: Revision, limits: Omit<HistoryLimits, "range">): HistoryBatch {
    assert(this.step() === "found" && from >= this.#from && from < this.end, "a search is read where it has looked");
    const firstSeq = from === this.#from ? this.#firstSeq : this.#store.view.seqOf(from);
    const seqs = this.#seqs.filter((seq) => seq >= firstSeq);
    return collectBatch(changesAt(this.#store, seqs, this.#span), (this.end - 1) as Revision, limits);
  }

  get #workMax(): number {
    return this.#limits.workMax(this.#endSeq - this.#firstSeq);
  }

  /** @returns false when the span has too many keys. */
  *#search(): Steps<boolean> {
    const { head, view } = this.#store;
    if (isEmptySpan(this.#span)) return true;
    this.#firstSeq = this.#store.view.seqOf(this.#from);
    this.#endSeq = this.#store.view.seqOf(this.end);
    if (this.#workMax <= 0 || view.body.count(this.#span) > this.#workMax) return false;
    yield* head.order();
    for (let rest = this.#searchBuffer(this.#span); rest !== undefined; rest = this.#searchBuffer(rest)) yield;
    if (this.#firstSeq <= view.body.lastSeq) {
      yield* this.#searchLatest();
      yield* this.#searchSignposts();
    }
    this.#keepFirst();
    return true;
  }

  /** @returns what is left of the span. */
  #searchBuffer(span: TextSpan): TextSpan | undefined {
    const { head } = this.#store;
    for (const { keyLatin1 } of head.walk(span, undefined)) {
      let versions = 0;
      for (const layer of head.layers) {
        const seqs: number[] = [];
        for (let at = layer.newest(keyLatin1); at !== undefined && at.seq >= this.#firstSeq; at = at.older) {
          if (at.seq < this.#endSeq) seqs.push(at.seq);
        }
        for (const seq of seqs.reverse()) this.#add(seq);
        versions += seqs.length;
      }
      if (this.#spend(1 + versions / bufferedVersionsPerRow, 0)) return spanAfter(span, keyLatin1);
    }
    return undefined;
  }

  *#searchLatest(): Steps<void> {
    const { body } = this.#store.view;
    for (let rest: TextSpan | undefined = this.#span; rest !== undefined; ) {
      const keys = body.keys(rest, this.#limits.stepRows);
      const updated: number[] = [];
      rest = undefined;
      for (const { key, seq, version } of keys) {
        if (version === 1) this.#add(seq);
        else updated.push(seq);
        if (!this.#spend(1, key.length)) continue;
        rest = spanAfter(this.#span, key);
        break;
      }
      for (const seq of updated) yield* this.#followLinks(seq);
      if (rest !== undefined) yield;
    }
  }

  *#searchSignposts(): Steps<void> {
    const { start, end } = this.#span;
    const endKey = end === undefined ? undefined : bytesFromLatin1(end);
    for (let after: SignpostPosition = { key: bytesFromLatin1(start), revision: this.#from, seq: 0 }; ; ) {
      const signpost = this.#store.reader.nextSignpost(after, endKey);
      if (signpost === undefined) return;
      const { key, revision, seq } = signpost;
      if (revision < this.#from) after = { key, revision: this.#from, seq: 0 };
      else {
        yield* this.#followLinks(seq);
        after = seq < this.#endSeq ? signpost : { key, revision: Number.MAX_SAFE_INTEGER, seq: 0 };
      }
      if (this.#spend(1, key.length)) yield;
    }
  }

  /** Adds a row and the older rows of its key, back to the previous one with a sparse index entry. */
  *#followLinks(newest: number): Steps<void> {
    const { reader, view } = this.#store;
    for (let seq = newest; seq >= this.#firstSeq; ) {
      const row = reader.row(seq);
      if (row === undefined) throw reader.lostRows(seq - 1);
      if (row.hasSignpost && seq !== newest) return;
      this.#add(seq);
      seq = row.previous;
      if (this.#spend(1, view.body.averageRecordBytes)) yield;
    }
  }

  /** @returns true when the step is over. */
  #spend(rows: number, bytes: number): boolean {
    this.work += rows;
    this.#stepRows += rows + bytes / bytesPerRow;
    return this.#stepRows >= this.#limits.stepRows;
  }

  #add(seq: number): void {
    if (seq < this.#firstSeq || seq >= this.#endSeq) return;
    if (this.#seqs.push(seq) > 2 * this.#limits.changesMax) this.#keepFirst();
  }

  /**
   * Sorts and deduplicates the row IDs. If there are more than `changesMax`, the search ends before the first excess
   * one.
   */
  #keepFirst(): void {
    const { head, reader } = this.#store;
    const sorted = new Float64Array(this.#seqs).sort();
    this.#seqs = [];
    for (const seq of sorted) {
      if (seq === this.#seqs.at(-1)) continue;
      if (this.#seqs.length < this.#limits.changesMax) {
        this.#seqs.push(seq);
        continue;
      }
      const row = head.change(seq) ?? reader.row(seq);
      if (row === undefined) throw reader.lostRows(seq - 1);
      this.#endSeq = seq;
      this.end = row.revision as Revision;
      return;
    }
  }
}
