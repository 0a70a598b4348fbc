import type { Statement } from "better-sqlite3";
import { PrefixIndex } from "../../record/prefix-index.js";
import { parseRecord } from "../../record/record.js";
import { addRecord, type PrefixQuery, type SpaceSums } from "../../record/space-sums.js";
import { readState } from "../format/backend-state.js";
import { type Connection, rowKind } from "../format/schema.js";
import { reportGarbage } from "../threads/garbage.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import { concatenateSql, isPlaceholder, recordOrPlaceholderSql, rowIdOfPlaceholder } from "./large-records.js";
import { prepareProbe, rowIdOfRevision } from "./row-id-search.js";
import { valueBytesAt } from "./usage-scan.js";

const sliceRows = 1024;
const sliceBytesMax = 1024 * 1024;
/** Larger records are read one at a time, which bounds the concatenation of a slice. */
const joinedBytesMax = 2048;

type Statements = Readonly<
  { db: Connection; history: HistoryScan } & Record<"superseded" | "deletions" | "row", Statement>
>;
type LargeRow = Readonly<{ rowId: number; kind: number }>;

/** Sums the space of rows by key prefix, in slices between which the file may be written and rewritten. */
export class PrefixScan {
  readonly #query: PrefixQuery;
  readonly #sums: SpaceSums[];
  readonly #index: PrefixIndex<SpaceSums>;
  readonly #endRowId: number;
  #statements: Statements;
  #nextRowId = 0;
  /** The obsolete rows that have been found but not read yet. */
  readonly #large: LargeRow[] = [];

  constructor(db: Connection, query: PrefixQuery) {
    this.#query = query;
    this.#sums = query.prefixes.map(() => ({ dataBytes: 0, chargedBytes: 0 }));
    this.#index = new PrefixIndex(query.prefixes.map((prefix, at) => [prefix, this.#sums[at] as SpaceSums]));
    this.#statements = prepareScan(db);
    if ("lastRowId" in query) this.#endRowId = query.lastRowId + 1;
    else {
      const { lastRowId, revision: lastRevision } = readState(db);
      const probe = prepareProbe(db);
      const rowIdOf = (revision: number) => rowIdOfRevision({ lastRowId, lastRevision }, revision, probe);
      this.#endRowId = rowIdOf(query.to + 1);
      // The slices count row IDs, so they must skip the gap that earlier compactions have left before this row.
      this.#nextRowId = probe(rowIdOf(query.from))?.rowId ?? this.#endRowId;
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

  /** Applies the rule of `Compactor` to the next changes. */
  #countObsolete({ from, to }: Readonly<{ from: number; to: number }>): boolean {
    if (this.#large.length > 0) this.#countLarge();
    else if (this.#nextRowId < this.#endRowId) {
      const { superseded, deletions } = this.#statements;
      const [first, end] = [this.#nextRowId, Math.min(this.#nextRowId + sliceRows, this.#endRowId)];
      this.#countJoined(superseded.get(first, end, from) as Uint8Array | null, rowKind.put);
      this.#countJoined(deletions.get(first, end, to) as Uint8Array | null, rowKind.deletion);
      this.#nextRowId = end;
    }
    return this.#large.length > 0 || this.#nextRowId < this.#endRowId;
  }

  #countJoined(bytes: Uint8Array | null, kind: number): void {
    if (bytes === null) return;
    const { starts, ends } = this.#statements.history.decoder.split(bytes);
    for (let at = 0; at < starts.length; at++) {
      const [start, end] = [starts[at] as number, ends[at] as number];
      const keyless = bytes[start + 1] === 0 && bytes.subarray(start, end);
      if (keyless && isPlaceholder(keyless)) this.#large.push({ rowId: rowIdOfPlaceholder(keyless), kind });
      else this.#count({ kind, bytes, start, end });
    }
    reportGarbage(bytes.length);
  }

  #countLarge(): void {
    const { history, row } = this.#statements;
    let readBytes = 0;
    while (this.#large.length > 0 && readBytes < sliceBytesMax) {
      const { rowId, kind } = this.#large.pop() as LargeRow;
      const bytes = (row.get(rowId) as Uint8Array | undefined) ?? new Uint8Array(0);
      readBytes += bytes.length;
      this.#count({ kind, bytes, start: 0, end: history.decoder.verify(bytes) });
    }
    reportGarbage(readBytes);
  }

  #count(row: Pick<ScannedRow, "kind" | "bytes" | "start" | "end">): void {
    const record = parseRecord(row.bytes, row.start, row.end);
    const { keyStart, keyEnd } = record;
    // The empty key marks a revision without changes.
    if (keyStart === keyEnd) return;
    for (let node = this.#index.find(row.bytes, keyStart, keyEnd); node !== undefined; node = node.parent) {
      addRecord(node.value, row.kind !== rowKind.deletion, keyEnd - keyStart, valueBytesAt(row, record));
    }
  }
}

function prepareScan(db: Connection): Statements {
  const record = recordOrPlaceholderSql({ size: "NULL" }, "1", String(joinedBytesMax));
  const joined = (condition: string): Statement =>
    db.prepare(`SELECT ${concatenateSql(record)} FROM history h WHERE ${condition}`).pluck();
  const inSlice = "seq >= ? AND seq < ?";
  return {
    db,
    history: new HistoryScan(db),
    superseded: joined(`seq IN (SELECT previous FROM history WHERE ${inSlice} AND main > ?)`),
    deletions: joined(`${inSlice} AND kind = ${rowKind.deletion} AND main < ?`),
    row: db.prepare("SELECT record FROM history WHERE seq = ?").pluck(),
  };
}
