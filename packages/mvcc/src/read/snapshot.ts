import { assert, type Revision, type SpanContext, type Steps } from "@quorate/common";
import type {
  KeyMeta,
  KeyPut,
  PieceSink,
  RangeQuery,
  RangeTotals,
  ReadMemory,
  Snapshot,
  RecordConsumer,
} from "../mvcc.js";
import { type KeyRange, latin1SpanOf } from "../record/key-range.js";
import { metaOf, parseRecord } from "../record/record.js";
import { OverlaySource } from "./overlay-source.js";
import { checkReadable, type ReadBounds } from "./range.js";
import { type RangeSource, RevisionSource } from "./range-source.js";
import { readInSteps } from "./range-steps.js";
import { ReadBudget } from "./read-budget.js";
import type { ReadPool } from "./read-pool.js";
import type { ReadView } from "./read-view.js";

/** What a snapshot needs of its store. */
export interface SnapshotHost {
  readonly view: ReadView;
  readonly readPool: ReadPool;
  /** Returns `revision`, or undefined while that is the newest state, which is faster to read. @see CurrentRevision */
  readAt(revision: Revision): Revision | undefined;
  /** Wraps a range read in a tracing span. */
  traced(steps: TracedRange, query: RangeQuery, parent: SpanContext): Steps<RangeTotals>;
}

/** A range read that has not begun, and its revision. `read` reports each number of records that it returns. */
export type TracedRange = Readonly<{
  revision: Revision;
  read(countRecords: (records: number) => void): Steps<RangeTotals>;
}>;

/** The store as of one revision, read in short steps between which it may change. @see Snapshot */
export class StoreSnapshot implements Snapshot {
  readonly revision: Revision;
  readonly compactedRevision: Revision | undefined;
  readonly oldestRevision: Revision;
  readonly #host: SnapshotHost;
  /** The work budget that divides all reads of this snapshot into steps. */
  readonly #pace: ReadBudget;
  readonly #base: RangeSource;
  readonly #release: () => void;
  #overlay: OverlaySource | undefined;
  /** The source of reads without a revision: `#base`, `#overlay`, or the next revision after `readNextRevision`. */
  #source: RangeSource;

  /** @param pin `oldest` is kept from physical compaction until `release` is called. */
  constructor(
    host: SnapshotHost,
    bounds: ReadBounds,
    pin: Readonly<{ oldest: Revision; release: () => void }>,
    memory: ReadMemory,
  ) {
    this.#host = host;
    this.revision = bounds.current;
    this.compactedRevision = bounds.compacted;
    this.oldestRevision = pin.oldest;
    this.#release = pin.release;
    this.#pace = new ReadBudget(memory);
    this.#base = this.#sourceAt(bounds.current);
    this.#source = this.#base;
  }

  isStepOver(): boolean {
    return this.#pace.isStepOver();
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#source.get(key);
  }

  getMeta(key: Uint8Array): KeyMeta | undefined {
    if (this.#source === this.#base && this.#host.readAt(this.revision) === undefined) {
      this.#pace.spend(1, 0);
      const found = this.#host.view.find(key);
      return found === undefined ? undefined : metaOf(found);
    }
    const record = this.get(key);
    return record === undefined ? undefined : parseRecord(record);
  }

  *scan(range: KeyRange, { keysOnly }: { keysOnly: boolean }, take: RecordConsumer): Steps<void> {
    yield* this.#source.scan(latin1SpanOf(range), { keysOnly, limit: Number.POSITIVE_INFINITY }, take);
  }

  range(query: RangeQuery, emit: (records: readonly Uint8Array[]) => void, parent?: SpanContext): Steps<RangeTotals> {
    if (parent !== undefined) {
      const read: TracedRange["read"] = (countRecords) =>
        this.range({ ...query, pieces: query.pieces && counting(query.pieces, countRecords) }, (records) => {
          countRecords(records.length);
          emit(records);
        });
      return this.#host.traced({ revision: query.revision ?? this.revision, read }, query, parent);
    }
    const { revision } = query;
    if (revision === undefined) return readInSteps(this.#source, query, emit);
    checkReadable(revision, { current: this.revision, compacted: this.compactedRevision });
    assert(revision >= this.oldestRevision, "a snapshot is read at the revisions that it was opened for");
    return readInSteps(this.#sourceAt(revision), query, emit);
  }

  put(put: KeyPut): void {
    this.#useOverlay().put(put);
  }

  deleteRange(range: KeyRange): void {
    this.#useOverlay().delete(latin1SpanOf(range));
  }

  readNextRevision(): void {
    this.#source = this.#sourceAt((this.revision + 1) as Revision);
  }

  discardWrites(): void {
    this.#source = this.#base;
    this.#overlay = undefined;
  }

  close(): void {
    this.#release();
  }

  #useOverlay(): OverlaySource {
    this.#overlay ??= new OverlaySource(this.#base, (this.revision + 1) as Revision);
    this.#source = this.#overlay;
    return this.#overlay;
  }

  #sourceAt(revision: Revision): RangeSource {
    return new RevisionSource(this.#host.view, () => this.#host.readAt(revision), this.#pace, this.#host.readPool);
  }
}

function counting(sink: PieceSink, countRecords: (records: number) => void): PieceSink {
  return {
    waitFor: (wait) => sink.waitFor(wait),
    take: (chunk) => {
      countRecords(chunk.count);
      sink.take(chunk);
    },
  };
}
