import type { CopyRequest } from "../mvcc.js";
import { metaChecksumName, readState } from "./body-state.js";
import { FileSyncer } from "./files.js";
import { type Connection, formatOf, givenLimit, openForCopy, openForReading } from "./schema.js";
import { ThreadPace } from "./thread-pace.js";
import { verifyCounts, verifyRows } from "./verify.js";

const cacheBytes = 2 * 1024 * 1024;
/** A slice is synced before the next one, so that the copy never has more than this waiting for the disk. */
const sliceBytes = 4 * 1024 * 1024;
const sliceRowsMax = 8192;
const rowOverheadBytes = 32;

/**
 * Writes one consistent state of the database into another file, compact, and verifies it. Writers go on
 * meanwhile, but no row of the history may be removed or rewritten: it is read in short transactions,
 * which do not hold checkpoints back.
 * @returns in a thread of its own, the checksums of the file for `PieceFile`.
 * @throws MvccError "mvcc/corrupt" about the original; SQLite's error.
 */
export function copyDatabase(
  { from, to, pacing }: CopyRequest,
  { isInThread } = { isInThread: false },
): readonly number[] {
  const source = openForReading({ path: from, cacheBytes });
  const shape = { format: formatOf(source), pageBytes: source.pragma("page_size", { simple: true }) as number };
  source.close();
  const pace = new ThreadPace(pacing);
  const db = openForCopy({ path: to, cacheBytes, ...shape });
  const syncer = isInThread ? new FileSyncer(to) : undefined;
  try {
    db.prepare("ATTACH ? AS source").run(from);
    db.transaction(() => {
      db.exec(`DELETE FROM main.fences; DELETE FROM main.meta WHERE name = '${metaChecksumName}'`);
      for (const table of ["meta", "bucket", "fences", "latest", "versions"]) {
        // Without the condition SQLite would copy the index of leases, instead of building it from the verified rows.
        db.exec(`INSERT INTO main.${table} SELECT * FROM source.${table} WHERE true`);
      }
    })();
    for (const _ of copyHistory(db, readState(db).lastSeq)) {
      syncer?.sync();
      pace.rest();
    }
    db.exec("DETACH source");
    // These come first, so that they cover no bytes that have changed since the verification.
    const checksums: number[] = [];
    for (const checksum of syncer?.checksums() ?? []) {
      checksums.push(checksum);
      pace.rest();
    }
    for (const _ of verifyRows(db)) pace.rest();
    db.transaction(() => verifyCounts(db))();
    return checksums;
  } finally {
    db.close();
    syncer?.close();
  }
}

function* copyHistory(db: Connection, lastSeq: number): Generator<void> {
  const sizes = db
    .prepare(
      `SELECT seq, octet_length(record) FROM source.history WHERE seq > ? AND seq <= ? ORDER BY seq ${givenLimit}`,
    )
    .raw();
  const copy = db.prepare("INSERT OR FAIL INTO main.history SELECT * FROM source.history WHERE seq > ? AND seq <= ?");
  for (let after = 0; ; ) {
    let [last, bytes] = [after, 0];
    for (const row of sizes.iterate(after, lastSeq, sliceRowsMax)) {
      const [seq, length] = row as [number, number];
      last = Math.max(last, seq);
      bytes += length + rowOverheadBytes;
      if (bytes >= sliceBytes) break;
    }
    if (last === after) return;
    copy.run(after, last);
    after = last;
    yield;
  }
}
