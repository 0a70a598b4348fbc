// The SQL for reads. `history` (alias `h`) has one row for each change, with the row ID "seq". `latest` (alias `l`)
// maps each live key to its row there. `versions` is the sparse index of old versions, with all deletions and every
// eighth version of a key.
import type { DataFormat } from "../../mvcc.js";
import { stateNames } from "../format/backend-state.js";
import { selectSparseIndex } from "./index-boundary-checks.js";
import { concatenateSql, recordOrPlaceholderSql, joinedRecordBytesMax } from "./large-records.js";
import { type Query, queryOf } from "../format/query.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf, limitParameter, unplannedParameter } from "../format/schema.js";
import { prepareProbe, type RowProbe } from "./row-id-search.js";

/** A statement over a span of keys, in one form with an end key and one without. Parameters: start, (end), the rest. */
export type SpanStatement = Readonly<{ bounded: Query; open: Query }>;

export type ReadStatements = Readonly<
  Record<"meta" | "lease" | "record" | "latestOne" | "row" | "leasedKeys" | "leaseVolume" | "sparseIndexEntry", Query> &
    Record<"history" | "historyAt" | "changes" | "bounds" | "unconverted", Query> &
    Record<
      "latest" | "changedSince" | "keys" | "count" | "volume" | "nextInSparseIndex" | "sparseIndexKeyAfter",
      SpanStatement
    > & {
      format: DataFormat;
      probeRevision: RowProbe;
    }
>;

/** The statements of `BackendReader`, for the format that the file has now. */
export function prepareReads(db: Connection): ReadStatements {
  const sparseIndexEntryMatches = "versions.main IS (SELECT h.main FROM history h WHERE h.seq = versions.seq)";
  const format = formatOf(db);
  const sql = rowSqlOf(format);
  const raw = (text: string): Query => queryOf(db.prepare(text).raw());
  const pluck = (text: string): Query => queryOf(db.prepare(text).pluck());
  const span = (text: string, prepare: (text: string) => Query): SpanStatement => ({
    bounded: prepare(text.replaceAll("SPAN", "key >= ? AND key < ?")),
    open: prepare(text.replaceAll("SPAN", "key >= ?")),
  });
  const linked = "latest l LEFT JOIN history h ON h.seq = l.seq";
  const [latestRecord, verifiedRecord] = [
    recordOrPlaceholderSql(sql, sql.isLatest),
    recordOrPlaceholderSql(sql, sql.matchesChecksum),
  ];
  // A key that is too large for the join has the size 0, and is read from its record.
  const keysOf = (rows: string): string =>
    `SELECT CAST(group_concat(CASE WHEN size > 0 THEN CAST(key AS TEXT) ELSE '' END, '') AS BLOB),
       group_concat(concat(size, ',', seq, ',', created, ',', mod, ',', version, ',', lease, ',', ${sql.latestChecksum})),
       count(*)
     FROM (SELECT *, CASE WHEN length(key) > ${joinedRecordBytesMax} THEN 0 ELSE length(key) END AS size
           FROM ${rows} ORDER BY key ${limitParameter}) l`;
  const historyOf = (rows: string): Query =>
    raw(
      `SELECT ${concatenateSql("r")}, group_concat(seq || ',' || main || ',' || sub || ',' || kind || ',' || coalesce(previous, 0), ';')
       FROM (SELECT seq, main, sub, kind, previous, ${verifiedRecord} AS r FROM history h WHERE ${rows})`,
    );
  // Finds the first sparse index entry from a key on that is after a revision or row ID, or for which `isPastEnd`
  // holds.
  const nextSparseIndexEntry = (isPastEnd: string): Query =>
    raw(`${selectSparseIndex} WHERE key >= ? AND (${isPastEnd} main > ? OR seq >= ?) ORDER BY key, main, seq LIMIT 1`);
  // Without the outer join, SQLite would silently skip an entry whose key is not in the table.
  const leased = `SELECT e.key, e.lease, l.seq, l.mod, l.created, l.version, ${sql.latestChecksum} AS checksum
    FROM latest e INDEXED BY leased LEFT JOIN latest l ON l.key = e.key`;
  const volume = "SELECT count(*), total(length(key)) FROM latest";
  const meta = (name: string): string => `(SELECT value FROM meta WHERE name = '${name}')`;
  return {
    format,
    meta: raw(
      `SELECT seq, mod, created, version, lease IS NOT NULL, ${sql.latestChecksum} FROM latest l WHERE key = ?`,
    ),
    lease: queryOf(db.prepare("SELECT lease FROM latest WHERE key = ?").pluck().safeIntegers()),
    record: pluck("SELECT record FROM history WHERE seq = ?"),
    latestOne: pluck(`SELECT iif(${sql.isLatest}, h.record, x'00') FROM ${linked} WHERE key = ${unplannedParameter}`),
    row: raw(`SELECT main, kind, coalesce(previous, 0), ${sql.matchesChecksum} FROM history h WHERE seq = ?`),
    latest: span(
      `SELECT ${concatenateSql("r")} FROM (SELECT ${latestRecord} AS r FROM ${linked} WHERE SPAN ORDER BY key ${limitParameter})`,
      pluck,
    ),
    changedSince: span(
      `SELECT ${concatenateSql("r")}, count(*) - count(r)
       FROM (SELECT CASE WHEN l.seq > ? OR NOT ${sql.hasIntactRowId}
               THEN ifnull((SELECT ${latestRecord} FROM history h WHERE h.seq = l.seq), x'00') END AS r
             FROM latest l WHERE SPAN ORDER BY key)`,
      raw,
    ),
    keys: span(keysOf("latest WHERE SPAN"), raw),
    leasedKeys: raw(keysOf(`(${leased}) WHERE lease = ${unplannedParameter} AND key >= ?`)),
    count: span("SELECT count(*) FROM latest WHERE SPAN", pluck),
    volume: span(`${volume} WHERE SPAN`, raw),
    leaseVolume: raw(`${volume} INDEXED BY leased WHERE lease = ?`),
    sparseIndexEntry: raw(
      `SELECT seq, ${sparseIndexEntryMatches} FROM versions WHERE key = ${unplannedParameter} AND main > ? ORDER BY main, seq LIMIT 1`,
    ),
    // The scan also returns the entry that ends it, so that this one can be verified.
    nextInSparseIndex: { bounded: nextSparseIndexEntry("+key >= ? OR"), open: nextSparseIndexEntry("") },
    sparseIndexKeyAfter: span("SELECT key FROM versions WHERE SPAN ORDER BY key LIMIT 1 OFFSET ? + 0", pluck),
    history: historyOf(`seq >= ? ORDER BY seq ${limitParameter}`),
    historyAt: historyOf(`seq IN (SELECT value FROM json_each(?)) ORDER BY seq ${limitParameter}`),
    changes: raw(
      `SELECT ${concatenateSql("r")}, group_concat(kind)
       FROM (SELECT kind, ${verifiedRecord} AS r FROM history h
             WHERE seq BETWEEN ? AND ? AND (previous IS NULL OR kind = 1) ORDER BY seq)`,
    ),
    bounds: raw(`SELECT ${meta(stateNames.lastRowId)}, ${meta(stateNames.compactedPlusOne)}`),
    unconverted: pluck(`SELECT ${meta(stateNames.unconvertedRowId)}`),
    probeRevision: prepareProbe(db),
  };
}
