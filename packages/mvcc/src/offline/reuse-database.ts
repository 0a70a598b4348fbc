import { isConverted, readState } from "../backend/format/backend-state.js";
import { type Connection, schemaOf, withCheckedDatabase } from "../backend/format/schema.js";
import { unusedPagesTableSql } from "../backend/format/unused-pages.js";
import { SizeMeasurement } from "../backend/rewrite/size-measurement.js";
import { verifyAll } from "../backend/verify/verify.js";
import { MvccError } from "../mvcc-error.js";

/** A file may be larger than a rebuilt one by this fraction of its size. Unused space counts toward the quota. */
const unusedShareMax = 1 / 16;
const incrementalVacuum = 2;

/**
 * Whether a file is as good as one that `DatabaseBuilder` would build from its records: it has the current format and
 * nothing but the store's tables, is compact, and passes `checkDatabase`. The file must not be open elsewhere.
 */
export function isReusable(path: string): boolean {
  try {
    return withCheckedDatabase(path, (db) => {
      if (!hasOwnSchemaOnly(db) || !isConverted(db) || !isCompact(db)) return false;
      for (const _ of verifyAll(db));
      return true;
    });
  } catch (error) {
    // A rebuild replaces a corrupt index, and reports what it cannot replace.
    if (error instanceof MvccError) return false;
    throw error;
  }
}

/** A trigger or an index of somebody else would take part in the member's writes. */
function hasOwnSchemaOnly(db: Connection): boolean {
  const own = [...Object.values(schemaOf(2)), unusedPagesTableSql];
  const found = db.prepare("SELECT sql FROM sqlite_schema").pluck().all();
  return (
    found.every((sql) => own.includes(String(sql).replace(/\s+/g, " "))) &&
    db.pragma("auto_vacuum", { simple: true }) === incrementalVacuum
  );
}

function isCompact(db: Connection): boolean {
  const number = (pragma: string): number => db.pragma(pragma, { simple: true }) as number;
  const { lastRowId, historyRows } = readState(db);
  const size = {
    pageBytes: number("page_size"),
    pages: number("page_count"),
    freePages: number("freelist_count"),
    lastRowId,
    historyRows,
  };
  // Only a compaction leaves gaps in the pages of the history.
  let unusedPages = historyRows === lastRowId ? 0 : undefined;
  const measurement = new SizeMeasurement(db, size);
  while (unusedPages === undefined) unusedPages = measurement.advance(size);
  return size.freePages + unusedPages <= unusedShareMax * size.pages;
}
