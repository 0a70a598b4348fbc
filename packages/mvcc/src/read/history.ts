import type { Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { isProbableBug } from "../backend/verify/corruption.js";
import type { BackendReader, HistoryRow } from "../backend/query/reader.js";
import type { DecodeOptions } from "../backend/format/record-decoder.js";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import { versionOverheadBytes } from "../write-buffer/memtable.js";
import { spanContains, type Latin1Span, latin1SpanOf } from "../record/key-range.js";
import { previousRecordByRow, type PreviousRecordSource } from "../record/previous-record.js";
import type { Change, HistoryBatch, HistoryLimits } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { ReadBounds } from "./range.js";
import type { ReadView } from "./read-view.js";
import { encodeDeletion, isBlank, keyLatin1Of, keyOf, valueBytesOf } from "../record/record.js";

/** The maximum number of rows, and the approximate bytes, in one read of the backend's history. */
const chunkRowsMax = 256;
const chunkBytes = 256 * 1024;
/**
 * The rows that one call examines, including those of other keys: a few milliseconds. A revision is never split, so it
 * may be more.
 */
const rowsMax = 10_000;

/** What a history read needs. */
export type HistorySource = Readonly<{
  view: ReadView;
  reader: BackendReader;
  writeBuffer: WriteBuffer;
  bounds: ReadBounds;
  /** Finds the record that a change has replaced. */
  source: PreviousRecordSource;
}>;

type RowSource = Omit<HistorySource, "bounds">;

/** A change with its row ID, and that of the row which it supersedes. */
export type StoredChange = Change & Readonly<{ rowId: number; previousRowId: number }>;

/** A change that was read from the backend. */
class PastChange implements Change {
  readonly kind: "put" | "delete";
  readonly key: Uint8Array;
  readonly keyLatin1: string;
  readonly revision: Revision;
  readonly sub: number;
  readonly rowId: number;
  readonly previousRowId: number;
  readonly record: Uint8Array;
  readonly #store: RowSource;

  /** @param record as it is given to watchers, not as it is stored. */
  constructor(row: HistoryRow, record: Uint8Array, store: RowSource) {
    this.kind = row.isDeletion ? "delete" : "put";
    this.key = keyOf(record);
    this.keyLatin1 = keyLatin1Of(record);
    this.revision = row.main as Revision;
    this.sub = row.sub;
    this.rowId = row.rowId;
    this.previousRowId = row.previous;
    this.record = record;
    this.#store = store;
  }

  get valueBytes(): number {
    return this.kind === "delete" ? 0 : valueBytesOf(this.record);
  }

  get previous(): Uint8Array | undefined {
    const { source } = this.#store;
    return previousRecordByRow(this, source) ?? source.recordAt(this.key, (this.revision - 1) as Revision);
  }
}

/**
 * A put whose value does not decode. It throws only when `record` is read, so watchers of other keys are unaffected.
 */
class UndecodableChange extends PastChange {
  /** @param placeholder the record, with zeros for its value. */
  constructor(row: HistoryRow, placeholder: Uint8Array, store: RowSource, error: unknown) {
    super(row, placeholder, store);
    Object.defineProperty(this, "record", {
      get: () => {
        throw error;
      },
    });
  }
}

const recordBytesOf = (change: Change): number => (change instanceof UndecodableChange ? 0 : change.record.length);

/**
 * Reads the changes of whole revisions from `from` on, first from the backend and then from the write buffer. It stops
 * at a revision boundary once a limit is reached: see `HistoryLimits`.
 * @throws MvccError "mvcc/compacted" when `from` is below the compacted revision.
 */
export function readHistory(store: HistorySource, from: Revision, limits: HistoryLimits): HistoryBatch {
  const { current, compacted } = store.bounds;
  if (compacted !== undefined && from < compacted) {
    throw new MvccError({ code: "mvcc/compacted", requested: from, compacted });
  }
  return collectBatch(changesFrom(store, from), current, limits);
}

/** Takes whole revisions up to `last` from ascending changes, within the limits. */
export function collectBatch(changes: Iterable<Change>, last: Revision, limits: HistoryLimits): HistoryBatch {
  const span = limits.range === undefined ? undefined : latin1SpanOf(limits.range);
  const batch = new BatchBuilder(limits);
  for (const change of changes) {
    if (change.revision > last || !batch.admit(change)) break;
    if (span === undefined || spanContains(span, change.keyLatin1)) batch.add(change);
  }
  return batch.finish(last);
}

/** Collects changes up to the limits. */
class BatchBuilder {
  readonly #limits: HistoryLimits;
  readonly #changes: Change[] = [];
  #revisions = 0;
  #bytes = 0;
  #rows = 0;
  /** Memory that the changes of the last revision take, those of other keys included. */
  #revisionBytes = 0;
  /** The revisions of the last change passed to `admit`, and of the last one passed to `add`. */
  #examinedRevision: Revision | undefined;
  #addedRevision: Revision | undefined;
  /** The first revision that a limit has excluded. */
  #next: Revision | undefined;

  constructor(limits: HistoryLimits) {
    this.#limits = limits;
  }

  /**
   * Counts a change of any key against the limits. @returns false if a limit is reached, which excludes the change's
   * revision.
   */
  admit(change: Change): boolean {
    const { revision } = change;
    this.#rows++;
    if (revision === this.#examinedRevision) {
      this.#revisionBytes += recordBytesOf(change) + versionOverheadBytes;
      if (this.#revisionBytes <= (this.#limits.revisionBytesMax ?? Number.POSITIVE_INFINITY)) return true;
      while (this.#changes.at(-1)?.revision === revision) this.#changes.pop();
      this.#next = revision;
      return false;
    }
    // A single change is never too large, because reading it in chunks would take as much memory.
    this.#revisionBytes = 0;
    const isFull =
      this.#rows > (this.#limits.rowsMax ?? rowsMax) ||
      this.#revisions >= this.#limits.revisionsMax ||
      this.#bytes >= this.#limits.bytesMax;
    if (isFull && this.#examinedRevision !== undefined) {
      this.#next = revision;
      return false;
    }
    this.#examinedRevision = revision;
    return true;
  }

  add(change: Change): void {
    if (change.revision !== this.#addedRevision) this.#revisions++;
    this.#addedRevision = change.revision;
    this.#changes.push(change);
    this.#bytes += recordBytesOf(change);
  }

  finish(current: Revision): HistoryBatch {
    return { changes: this.#changes, next: this.#next ?? ((current + 1) as Revision) };
  }
}

/** Changes from a revision on, in order. */
function* changesFrom(store: HistorySource, from: Revision): Generator<Change> {
  const { backend } = store.view;
  if (from <= backend.revision) yield* backendChanges(store, backend.rowIdOf(from), backend.lastRowId);
  yield* store.writeBuffer.changesFrom(from);
}

/** The backend's changes with row IDs from `firstRowId` to `last`. */
export function* backendChanges(store: RowSource, firstRowId: number, last: number): Generator<StoredChange> {
  const slab = new ByteSlab();
  const lastRowId = Math.min(last, store.view.backend.lastRowId);
  // Compaction leaves gaps in the row IDs only up to its revision. A later gap means that rows were lost. `keptRowId`
  // is the previous row, if it is above that revision.
  let keptRowId: number | undefined;
  for (let rowId = firstRowId; rowId <= lastRowId;) {
    const limit = Math.min(chunkRowsOf(store), lastRowId + 1 - rowId);
    const { rows, hasValues } = readChunk((options) => store.reader.history(rowId, limit, options));
    if (rows.length === 0 && keptRowId !== undefined) throw store.reader.missingRowsError(keptRowId);
    if (rows.length === 0) return;
    for (const row of rows) {
      if (keptRowId !== undefined && row.rowId !== keptRowId + 1) throw store.reader.missingRowsError(keptRowId);
      keptRowId = row.main > (store.source.compactedRevision ?? 0) ? row.rowId : undefined;
      // A blank record only stands for a revision that etcd's restore has added, and changes no key.
      if (!isBlank(row.record)) yield changeOf(store, row, { hasValues, slab });
    }
    rowId = (rows[rows.length - 1] as HistoryRow).rowId + 1;
  }
}

/** The changes with these ascending row IDs, which an index search has found for `span`. */
export function* changesAt(store: RowSource, rowIds: readonly number[], span: Latin1Span): Generator<Change> {
  const slab = new ByteSlab();
  const flushed = rowIds.filter((rowId) => rowId <= store.view.backend.lastRowId);
  const chunkRows = chunkRowsOf(store);
  for (let at = 0; at < flushed.length; at += chunkRows) {
    const { rows, hasValues } = readChunk((options) =>
      store.reader.historyAt(flushed.slice(at, at + chunkRows), options),
    );
    for (const row of rows) {
      const change = changeOf(store, row, { hasValues, slab });
      if (!spanContains(span, change.keyLatin1)) store.reader.verifyInSpan(change.record, span);
      yield change;
    }
  }
  for (const rowId of rowIds.slice(flushed.length)) yield store.writeBuffer.change(rowId) as Change;
}

function changeOf(store: RowSource, row: HistoryRow, chunk: { hasValues: boolean; slab: ByteSlab }): StoredChange {
  let stored: Uint8Array;
  try {
    stored = chunk.hasValues ? store.reader.resolvePlaceholder(row.record) : store.reader.record(row.rowId);
  } catch (error) {
    if (!isProbableBug(error)) throw error;
    return new UndecodableChange(row, store.reader.record(row.rowId, { lengthsOnly: true }), store, error);
  }
  const record = row.isDeletion ? encodeDeletion(chunk.slab, keyOf(stored), row.main as Revision) : stored;
  return new PastChange(row, record, store);
}

function chunkRowsOf({ view }: RowSource): number {
  return Math.min(chunkRowsMax, Math.ceil(chunkBytes / view.backend.averageRecordBytes));
}

/** If one value does not decode, the whole chunk is read again without values. */
function readChunk(read: (options?: DecodeOptions) => HistoryRow[]): { rows: HistoryRow[]; hasValues: boolean } {
  try {
    return { rows: read(), hasValues: true };
  } catch (error) {
    if (!isProbableBug(error)) throw error;
    return { rows: read({ lengthsOnly: true }), hasValues: false };
  }
}
