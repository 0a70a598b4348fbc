import type { Statement } from "better-sqlite3";
import { assert, type Clock, type LeaseId, type Revision, type Timer } from "@quorate/common";
import { bytesFromLatin1, latin1FromBytes, latin1FromSlice, type TextSpan } from "../record/key-range.js";
import type { Attachment, KeyVolume } from "../mvcc.js";
import { Block, splitRecords } from "../record/block.js";
import { isBlank, keyLatin1Of } from "../record/record.js";
import { stateNames } from "./body-state.js";
import { isStandIn, join, joinedRecord, joinedRecordBytesMax, seqOfStandIn } from "./large-records.js";
import { type Connection, givenLimit, rowKind } from "./schema.js";

/** What the body knows of a key beside its value. */
export type BodyMeta = Readonly<{
  kind: "put";
  seq: number;
  revision: Revision;
  createRevision: Revision;
  version: number;
  lease: LeaseId | undefined;
}>;

/** One row of the history, without its record. */
export type BodyRow = Readonly<{ seq: number; revision: number; isDeletion: boolean; previous: number }>;

/** A key with its numbers, value unread. */
export type BodyKey = Readonly<{
  key: string;
  seq: number;
  createRevision: number;
  modRevision: number;
  version: number;
}>;

/** A row of the history with its place, as `history` walks it. A large record has a stand-in: see `BodyReader.whole`. */
export type HistoryRow = Readonly<{
  seq: number;
  main: number;
  sub: number;
  isDeletion: boolean;
  /** The row that it supersedes; 0: none. */
  previous: number;
  record: Uint8Array;
}>;

/** A statement over a span, in the form for both kinds of end. Placeholders: start, (end), then the rest. */
type SpanStatement = Readonly<{ bounded: Statement; open: Statement }>;

const nothing = Buffer.alloc(0);

/** Bytes of the file that are mapped at most; SQLite reads what is beyond in the usual way. */
const mappedBytesMax = 0x7fff0000;
/** A read of so many records has the file mapped, until there was none for a while. */
const mappedFromRows = 64;
const mappedMs = 1000;
/** So have reads of one record each, when there are so many of them in that time. */
const mappedFromReads = 1024;

/**
 * Reads the body at one state: that of the last confirmed flush. A read transaction stays open between two `refresh` calls, so
 * that a point read costs no locks (1 to 3 instead of 4 to 10 microseconds) and head and body fit together exactly.
 */
export class BodyReader {
  /** Bytes of all records that were read one at a time. A scan reads some that it does not return. */
  recordBytesRead = 0;
  readonly #db: Connection;
  readonly #clock: Clock | undefined;
  /** Readers that want the file mapped. */
  #mappings = 0;
  /** Ends the mapping that reads of many records make for themselves. */
  #unmapping: Timer | undefined;
  #isReadingMuch = false;
  /** Reads of one record, and since when they are counted. */
  #reads = 0;
  #countedFromMs = Number.NEGATIVE_INFINITY;
  readonly #meta: Statement;
  readonly #lease: Statement;
  readonly #record: Statement;
  readonly #latestOne: Statement;
  readonly #row: Statement;
  readonly #latest: SpanStatement;
  readonly #changedSince: SpanStatement;
  readonly #keys: SpanStatement;
  readonly #leasedKeys: Statement;
  readonly #count: SpanStatement;
  readonly #volume: SpanStatement;
  readonly #leaseVolume: Statement;
  readonly #signpost: Statement;
  readonly #nextSigned: SpanStatement;
  readonly #history: Statement;
  readonly #changes: Statement;
  readonly #mainAt: Statement;
  readonly #bounds: Statement;

  /** @param clock without it the file is mapped only when `mapFile` asks for it. */
  constructor(db: Connection, clock?: Clock) {
    this.#db = db;
    this.#clock = clock;
    const span = (sql: string, mode: "raw" | "pluck"): SpanStatement => ({
      bounded: db.prepare(sql.replaceAll("SPAN", "key >= ? AND key < ?"))[mode](),
      open: db.prepare(sql.replaceAll("SPAN", "key >= ?"))[mode](),
    });
    this.#meta = db.prepare("SELECT seq, mod, created, version, lease IS NOT NULL FROM latest WHERE key = ?").raw();
    this.#lease = db.prepare("SELECT lease FROM latest WHERE key = ?").pluck().safeIntegers();
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
    this.#latestOne = db
      .prepare("SELECT record FROM history WHERE seq = (SELECT seq FROM latest WHERE key = ?)")
      .pluck();
    this.#row = db.prepare("SELECT main, kind, coalesce(previous, 0) FROM history WHERE seq = ?").raw();
    this.#latest = span(
      `SELECT ${join("r")} FROM (SELECT ${joinedRecord("h")} AS r FROM latest l
       CROSS JOIN history h ON h.seq = l.seq WHERE SPAN ORDER BY key ${givenLimit})`,
      "pluck",
    );
    this.#changedSince = span(
      `SELECT ${join("r")}, count(*) - count(r)
       FROM (SELECT CASE WHEN l.seq > ? THEN (SELECT ${joinedRecord("h")} FROM history h WHERE h.seq = l.seq) END AS r
             FROM latest l WHERE SPAN ORDER BY key)`,
      "raw",
    );
    // A key that is too large for the join has the size 0, and is read from its record.
    const keysOf = (rows: string): string =>
      `SELECT CAST(group_concat(CASE WHEN size > 0 THEN CAST(key AS TEXT) ELSE '' END, '') AS BLOB),
         group_concat(size || ',' || seq || ',' || created || ',' || mod || ',' || version)
       FROM (SELECT *, CASE WHEN length(key) > ${joinedRecordBytesMax} THEN 0 ELSE length(key) END AS size
             FROM ${rows} ORDER BY key ${givenLimit})`;
    this.#keys = span(keysOf("latest WHERE SPAN"), "raw");
    this.#leasedKeys = db.prepare(keysOf("latest INDEXED BY leased WHERE lease = ? AND key >= ?")).raw();
    this.#count = span("SELECT count(*) FROM latest WHERE SPAN", "pluck");
    const volume = "SELECT count(*), total(length(key)) FROM latest";
    this.#volume = span(`${volume} WHERE SPAN`, "raw");
    this.#leaseVolume = db.prepare(`${volume} INDEXED BY leased WHERE lease = ?`).raw();
    this.#signpost = db
      .prepare("SELECT seq FROM versions WHERE key = ? AND main > ? ORDER BY main, seq LIMIT 1")
      .pluck();
    this.#nextSigned = span(
      "SELECT key, seq FROM versions WHERE SPAN AND main > ? ORDER BY key, main, seq LIMIT 1",
      "raw",
    );
    this.#history = db
      .prepare(
        `SELECT ${join("r")}, group_concat(seq || ',' || main || ',' || sub || ',' || kind || ',' || coalesce(previous, 0), ';')
       FROM (SELECT seq, main, sub, kind, previous, ${joinedRecord("history")} AS r FROM history WHERE seq >= ? ORDER BY seq ${givenLimit})`,
      )
      .raw();
    this.#changes = db
      .prepare(
        `SELECT ${join("r")}, group_concat(kind)
         FROM (SELECT kind, ${joinedRecord("history")} AS r FROM history
               WHERE seq BETWEEN ? AND ? AND (previous IS NULL OR kind = 1) ORDER BY seq)`,
      )
      .raw();
    const meta = (name: string): string => `(SELECT value FROM meta WHERE name = '${name}')`;
    this.#bounds = db.prepare(`SELECT ${meta(stateNames.lastSeq)}, ${meta(stateNames.compactedPlusOne)}`).raw();
    this.#mainAt = db.prepare("SELECT seq, main FROM history WHERE seq >= ? ORDER BY seq LIMIT 1").raw();
    this.#begin();
  }

  /** Moves on to what has been committed since. */
  refresh(): void {
    this.rest();
    this.#begin();
  }

  /** Holds no state of the file, until `refresh`. */
  rest(): void {
    if (this.#db.inTransaction) this.#db.exec("COMMIT");
  }

  /** The place of the last change in the file, and the revision that it was compacted to, logically. */
  bounds(): { lastSeq: number; compacted: Revision | undefined } {
    const [lastSeq, compactedPlusOne] = this.#bounds.get() as [number | null, number | null];
    return { lastSeq: lastSeq ?? 0, compacted: compactedPlusOne ? ((compactedPlusOne - 1) as Revision) : undefined };
  }

  /** Frees the pages that it keeps. */
  releasePages(): void {
    this.#db.pragma("shrink_memory");
  }

  /**
   * Maps the file into memory while somebody reads much of it: that takes half the processor time of copying page by page. It is not
   * always mapped, since all pages that were touched count as memory of the process.
   * @returns what says that the reading is over; calling it again does nothing.
   */
  mapFile(): () => void {
    if (++this.#mappings === 1) this.#db.pragma(`mmap_size = ${mappedBytesMax}`);
    let isMapped = true;
    return () => {
      if (!isMapped) return;
      isMapped = false;
      if (--this.#mappings === 0 && this.#db.open) this.#db.pragma("mmap_size = 0");
    };
  }

  /** Keeps the file mapped as long as records are gathered from all over it. */
  #mapForNow(clock: Clock): void {
    this.#isReadingMuch = true;
    if (this.#unmapping !== undefined) return;
    const unmap = this.mapFile();
    const look = (): void => {
      if (this.#isReadingMuch) this.#unmapping = clock.after(mappedMs, look);
      else {
        this.#unmapping = undefined;
        unmap();
      }
      this.#isReadingMuch = false;
    };
    this.#unmapping = clock.after(mappedMs, look);
  }

  /** A large record was read for a range. It counts as one read for each page. */
  countLargeRead(bytes: number): void {
    this.#countRead(bytes / 4096);
  }

  #countRead(reads = 1): void {
    this.#reads += reads;
    if (this.#reads < mappedFromReads || this.#clock === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#countedFromMs < mappedMs) this.#mapForNow(this.#clock);
    this.#reads = 0;
    this.#countedFromMs = nowMs;
  }

  /** The keys that hang on a lease, lease by lease. */
  *attachments(): IterableIterator<Attachment> {
    const sql = "SELECT lease, key FROM latest INDEXED BY leased WHERE lease IS NOT NULL ORDER BY lease, key";
    for (const row of this.#db.prepare(sql).raw().safeIntegers().iterate()) {
      const [lease, key] = row as [LeaseId, Uint8Array];
      yield { lease, key };
    }
  }

  close(): void {
    this.#unmapping?.cancel();
    this.#db.close();
  }

  meta(key: Uint8Array): BodyMeta | undefined {
    this.#countRead();
    const row = this.#meta.get(key) as [number, Revision, Revision, number, number] | undefined;
    if (row === undefined) return undefined;
    const lease = row[4] === 1 ? (this.#lease.get(key) as LeaseId) : undefined;
    return { kind: "put", seq: row[0], revision: row[1], createRevision: row[2], version: row[3], lease };
  }

  /** The record of a row that is known to be there. */
  record(seq: number): Uint8Array | undefined {
    this.#countRead();
    const record = this.#record.get(seq) as Uint8Array | undefined;
    this.recordBytesRead += record?.length ?? 0;
    return record;
  }

  row(seq: number): BodyRow | undefined {
    const row = this.#row.get(seq) as [number, number, number] | undefined;
    if (row === undefined) return undefined;
    return { seq, revision: row[0], isDeletion: row[1] === rowKind.deletion, previous: row[2] };
  }

  /** Up to `limit` records of the latest state, in key order. Large ones have stand-ins: see `whole`. */
  latest(span: TextSpan, limit: number): Block {
    return new Block(this.latestBytes(span, limit) ?? nothing);
  }

  /** As `latest`, one after the other. */
  latestBytes(span: TextSpan, limit: number): Uint8Array | null {
    if (limit >= mappedFromRows && this.#clock !== undefined) this.#mapForNow(this.#clock);
    return runSpan(this.#latest, span, limit) as Uint8Array | null;
  }

  /** The latest records of a span that were written after `seq`, in key order, and how many others there are. */
  changedSince(span: TextSpan, seq: number): { changed: Block; unchanged: number } {
    const start = bytesFromLatin1(span.start);
    const { bounded, open } = this.#changedSince;
    const row = span.end === undefined ? open.get(seq, start) : bounded.get(seq, start, bytesFromLatin1(span.end));
    const [bytes, unchanged] = row as [Uint8Array | null, number];
    return { changed: new Block(bytes ?? nothing), unchanged };
  }

  /** The record itself, when a stand-in was read for it. */
  whole(record: Uint8Array): Uint8Array {
    if (!isStandIn(record)) return record;
    const found = this.record(seqOfStandIn(record));
    assert(found !== undefined, "a record that was left out of a join is still there");
    return found;
  }

  /** The latest record of a key. */
  latestOf(key: Uint8Array): Uint8Array | undefined {
    this.#countRead();
    return this.#latestOne.get(key) as Uint8Array | undefined;
  }

  /** Up to `limit` keys of the latest state with their numbers, in key order. Long keys are read when it is their turn. */
  keys(span: TextSpan, limit: number): Generator<BodyKey> {
    return this.#splitKeys(runSpan(this.#keys, span, limit));
  }

  /** As `keys`: those from `start` on that are attached to a lease. */
  leasedKeys(lease: LeaseId, start: string, limit: number): Generator<BodyKey> {
    return this.#splitKeys(this.#leasedKeys.get(lease, bytesFromLatin1(start), limit));
  }

  *#splitKeys(row: unknown): Generator<BodyKey> {
    const [bytes, text] = row as [Uint8Array | null, string | null];
    if (bytes === null || text === null) return;
    const numbers = text.split(",");
    for (let i = 0, at = 0; i < numbers.length; i += 5) {
      const end = at + Number(numbers[i]);
      const seq = Number(numbers[i + 1]);
      yield {
        key: end > at ? latin1FromSlice(bytes, at, end) : keyLatin1Of(this.record(seq) as Uint8Array),
        seq,
        createRevision: Number(numbers[i + 2]),
        modRevision: Number(numbers[i + 3]),
        version: Number(numbers[i + 4]),
      };
      at = end;
    }
  }

  /** Counts by walking: for stretches known to be short. */
  count(span: TextSpan): number {
    return runSpan(this.#count, span) as number;
  }

  volume(span: TextSpan): KeyVolume {
    return volumeOf(runSpan(this.#volume, span));
  }

  leaseVolume(lease: LeaseId): KeyVolume {
    return volumeOf(this.#leaseVolume.get(lease));
  }

  /** The key's first signpost after a revision. */
  signpostAfter(key: Uint8Array, revision: number): number | undefined {
    return this.#signpost.get(key, revision) as number | undefined;
  }

  /** The first key of the span that has a signpost after a revision, and the first such signpost. */
  nextSigned(span: TextSpan, revision: number): { key: string; seq: number } | undefined {
    const row = runSpan(this.#nextSigned, span, revision) as [Uint8Array, number] | undefined;
    return row === undefined ? undefined : { key: latin1FromBytes(row[0]), seq: row[1] };
  }

  /** Up to `limit` rows of the history from `seq` on. */
  history(seq: number, limit: number): HistoryRow[] {
    const [bytes, text] = this.#history.get(seq, limit) as [Uint8Array | null, string | null];
    if (bytes === null || text === null) return [];
    const places = text.split(";");
    return splitRecords(bytes).map((record, i) => {
      const [at, main, sub, kind, previous] = (places[i] as string).split(",");
      return {
        seq: Number(at),
        main: Number(main),
        sub: Number(sub),
        isDeletion: Number(kind) === rowKind.deletion,
        previous: Number(previous),
        record,
      };
    });
  }

  /** The rows from `first` to `last` that made (1) or removed (-1) a key. Large records are read when it is their turn. */
  *countChanges(first: number, last: number): Generator<{ key: string; change: number }> {
    const [bytes, kinds] = this.#changes.get(first, last) as [Uint8Array | null, string | null];
    for (const [i, record] of splitRecords(bytes).entries()) {
      const isDeletion = Number((kinds as string)[i * 2]) === rowKind.deletion;
      yield { key: keyLatin1Of(this.whole(record)), change: isDeletion ? -1 : isBlank(record) ? 0 : 1 };
    }
  }

  /** The first row at or after `seq`: its place and revision. */
  mainAt(seq: number): { seq: number; main: number } | undefined {
    const row = this.#mainAt.get(seq) as [number, number] | undefined;
    return row === undefined ? undefined : { seq: row[0], main: row[1] };
  }

  #begin(): void {
    this.#db.exec("BEGIN");
    // A transaction sees the state of its first read, so it reads something now.
    this.#meta.get(nothing);
  }
}

function runSpan(statement: SpanStatement, span: TextSpan, ...rest: number[]): unknown {
  const start = bytesFromLatin1(span.start);
  if (span.end === undefined) return statement.open.get(start, ...rest);
  return statement.bounded.get(start, bytesFromLatin1(span.end), ...rest);
}

function volumeOf(row: unknown): KeyVolume {
  const [keys, bytes] = row as [number, number];
  return { keys, bytes };
}
