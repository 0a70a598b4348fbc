import type { CopyRequest } from "../../mvcc.js";
import { metaChecksumName, readState } from "../format/backend-state.js";
import { crossCheck, verifyLeaseIndex } from "../verify/cross-check.js";
import { backgroundCalls, blockingCalls, SharedFile } from "../file/file-calls.js";
import { checksumsOf, fileBytes } from "../file/files.js";
import { WritableFile } from "../file/writable-file.js";
import {
  closeOnError,
  type Connection,
  formatOf,
  limitParameter,
  openForCopy,
  openForReading,
} from "../format/schema.js";
import type { JobHost, Slices } from "../jobs.js";
import { verifyRows } from "../verify/verify.js";

const cacheBytes = 2 * 1024 * 1024;
/** A slice is synced while the next one is written, so that the copy never has more than two waiting for the disk. */
const sliceBytes = 4 * 1024 * 1024;
const sliceRowsMax = 8192;
const rowOverheadBytes = 32;

/**
 * Writes a compact, consistent copy of the database into another file, and verifies it. It yields after each slice, a
 * bounded part of the work. Writes may continue, but no history row may be removed or rewritten, because the history is
 * read in short transactions that do not block checkpoints.
 * @returns the file's checksums for `readChunks`.
 * @throws MvccError "mvcc/corrupt" if the original is corrupt; SQLite's error.
 */
export function* copyDatabase(request: CopyRequest, host: JobHost): Slices<readonly number[]> {
  const db = openCopy(request);
  const { descriptor } = closeOnError(db, () => new WritableFile(request.to));
  const file = new SharedFile({ ...blockingCalls, sync: backgroundCalls.sync }, Promise.resolve(descriptor));
  try {
    for (const _ of copyTables(db, request.from)) yield host.pause && file.startSync();
    yield file.whenSynced();
    const checksums = yield* checksumsOf(descriptor, fileBytes(request.to));
    yield* verifyRows(db, { decodes: false });
    db.transaction(() => crossCheck(db))();
    return checksums;
  } finally {
    db.close();
    void file.close();
  }
}

function openCopy({ from, to }: CopyRequest): Connection {
  const source = openForReading({ path: from, cacheBytes });
  const shape = { format: formatOf(source), pageBytes: source.pragma("page_size", { simple: true }) as number };
  source.close();
  return openForCopy({ path: to, cacheBytes, ...shape });
}

function* copyTables(db: Connection, from: string): Generator<void> {
  db.prepare("ATTACH ? AS source").run(from);
  // An attached database has a cache of its own, of 16 MB by default.
  db.pragma(`source.cache_size = -${cacheBytes / 1024}`);
  db.transaction(() => {
    verifyLeaseIndex(db, "source");
    db.exec(`DELETE FROM main.fences; DELETE FROM main.meta WHERE name = '${metaChecksumName}'`);
    // "fences" holds the key partitions (key ranges with their counts), and "versions" the index of old versions.
    for (const table of ["meta", "bucket", "fences", "latest", "versions"]) {
      // Without the condition SQLite would copy the index of leases, instead of building it from the verified rows.
      db.exec(`INSERT INTO main.${table} SELECT * FROM source.${table} WHERE true`);
    }
  })();
  yield;
  yield* copyHistory(db, readState(db).lastRowId);
  db.exec("DETACH source");
}

function* copyHistory(db: Connection, lastRowId: number): Generator<void> {
  const sizes = db
    .prepare(
      `SELECT seq, octet_length(record) FROM source.history WHERE seq > ? AND seq <= ? ORDER BY seq ${limitParameter}`,
    )
    .raw();
  const copy = db.prepare("INSERT OR FAIL INTO main.history SELECT * FROM source.history WHERE seq > ? AND seq <= ?");
  for (let after = 0; ;) {
    let [last, bytes] = [after, 0];
    for (const row of sizes.iterate(after, lastRowId, sliceRowsMax)) {
      const [rowId, length] = row as [number, number];
      last = Math.max(last, rowId);
      bytes += length + rowOverheadBytes;
      if (bytes >= sliceBytes) break;
    }
    if (last === after) return;
    copy.run(after, last);
    after = last;
    yield;
  }
}
