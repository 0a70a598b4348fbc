import type { Statement } from "better-sqlite3";
import { ByteSlab, equalBytes } from "@quorate/common/internal";
import type { ScrubResult } from "../../mvcc.js";
import { keyOf } from "../../record/record.js";
import { areBytes, isConverted, readPartitions, readState, walkBuckets } from "../format/backend-state.js";
import { inconsistency, isProbableBug } from "./corruption.js";
import { crossCheck } from "./cross-check.js";
import { reportGarbage } from "../threads/garbage.js";
import { HistoryScan, type ScannedRow } from "../query/history-scan.js";
import { isCompressedAt } from "../format/record-decoder.js";
import { type Connection, checkSchema, limitParameter } from "../format/schema.js";
import { LatestScan } from "./latest-scan.js";

const historyRowsPerSlice = 4000;
const indexRowsPerSlice = 500;
const indexBytesPerSlice = 1024 * 1024;
/** The share of the work that the history takes, about. */
const historyShare = 0.8;
const noKey = Buffer.alloc(0);

/** Work in slices. Each yields the fraction that is done; no transaction is open in between. */
type Slices<Result> = Generator<number, Result>;

type VerifyOptions = Readonly<{
  decodes: boolean;
  skipsRecords?: boolean;
  /** With `decodes`, it is called with each row of the history and its original record, and may throw. */
  checkRecord?: (row: ScannedRow, record: Uint8Array) => void;
}>;

/**
 * Verifies every row of a database, which may be written meanwhile.
 * @param options `decodes`: compressed records are also decoded, as for a read. Otherwise only their stored bytes are verified.
 * @throws MvccError "mvcc/corrupt", or SQLite's error for a corrupt file.
 */
export function* verifyRows(db: Connection, options: VerifyOptions): Slices<ScrubResult> {
  db.transaction(() => checkSchema(db))();
  const result =
    options.skipsRecords === true ? { records: 0, uncheckedRecords: 0 } : yield* verifyHistory(db, options);
  yield* verifyLatest(db);
  yield* verifySparseIndex(db);
  db.transaction(() => {
    for (const _ of walkBuckets(db));
    readPartitions(db);
  })();
  return result;
}

/**
 * Verifies every row, SQLite's pages, and the tables against each other.
 * @throws as `verifyRows`. A record that does not decode is reported only if nothing else is wrong.
 */
export function* verifyAll(db: Connection, options: Omit<VerifyOptions, "decodes"> = {}): Slices<ScrubResult> {
  let result: ScrubResult;
  try {
    result = yield* verifyRows(db, { ...options, decodes: true });
  } catch (error) {
    if (!isProbableBug(error)) throw error;
    yield* verifyRows(db, { decodes: false });
    verifyStructure(db);
    throw error;
  }
  verifyStructure(db);
  return result;
}

/** Verifies SQLite's pages, and the tables against each other. It reads the whole file in one transaction. @throws as `verifyRows`. */
export function verifyStructure(db: Connection): void {
  db.transaction(() => {
    const found = String(db.pragma("integrity_check(1)", { simple: true }));
    if (found !== "ok") throw inconsistency(db.name, found.replace(/\s*\n\s*/g, ": "));
    crossCheck(db);
  })();
}

function* verifyHistory(db: Connection, { decodes, checkRecord }: VerifyOptions): Slices<ScrubResult> {
  const { scan, state } = db.transaction(() => ({ scan: new HistoryScan(db), state: readState(db) }))();
  const result = { records: 0, uncheckedRecords: 0 };
  const slab = new ByteSlab();
  const verifySlice = db.transaction((fromRowId: number): number | undefined => {
    let next: number | undefined;
    for (const row of scan.slice(fromRowId, state.lastRowId + 1, historyRowsPerSlice)) {
      const { rowId, bytes, start, end } = row;
      result.records++;
      if (end === bytes.length || bytes[end] === bytes[start]) result.uncheckedRecords++; // No trailer follows.
      const original = decodes && isCompressedAt(bytes, end) && scan.decoder.decompress(bytes, start, end, slab);
      checkRecord?.(row, original || bytes.subarray(start, end));
      if (original) reportGarbage(original.length);
      next = rowId + 1;
    }
    return next;
  });
  for (let next = verifySlice(0); next !== undefined; next = verifySlice(next)) {
    yield historyShare * Math.min(1, result.records / state.historyRows);
  }
  return result;
}

function* verifyLatest(db: Connection): Slices<void> {
  const scan = new LatestScan(db, { needsChecksums: db.transaction(() => isConverted(db))(), checksLinks: true });
  const verifySlice = db.transaction(() => scan.advance(indexRowsPerSlice, indexBytesPerSlice));
  while (verifySlice() > 0) yield historyShare;
}

type SparseIndexRow = [key: Uint8Array, main: number, seq: number, rowMain: number | null, record: Uint8Array | null];

/**
 * Verifies `versions`, the sparse index of old versions. An entry must refer to a history row of its key and revision,
 * unless a compaction may have removed that row.
 */
function* verifySparseIndex(db: Connection): Slices<void> {
  const rows = db.prepare(
    `SELECT v.key, v.main, v.seq, h.main, h.record FROM versions v LEFT JOIN history h ON h.seq = v.seq
     WHERE (v.key, v.main, v.seq) > (?, ?, ?) ORDER BY v.key, v.main, v.seq ${limitParameter}`,
  );
  let after: [Uint8Array, number, number] = [noKey, 0, 0];
  let compactedPlusOne = 0;
  yield* inSlices(db, rows, {
    position: () => {
      ({ compactedPlusOne } = readState(db));
      return after;
    },
    take: (row) => {
      const [key, main, rowId, rowMain, record] = row as SparseIndexRow;
      if (!areBytes(key)) throw inconsistency(db.name, "an entry in the index of old versions has no key");
      const order = Buffer.compare(key, after[0]) || main - after[1] || rowId - after[2];
      const isValid =
        record === null
          ? main < compactedPlusOne
          : rowMain === main && areBytes(record) && equalBytes(keyOf(record), key);
      if (!isValid || !(order > 0))
        throw inconsistency(db.name, "the index of old versions differs from the history", key);
      after = [key, main, rowId];
      return key.length + (record?.length ?? 0);
    },
  });
}

/** Walks the rows of a statement whose parameters are a position and a limit. `take` returns the bytes of its row. */
function* inSlices(
  db: Connection,
  statement: Statement,
  walk: Readonly<{ position(): readonly unknown[]; take(row: unknown): number }>,
): Slices<void> {
  const takeSlice = db.transaction((): boolean => {
    let bytes = 0;
    for (const row of statement.raw().iterate(...walk.position(), indexRowsPerSlice)) {
      bytes += walk.take(row);
      if (bytes >= indexBytesPerSlice) break;
    }
    reportGarbage(bytes);
    return bytes > 0;
  });
  while (takeSlice()) yield historyShare;
}
