import type { Clock, ClusterId, Logger, LogIndex, MemberId, Revision, Term } from "@quorate/common";
import type { StoredRecord } from "@quorate/mvcc";
import { hasForeignLog } from "@quorate/mvcc/internal";
import { buildOwnDatabase, copyOwnDatabase } from "./build-database.js";
import { confStateOf } from "./conf-state-json.js";
import { fileStampOf, writeOrigin } from "./data-origin.js";
import { checkDigest, type DatabaseFile, endsWithDigest, openDatabaseFile } from "./database-file.js";
import { checkStorageVersion, compactionOf, readMeta } from "./etcd-database.js";
import { FingerprintHash } from "./fingerprint.js";
import { makeMember } from "./make-member.js";
import { type MemberPaths, writeLog } from "./member-directory.js";
import type { MemberRecord } from "./member-json.js";
import { QuorateDatabase } from "./quorate-database.js";
import { checkStructure, mismatchedWalAdvice, lacksSqliteWal, lockSource, readablePath } from "./snapshot-source.js";

/** How a snapshot becomes a member. */
export type RestoreOptions = Readonly<{
  snapshot: string;
  dataDir: string;
  /** The log's own directory; undefined: beside the database. */
  walDir: string | undefined;
  member: MemberId;
  cluster: ClusterId;
  /** All members of the new cluster. Each restores the same snapshot with the same list. */
  members: readonly MemberRecord[];
  /** Checks the file's structure instead of its digest, for a file that was copied from a data directory. */
  skipsDigest: boolean;
  /** Raises the revision by this much, and compacts at the new revision. */
  bumpRevision: number | undefined;
  /** Called periodically with the number of records copied. */
  onProgress?: ((changes: number) => void) | undefined;
}>;

type Ports = { clock: Clock; logger: Logger };
type Restored = { revision: Revision; compactedRevision: Revision | undefined };

const firstTerm = 1 as Term;

/**
 * Creates a member of a new cluster from an etcd or Quorate snapshot. Keys, revisions, leases, users and alarms are
 * kept, and the membership is replaced.
 * @returns the revision that the new member begins with, and its compaction.
 * @throws DatadirError, MvccError, WalError; there is no member then.
 */
export async function restoreSnapshot(options: RestoreOptions, ports: Ports): Promise<Restored> {
  const { snapshot } = options;
  let unlock: (() => void) | undefined;
  return makeMember(options, ports, async (paths) => {
    if (!options.skipsDigest) checkDigest(snapshot);
    unlock = lockSource(snapshot);
    const mayBeStale = lacksSqliteWal(snapshot);
    // A foreign log is a SQLite `-wal` file that belongs to another state of the database.
    if (hasForeignLog(snapshot)) {
      const fields = { path: `${snapshot}-wal`, advice: mismatchedWalAdvice };
      ports.logger.warn("ignored a SQLite log that belongs to another state of the database", fields);
    }
    const readable = readablePath(snapshot, () => paths.scratch);
    if (options.skipsDigest) checkStructure(snapshot, readable);
    const source = openDatabaseFile(readable);
    // A file without a digest comes from a data directory, where a member may still be writing to it.
    const file = endsWithDigest(readable) ? readable : undefined;
    try {
      const restored = await writeMember({ source, file }, paths, options, ports);
      if (mayBeStale) {
        ports.logger.warn(
          "restored a database without its -wal file; it may lack the last writes of a member that did not stop cleanly",
          {
            path: snapshot,
            revision: restored.revision - (options.bumpRevision ?? 0),
            advice: `if member/snap/db-wal still exists, copy it to ${snapshot}-wal and restore again`,
          },
        );
      }
      return restored;
    } finally {
      source.close();
    }
  }).finally(() => unlock?.());
}

/**
 * As `restoreSnapshot`, from a database that is built first. `snapshot` only names it in messages.
 * @param work `build` gets a directory that is removed with the rest of an unfinished restore, and
 * returns the database's path. `bumpRevision` is asked after that, and overrides the option. `confirm`
 * runs last and may still abandon the restore by throwing.
 */
export function restoreBuiltDatabase(
  options: Omit<RestoreOptions, "skipsDigest">,
  work: Readonly<{
    build(scratch: string): Promise<string>;
    bumpRevision?(): number | undefined;
    confirm(): Promise<void>;
  }>,
  ports: Ports,
): Promise<Restored> {
  return makeMember(options, ports, async (paths) => {
    const file = await work.build(paths.scratch);
    const source = openDatabaseFile(file);
    const bumpRevision = work.bumpRevision?.() ?? options.bumpRevision;
    const restored = await writeMember({ source, file }, paths, { ...options, bumpRevision }, ports).finally(() =>
      source.close(),
    );
    await work.confirm();
    return restored;
  });
}

/** `file` is the path of `source`, if nobody writes to it. */
async function writeMember(
  { source, file }: Readonly<{ source: DatabaseFile; file: string | undefined }>,
  { database, log }: MemberPaths,
  options: Omit<RestoreOptions, "skipsDigest">,
  ports: Ports,
): Promise<Restored> {
  const { snapshot, members, member, cluster, bumpRevision, onProgress } = options;
  checkStorageVersion(readMeta(source), snapshot);
  // A bootstrap writes one log entry for each initial member. They count as applied here, so that all members of the
  // new cluster start from the same index.
  const applied = { index: members.length as LogIndex, term: firstTerm };
  const paths = { from: snapshot, to: database };
  const compacted = compactionAfter(source, bumpRevision);
  let hash = new FingerprintHash(compacted);
  const onRecord = (stored: StoredRecord): void => hash.addRecord(stored);
  const settings = { applied, membership: { members, removed: [] }, bumpRevision, onProgress, onRecord };
  const mayCopy = source.kind === "quorate" && file !== undefined;
  let restored = mayCopy ? copyOwnDatabase(source, { ...paths, file }, settings) : undefined;
  if (restored === undefined) {
    hash = new FingerprintHash(compacted); // A copy that has failed may have added some records.
    restored = buildOwnDatabase(source, paths, settings);
  }
  recordOrigin(database, hash, applied.index);
  const snapshotRecord = { ...applied, confState: confStateOf(members) };
  const hardState = { term: firstTerm, vote: undefined, commit: applied.index };
  await writeLog(log, { member, cluster, snapshotRecord, entries: [], hardState }, ports);
  return { revision: restored.revision, compactedRevision: restored.compactedRevision };
}

/** The compacted revision of the restored database, which its fingerprint needs before the first record. */
function compactionAfter(source: DatabaseFile, bumpRevision: number | undefined): number | undefined {
  const compacted = compactionOf(readMeta(source));
  if (bumpRevision === undefined) return compacted;
  // The builder refuses a bump that is too large.
  return Math.min(Math.max(source.lastRevision(), compacted ?? 1) + bumpRevision, Number.MAX_SAFE_INTEGER);
}

/** Writes the record for which the first start would otherwise read the whole database. */
function recordOrigin(path: string, hash: FingerprintHash, restoredIndex: number): void {
  using database = new QuorateDatabase(path);
  const snapshot = hash.finish(database);
  if (snapshot !== undefined) writeOrigin(path, { snapshot, restoredIndex, fileStamp: fileStampOf(path) });
}
