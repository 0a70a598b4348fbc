import { createPrivateFile, removeFile } from "../backend/file/files.js";
import { isConverted } from "../backend/format/backend-state.js";
import { type Connection, rowKind, schemaOf, withCheckedDatabase } from "../backend/format/schema.js";
import { unusedPagesTableSql } from "../backend/format/unused-pages.js";
import { verifyAll } from "../backend/verify/verify.js";
import { MvccError } from "../mvcc-error.js";
import { isBlank } from "../record/record.js";
import { checkRecord, type RecordPosition } from "./check-record.js";
import type { StoredRecord } from "./stored-record.js";

const incrementalVacuum = 2;
const noRecord = new Uint8Array(0);

/**
 * Copies a database, if the copy is as good as one that `DatabaseBuilder` would build from its records: it has the
 * current format and nothing but the store's tables, and passes `checkDatabase` and the builder's checks. Rows are
 * copied, not pages, because the unused space of a file holds compacted values and deleted users.
 * @param to must not exist.
 * @param onRecord is called with each record that has passed the checks.
 * @returns false, and leaves nothing at `to`, if the database has to be rebuilt.
 */
export function copyIfReusable(from: string, to: string, onRecord?: (stored: StoredRecord) => void): boolean {
  try {
    const isCopied = withCheckedDatabase(from, (db) => {
      if (!hasOwnSchemaOnly(db) || !isConverted(db)) return false;
      createPrivateFile(to);
      // The builder syncs the file when it is complete.
      db.pragma("synchronous = 0");
      db.prepare("VACUUM INTO ?").run(to);
      return true;
    });
    if (isCopied) withCheckedDatabase(to, (db) => verify(db, onRecord));
    return isCopied;
  } catch (error) {
    if (!(error instanceof MvccError)) throw error;
    // A rebuild replaces a corrupt index, and reports what it cannot replace.
    for (const suffix of ["", "-journal"]) removeFile(to + suffix);
    return false;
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

function verify(db: Connection, onRecord?: (stored: StoredRecord) => void): void {
  let last: RecordPosition | undefined;
  const slices = verifyAll(db, {
    checkRecord: ({ main, sub, kind }, record) => {
      const stored = { main, sub, isDeletion: kind === rowKind.deletion, record: isBlank(record) ? noRecord : record };
      checkRecord(stored, last);
      onRecord?.(stored);
      last = stored;
    },
  });
  for (const _ of slices);
}
