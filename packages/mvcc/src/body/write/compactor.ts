import type { Statement } from "better-sqlite3";
import { keyOf } from "../../record/record.js";
import { corruption, unsoundRow } from "../verify/corruption.js";
import { scannedLength } from "../query/large-records.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { noSavings, type Savings, savingsSql } from "../format/savings.js";
import { type Connection, formatOf, givenLimit, rowKind } from "../format/schema.js";
import { type HistoryEnd, prepareProbe, type RowProbe, seqOfRevision } from "../query/seq-search.js";
import type { Removal } from "../jobs.js";
import { SeqSet } from "./seq-set.js";

/**
 * One slice of a compaction to revision `to`. It resumes after `afterSeq` (0 at the start), and removes up to `rows`
 * rows.
 */
export type CompactionSlice = Readonly<{ from: number; to: number; afterSeq: number; rows: number }>;

/** `found` is called with each obsolete row before that is removed. */
type CompactedFile = Readonly<{ rewriteBytesMin?: number | undefined; found?: (seq: number) => void }>;

/** The approximate size of a row in addition to its record. */
const rowOverheadBytes = 24;
/** The approximate limit on the record bytes that one slice removes, because their space is freed page by page. */
const sliceBytesMax = 16 * 1024 * 1024;
/** Longer records are read one at a time, when their keys are needed. */
const shortBytesMax = 2048;
/** Scanning a row costs a fraction of removing one. */
const lookedPerRemoved = 4;
/** The maximum number of rows that one slice scans, regardless of the batch limit. */
const lookedMax = 262_144;
/** Memory for the set of obsolete rows that is collected before any is removed. It suffices for 33 million changes. */
const foundBytesDefault = 4 * 1024 * 1024;

/**
 * Aggregates over the scanned rows: their number, last row ID and bytes, the rows that they supersede, whether all
 * match their checksums, and the rows with sparse index entries. Lists are comma-separated.
 */
type Stretch = [
  count: number,
  last: number | null,
  bytes: number | null,
  previous: string | null,
  isSound: number | null,
  posts: string | null,
  supersedingBytes: number,
  supersedingLeafBytes: number,
];
/** A row with an entry in the sparse version index. */
type Post = [seq: number, main: number, kind: number, record: Uint8Array | null];

/** The progress of a compaction. */
type Walk = {
  readonly to: number;
  /** The last row that was scanned. */
  afterSeq: number;
  isOver: boolean;
  /** The obsolete rows found so far. */
  found: SeqSet;
  /** An iterator over `found` while those rows are being removed. `next` is the first that remains. */
  doomed: { readonly rest: Generator<number, undefined>; next: number | undefined } | undefined;
  /** The approximate size of a row. */
  averageBytes: number;
  /** As in `Removal`, for `found`. */
  bytes: number;
  leafBytes: number;
};

const nothingFound = () => ({ found: new SeqSet(), doomed: undefined, averageBytes: 0, bytes: 0, leafBytes: 0 });

/**
 * Removes the history rows that a compaction has made unreadable. It scans only the changes since the last finished
 * compaction, and removes the row that each supersedes. Every older row was live at that compaction, so only these
 * changes can have superseded it. Deletions are removed too, except that one at exactly the compaction revision stays
 * until the next compaction, for watchers that start there.
 *
 * Superseded rows are scattered over the table, and every page that a slice touches must be written. Many rows are
 * therefore collected first, and then removed in row ID order, page by page. In that order a row is removed before the
 * row that refers to it, so an interrupted compaction can start again.
 */
export class Compactor {
  readonly #path: string;
  readonly #stretch: Statement;
  readonly #posts: Statement;
  readonly #record: Statement;
  readonly #probe: RowProbe;
  readonly #saved: Statement;
  readonly #removeRows: Statement;
  readonly #removeSignpost: Statement;
  readonly #foundBytesMax: number;
  #walk: Walk | undefined;

  constructor(db: Connection, { foundBytesMax } = { foundBytesMax: foundBytesDefault }) {
    this.#foundBytesMax = foundBytesMax;
    const { isSound, size } = rowSqlOf(formatOf(db));
    this.#path = db.name;
    const pageBytes = db.pragma("page_size", { simple: true }) as number;
    const superseding = `iif(previous IS NOT NULL, bytes + ${rowOverheadBytes})`;
    // Rows beyond the revision are verified too, because corruption may make a row appear to be beyond it.
    this.#stretch = db
      .prepare(
        `SELECT count(seq), max(seq), sum(bytes), group_concat(previous), min(sound), group_concat(iif(kind <> ${rowKind.put}, seq)),
           total(${superseding}), total(min(${superseding}, ${pageBytes}))
         FROM (SELECT iif(main <= @to, seq) AS seq, iif(main <= @to, previous) AS previous,
                 iif(main <= @to, ${scannedLength}) AS bytes, kind, ${isSound} AS sound
               FROM history h WHERE h.seq > ? ORDER BY h.seq ${givenLimit})`,
      )
      .raw();
    this.#posts = db
      .prepare(
        `SELECT seq, main, kind, CASE WHEN length(record) <= ${shortBytesMax} THEN record END
         FROM history WHERE seq IN (SELECT value FROM json_each(?))`,
      )
      .raw();
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
    this.#probe = prepareProbe(db);
    this.#saved = db
      .prepare(`SELECT total(octet_length(record)), ${savingsSql(size)} FROM history h WHERE seq >= ? AND seq <= ?`)
      .raw();
    this.#removeRows = db.prepare("DELETE FROM history WHERE seq >= ? AND seq <= ?");
    this.#removeSignpost = db.prepare("DELETE FROM versions WHERE key = ? AND main = ? AND seq = ?");
  }

  /** The obsolete rows. They are available only after the slice that finishes the scan, and before the next one. */
  rowsToRemove(to: number): SeqSet | undefined {
    const walk = this.#walk;
    return walk?.to === to && walk.isOver && walk.doomed === undefined ? walk.found : undefined;
  }

  /**
   * Does one slice. Call it in a transaction. If that fails, continue with a new compactor, which starts over.
   * @returns `afterSeq` for the next slice, which is undefined once the compaction has finished.
   */
  advance(
    slice: CompactionSlice,
    end: HistoryEnd,
    file: CompactedFile,
  ): {
    afterSeq: number | undefined;
    rows: number;
    removed: number;
    bytes: number;
    savings: Savings;
    removal?: Removal;
  } {
    const walk = this.#walkOf(slice, end);
    let [rows, gone] = [0, { removed: 0, bytes: 0, savings: noSavings }];
    if (walk.doomed === undefined) {
      if (!walk.isOver) {
        rows = this.#look(walk, Math.min(slice.rows * lookedPerRemoved, lookedMax), file);
        const mayRewrite = walk.isOver && walk.leafBytes >= (file.rewriteBytesMin ?? Number.POSITIVE_INFINITY);
        const removal = mayRewrite && { bytes: walk.bytes, leafBytes: walk.leafBytes, runs: walk.found.countRuns() };
        if (removal) return { afterSeq: walk.afterSeq, rows, removal, ...gone };
      }
      if (walk.isOver || walk.found.bytes >= this.#foundBytesMax) {
        const rest = walk.found.ascending();
        walk.doomed = { rest, next: rest.next().value };
      }
    }
    if (walk.doomed !== undefined) gone = this.#remove(walk, walk.doomed, slice.rows);
    const isDone = walk.isOver && walk.doomed === undefined;
    if (isDone) this.#walk = undefined;
    return { afterSeq: isDone ? undefined : walk.afterSeq, rows, ...gone };
  }

  #walkOf(slice: CompactionSlice, end: HistoryEnd): Walk {
    const walk = this.#walk;
    if (walk !== undefined && walk.to === slice.to && walk.afterSeq === slice.afterSeq) return walk;
    const afterSeq = this.#firstSeq(slice.from, end) - 1;
    this.#walk = { to: slice.to, afterSeq, isOver: false, ...nothingFound() };
    return this.#walk;
  }

  /** Scans for obsolete rows, and removes sparse index entries. @returns the number of rows scanned. */
  #look(walk: Walk, limit: number, file: CompactedFile): number {
    const [count, last, bytes, previous, isSound, posts, foundBytes, leafBytes] = this.#stretch.get(
      walk.afterSeq,
      limit,
      {
        to: walk.to,
      },
    ) as Stretch;
    if (isSound === 0) throw corruption(this.#path, unsoundRow);
    walk.isOver = count < limit;
    if (last === null) return 0;
    const add = (seq: number): void => {
      walk.found.add(seq);
      file.found?.(seq);
    };
    if (previous !== null) for (const seq of previous.split(",")) add(Number(seq));
    for (const [seq, main, kind, record] of this.#posts.all(`[${posts ?? ""}]`) as Post[]) {
      if (kind === rowKind.deletion && main < walk.to) add(seq);
      this.#removeSignpost.run(keyOf(record ?? (this.#record.get(seq) as Uint8Array)), main, seq);
    }
    walk.afterSeq = last;
    walk.bytes += foundBytes;
    walk.leafBytes += leafBytes;
    walk.averageBytes = Math.max(walk.averageBytes, (bytes ?? 0) / count);
    return count;
  }

  /**
   * Removes the next obsolete rows. @returns how many still existed, their record bytes, and the change in compression
   * savings.
   */
  #remove(walk: Walk, doomed: NonNullable<Walk["doomed"]>, limit: number) {
    let left = Math.max(1, Math.min(limit, Math.floor(sliceBytesMax / Math.max(walk.averageBytes, 1))));
    let [removed, bytes, savedBytes, extremeBytes] = [0, 0, 0, 0];
    while (doomed.next !== undefined && left > 0) {
      const first = doomed.next;
      let end = first;
      for (; doomed.next === end && left > 0; end++, left--) doomed.next = doomed.rest.next().value;
      const [stored, saved, extreme] = this.#saved.get(first, end - 1) as [number, number, number];
      bytes += stored;
      savedBytes -= saved;
      extremeBytes -= extreme;
      removed += this.#removeRows.run(first, end - 1).changes;
    }
    if (doomed.next === undefined) Object.assign(walk, nothingFound());
    return { removed, bytes, savings: { savedBytes, extremeBytes } };
  }

  #firstSeq(revision: number, end: HistoryEnd): number {
    return seqOfRevision(end, revision, this.#probe);
  }
}
