// Checks the tables against each other. Checksums cannot detect a lost write, because the page then has its earlier
// content with valid checksums.
import { type Connection, isBlankSql, rowKind } from "../format/schema.js";
import { readPartitions, readState } from "../format/backend-state.js";
import { bytesFromLatin1 } from "../../record/key-range.js";
import { inconsistency } from "./corruption.js";
import { prepareProbe, rowIdOfRevision } from "../query/row-id-search.js";

/** Keeps sums of row numbers within 64 bits. */
const prime = 0x7fff_ffff;

/** Call it in a transaction. It reads no values. @throws MvccError "mvcc/corrupt", or SQLite's error. */
export function crossCheck(db: Connection, { rowsPerStatement } = { rowsPerStatement: 16_384 }): void {
  verifyPartitions(db);
  verifyLeaseIndex(db, "main");
  verifyAgainstHistory(db, rowsPerStatement);
}

/**
 * The index `leased` has no checksums. A revocation that misses a key in it leaves wrong data with valid checksums,
 * so a copy checks the index of its source, although it builds its own. Call it in a transaction.
 */
export function verifyLeaseIndex(db: Connection, schema: "main" | "source"): void {
  const index = `${schema}.latest INDEXED BY leased`;
  const entries = db.prepare(`SELECT count(*) FROM ${index} WHERE lease IS NOT NULL`).pluck().get();
  // The index cannot answer this condition, so the keys come from the table.
  const [keys, found] = db
    .prepare(
      `SELECT count(*), total(EXISTS (SELECT 1 FROM ${index} WHERE lease = l.lease AND key = l.key))
       FROM ${schema}.latest l WHERE typeof(l.lease) <> 'null'`,
    )
    .raw()
    .get() as [number, number];
  if (entries !== keys || found !== keys) throw inconsistency(db.name, "the index of leases differs from the keys");
}

/** Checks the stored key count of each partition, which is a range of consecutive keys. */
function verifyPartitions(db: Connection): void {
  const partitions = readPartitions(db);
  const between = db.prepare("SELECT count(*) FROM latest WHERE key >= ? AND key < ?").pluck();
  const from = db.prepare("SELECT count(*) FROM latest WHERE key >= ?").pluck();
  if (partitions[0]?.key !== "") throw inconsistency(db.name, "the counts of keys are incomplete");
  for (const [at, { key, count }] of partitions.entries()) {
    const [start, next] = [bytesFromLatin1(key), partitions[at + 1]];
    const keys = next === undefined ? from.get(start) : between.get(start, bytesFromLatin1(next.key));
    if (keys !== count) throw inconsistency(db.name, `there are ${keys} keys in a range, and ${count} are counted`);
  }
}

/**
 * After the compaction revision the history has every row. Each put there is either superseded by exactly
 * one row, or it is the one that `latest` names. That is compared by the number and the sum of these rows.
 */
function verifyAgainstHistory(db: Connection, rowsPerStatement: number): void {
  const { historyRows, compactedPlusOne, lastRowId, revision } = readState(db);
  const probe = prepareProbe(db);
  const first =
    probe(rowIdOfRevision({ lastRowId, lastRevision: revision }, compactedPlusOne, probe))?.rowId ?? lastRowId + 1;
  const number = (sql: string): number => db.prepare(sql).pluck().get() as number;
  const { rows, kept, sparseIndexEntries, live, liveSum } = tallyHistory(db, first, rowsPerStatement);
  if (rows !== historyRows) throw inconsistency(db.name, `there are ${rows} changes, and ${historyRows} are counted`);
  if (kept !== lastRowId + 1 - first) throw inconsistency(db.name, "the history has lost or gained changes");
  if (sparseIndexEntries !== number(`SELECT count(*) FROM versions WHERE main >= ${compactedPlusOne}`)) {
    throw inconsistency(db.name, "the index of old versions has lost or gained entries");
  }
  const [keys, keySum] = db
    .prepare(`SELECT count(*), ifnull(sum(seq % ${prime}), 0) % ${prime} FROM latest WHERE seq >= ${first}`)
    .raw()
    .get() as [number, number];
  if (keys !== live || keySum !== liveSum) throw inconsistency(db.name, "the index of keys differs from the history");
}

/**
 * Counts all history rows. Of those from row ID `first` on, `kept` is the number, `live` counts the puts that no row
 * supersedes, and `liveSum` adds up the row IDs of those puts. It uses many short statements, because a thread can be
 * stopped only between two.
 */
function tallyHistory(db: Connection, first: number, rowsPerStatement: number) {
  const isPut = `kind <> ${rowKind.deletion} AND NOT ${isBlankSql}`;
  const next = db.prepare("SELECT min(seq) FROM history WHERE seq >= ?").pluck();
  const older = db.prepare("SELECT count(*) FROM history WHERE seq >= ? AND seq < ?").pluck();
  const newer = db
    .prepare(
      `SELECT count(*), total(kind <> ${rowKind.put}), total((${isPut}) - (ifnull(previous, 0) >= ${first})),
         ifnull(sum(iif(${isPut}, seq % ${prime}, 0) - iif(previous >= ${first}, previous % ${prime}, 0)), 0) % ${prime}
       FROM history WHERE seq >= ? AND seq < ?`,
    )
    .raw();
  const tally = { rows: 0, kept: 0, sparseIndexEntries: 0, live: 0, liveSum: 0 };
  for (let to = Number.NEGATIVE_INFINITY; ;) {
    const from = next.get(to) as number | null;
    if (from === null) return tally;
    if (from < to || !Number.isSafeInteger(from))
      throw inconsistency(db.name, "the rows of the history are out of order");
    to = from + rowsPerStatement;
    const [kept, sparseIndexEntries, live, liveSum] = newer.get(Math.max(from, first), to) as [
      number,
      number,
      number,
      number,
    ];
    tally.rows += kept + (older.get(from, Math.min(to, first)) as number);
    tally.kept += kept;
    tally.sparseIndexEntries += sparseIndexEntries;
    tally.live += live;
    tally.liveSum = (tally.liveSum + liveSum + prime) % prime;
  }
}
