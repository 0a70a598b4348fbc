import type { Statement } from "better-sqlite3";
import { latin1FromSlice } from "../../record/key-range.js";
import { PrefixIndex } from "../../record/prefix-index.js";
import { parseRecord } from "../../record/record.js";
import { addRecord, type SpaceSums } from "../../record/space-sums.js";
import { readState } from "../format/backend-state.js";
import { type Connection, limitParameter, rowKind } from "../format/schema.js";
import { reportGarbage } from "../threads/garbage.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import { prepareProbe, rowIdOfRevision } from "./row-id-search.js";
import { valueBytesAt } from "./usage-scan.js";

/**
 * Selects the rows that are summed for each prefix: all up to `lastRowId`, or those that a compaction will remove. The
 * compaction to `from` has finished, and that to `to` has not begun.
 */
export type PrefixQuery = Readonly<
  { prefixes: readonly string[] } & ({ lastRowId: number } | { from: number; to: number })
>;

const sliceRows = 1024;
const sliceBytesMax = 1024 * 1024;

type Statements = Readonly<{ db: Connection; history: HistoryScan; changes: Statement; row: Statement }>;

/** Sums the space of rows by key prefix, in slices between which the file may be written and rewritten. */
export class PrefixScan {
  readonly #query: PrefixQuery;
  readonly #sums: SpaceSums[];
  readonly #index: PrefixIndex<SpaceSums>;
  readonly #endRowId: number;
  #statements: Statements;
  #nextRowId = 0;
  /** The obsolete rows that have been found but not read yet. The ID of a deletion is negated. */
  readonly #obsolete: number[] = [];

  constructor(db: Connection, query: PrefixQuery) {
    this.#query = query;
    this.#sums = query.prefixes.map(() => ({ dataBytes: 0, chargedBytes: 0 }));
    this.#index = new PrefixIndex(query.prefixes.map((prefix, at) => [prefix, this.#sums[at] as SpaceSums]));
    this.#statements = prepareScan(db);
    if ("lastRowId" in query) this.#endRowId = query.lastRowId + 1;
    else {
      const { lastRowId, revision: lastRevision } = readState(db);
      const rowIdOf = (revision: number) => rowIdOfRevision({ lastRowId, lastRevision }, revision, prepareProbe(db));
      [this.#nextRowId, this.#endRowId] = [rowIdOf(query.from), rowIdOf(query.to + 1)];
    }
  }

  /** Does one slice. @returns the sums in the order of the query's prefixes, or until then the progress from 0 to 1. */
  advance(db: Connection): SpaceSums[] | number {
    if (db !== this.#statements.db) this.#statements = prepareScan(db);
    const query = this.#query;
    // Outside a transaction, each query would take and release a file lock.
    const hasMore = db.transaction(() => ("lastRowId" in query ? this.#countAll() : this.#countObsolete(query)))();
    return hasMore ? this.#nextRowId / this.#endRowId : this.#sums;
  }

  #countAll(): boolean {
    const first = this.#nextRowId;
    for (const row of this.#statements.history.slice(first, this.#endRowId, sliceRows)) {
      this.#count(row);
      this.#nextRowId = row.rowId + 1;
    }
    return this.#nextRowId > first;
  }

  #countObsolete(revisions: Readonly<{ from: number; to: number }>): boolean {
    if (this.#obsolete.length === 0 && !this.#findObsolete(revisions)) return false;
    // These rows are scattered, so a lookup of each is cheaper than a slice of the history around it.
    const { history, row } = this.#statements;
    let readBytes = 0;
    while (this.#obsolete.length > 0 && readBytes < sliceBytesMax) {
      const rowId = this.#obsolete.pop() as number;
      const bytes = row.get(Math.abs(rowId)) as Uint8Array | undefined;
      if (bytes === undefined) continue;
      readBytes += bytes.length;
      const kind = rowId < 0 ? rowKind.deletion : rowKind.put;
      this.#count({ kind, bytes, start: 0, end: history.decoder.verify(bytes) });
    }
    reportGarbage(readBytes);
    return true;
  }

  /** Applies the rule of `Compactor` to the next changes. @returns false if there are none. */
  #findObsolete({ from, to }: Readonly<{ from: number; to: number }>): boolean {
    type Change = [rowId: number, main: number, kind: number, previous: number | null];
    const changes = this.#statements.changes.all(this.#nextRowId, this.#endRowId, sliceRows) as Change[];
    for (const [rowId, main, kind, previous] of changes) {
      if (previous !== null && main > from) this.#obsolete.push(previous);
      if (kind === rowKind.deletion && main < to) this.#obsolete.push(-rowId);
      this.#nextRowId = rowId + 1;
    }
    this.#obsolete.sort((a, b) => Math.abs(b) - Math.abs(a));
    return changes.length > 0;
  }

  #count(row: Pick<ScannedRow, "kind" | "bytes" | "start" | "end">): void {
    const record = parseRecord(row.bytes, row.start, row.end);
    const key = latin1FromSlice(row.bytes, record.keyStart, record.keyEnd);
    // The empty key marks a revision without changes.
    for (let node = key === "" ? undefined : this.#index.find(key); node !== undefined; node = node.parent) {
      addRecord(node.value, row.kind !== rowKind.deletion, key.length, valueBytesAt(row, record));
    }
  }
}

function prepareScan(db: Connection): Statements {
  const changes = `SELECT seq, main, kind, previous FROM history WHERE seq >= ? AND seq < ? ORDER BY seq ${limitParameter}`;
  const row = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
  return { db, history: new HistoryScan(db), changes: db.prepare(changes).raw(), row };
}
