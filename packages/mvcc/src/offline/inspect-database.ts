import type { LogIndex, Revision, Term } from "@quorate/common";
import { readBuckets, readState } from "../backend/format/backend-state.js";
import { replaceFile } from "../backend/file/files.js";
import { type Connection, withCheckedDatabase } from "../backend/format/schema.js";
import { verifyAll } from "../backend/verify/verify.js";
import { Buckets } from "../write-buffer/buckets.js";
import type { EntryId } from "../mvcc.js";

/** The metadata of a database file, which can be read without reading its keys. */
export type DatabaseFacts = Readonly<{
  applied: EntryId;
  revision: Revision;
  /** Undefined: never compacted. */
  compactedRevision: Revision | undefined;
  /** A side table, such as etcd's bucket of leases or members, by latin1 key. */
  bucket(name: string): ReadonlyMap<string, Uint8Array>;
}>;

/**
 * Reads the metadata of a complete database file that is not open elsewhere, such as a backup. It checks that the file
 * is a Quorate database, has a supported format, and is as long as its header says. The file is not changed.
 * @throws MvccError "mvcc/cannot-open", "mvcc/foreign-file", "mvcc/newer-format", "mvcc/corrupt", each with the path.
 */
export function inspectDatabase(path: string): DatabaseFacts {
  return withCheckedDatabase(path, databaseMetadataOf);
}

/**
 * Verifies a whole database file, including SQLite's log. It reads all of it, and the file must not be open elsewhere.
 * @param options `skipsRecords`: verifies everything but the checksums of the records, which every read verifies.
 * @throws MvccError as `inspectDatabase`. "mvcc/corrupt" describes the first problem found.
 */
export function checkDatabase(path: string, options: { skipsRecords?: boolean } = {}): void {
  withCheckedDatabase(path, (db) => {
    for (const _ of verifyAll(db, options));
  });
}

/** Reads the metadata of an open database. */
export function databaseMetadataOf(db: Connection): DatabaseFacts {
  const state = readState(db);
  const buckets = new Buckets(readBuckets(db));
  return {
    applied: { index: state.appliedIndex as LogIndex, term: state.appliedTerm as Term },
    revision: state.revision as Revision,
    compactedRevision: state.compactedPlusOne === 0 ? undefined : ((state.compactedPlusOne - 1) as Revision),
    bucket: (name) => buckets.get(name),
  };
}

/**
 * Replaces the closed database at `path` with the complete, synced file `by`. The old file's SQLite log and index are
 * removed first, because SQLite would apply them to the new file. A crash in between leaves the old file without its
 * last changes, so call this only if it can be repeated.
 */
export function replaceDatabase(replacement: { path: string; by: string }): void {
  replaceFile(replacement);
}
