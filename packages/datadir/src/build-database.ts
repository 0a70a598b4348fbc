import type { MemberId, Revision } from "@quorate/common";
import { DatabaseBuilder, type DataFormat, type EntryId, type StoredRecord } from "@quorate/mvcc";
import { copyIfReusable } from "@quorate/mvcc/internal";
import { confStateOf, confStateToJson } from "./conf-state-json.js";
import { compactionOf, type EtcdDatabase, metaNames, readMeta } from "./etcd-database.js";
import { DatadirError } from "./datadir-error.js";
import { checkDistinctNames } from "./distinct-names.js";
import type { Membership } from "./etcd-log/membership.js";
import { clusterVersionKey } from "./etcd-version.js";
import { memberFromEtcdJson, type MemberRecord, memberToJson } from "./member-json.js";
import { packed, RecordCursor } from "./packed-records.js";
import { sideTablesWhere } from "./side-tables.js";

/** The settings of the new database that do not come from the source. */
export type OwnDatabaseOptions = Readonly<{
  /** The last log entry that the database counts as applied. */
  applied: EntryId;
  /** Defaults to the source's membership. */
  membership?: Membership | undefined;
  /**
   * Raises the revision by this much and compacts at the new revision, so that no client can resume an old watch
   * without noticing the restore.
   */
  bumpRevision?: number | undefined;
  /** The size of SQLite's page cache, 32 MiB by default. */
  cacheBytes?: number | undefined;
  /**
   * The version of Quorate's database format, 2 by default. A member that joins a running cluster needs 1, until the
   * members agree on 2.
   */
  format?: DataFormat | undefined;
  /** Called periodically with the number of records copied. */
  onProgress?: ((changes: number) => void) | undefined;
  /** Called with each record of the new database. Its bytes are valid during the call. */
  onRecord?: ((stored: StoredRecord) => void) | undefined;
}>;

type BuiltDatabase = { members: readonly MemberRecord[]; revision: Revision; compactedRevision: Revision | undefined };

const progressEvery = 1000;
/** Revisions are exact below 2^53. The gap lasts for 89 years at 100,000 writes a second. */
const bumpedRevisionMax = 2 ** 53 - 2 ** 48;

/** Buckets whose rows are identical in etcd's and Quorate's formats. */
const copiedBuckets = sideTablesWhere(({ conversion }) => conversion === "copied");

/**
 * Builds a Quorate database from one in etcd's layout, record by record, in bounded memory. Revisions, leases, users,
 * alarms and compactions are preserved.
 * @param from the source's path, for error messages.
 * @param to must not exist.
 * @returns the members and the revision.
 * @throws DatadirError "datadir/corrupt", "datadir/untranslatable" or "datadir/bump-too-large"; MvccError; the system's
 * error. The file is incomplete then.
 */
export function buildOwnDatabase(
  source: EtcdDatabase,
  { from, to }: { from: string; to: string },
  options: OwnDatabaseOptions,
): BuiltDatabase {
  checkDistinctNames(source, from);
  return completeDatabase(source, from, new DatabaseBuilder(to, options), options);
}

/**
 * Like `buildOwnDatabase`, but keeps the rows of Quorate's `file` as they are, which is faster. The
 * side tables are converted in the same way.
 * @param source the view of `file`, to which nobody may write.
 * @returns undefined, and leaves nothing at `to`, if the file has to be rebuilt.
 */
export function copyOwnDatabase(
  source: EtcdDatabase,
  { file, from, to }: { file: string; from: string; to: string },
  options: OwnDatabaseOptions,
): BuiltDatabase | undefined {
  checkDistinctNames(source, from);
  if (!copyIfReusable(file, to, options.onRecord)) return undefined;
  const withoutRecords = {
    names: source.names,
    entries: (name: string) => (name === "key" ? [] : source.entries(name)),
  };
  return completeDatabase(withoutRecords, from, new DatabaseBuilder(to, { ...options, keepsRecords: true }), options);
}

function completeDatabase(
  source: EtcdDatabase,
  from: string,
  builder: DatabaseBuilder,
  options: OwnDatabaseOptions,
): BuiltDatabase {
  try {
    const meta = readMeta(source);
    copyRecords(source, from, builder, options.onProgress);
    let compacted = compactionOf(meta);
    /** The revision of the new database. */
    let last = Math.max(builder.revision, compacted ?? 1);
    if (options.bumpRevision !== undefined) {
      const bumpMax = Math.max(0, bumpedRevisionMax - last);
      if (options.bumpRevision > bumpMax) {
        throw new DatadirError({ code: "datadir/bump-too-large", path: from, revision: last, bumpMax });
      }
      last += options.bumpRevision;
      compacted = last;
      // A record without content stores the new revision without changing a key.
      builder.add({ main: last, sub: 0, isDeletion: false, record: new Uint8Array(0) });
    }
    const membership = options.membership ?? membershipOf(source, from);
    copyBuckets(source, builder, membership);
    const revision = last as Revision;
    const compactedRevision = compacted as Revision | undefined;
    const finishedCompaction = meta.finishedCompaction as Revision | undefined;
    builder.finish({ applied: options.applied, revision, compactedRevision, finishedCompaction });
    return { members: membership.members, revision, compactedRevision };
  } catch (error) {
    builder.abort();
    throw error;
  }
}

function copyRecords(
  source: EtcdDatabase,
  path: string,
  builder: DatabaseBuilder,
  onProgress: OwnDatabaseOptions["onProgress"],
): void {
  let count = 0;
  for (const batch of packed(source.entries("key"))) {
    for (const cursor = new RecordCursor(batch); cursor.next();) {
      if (!cursor.isRecord) {
        const key = Buffer.from(batch.bytes.subarray(cursor.start, cursor.valueStart));
        const reason = `bucket key has an entry that is no record: ${key.toString("hex").slice(0, 80)}`;
        throw new DatadirError({ code: "datadir/corrupt", path, reason });
      }
      const { main, sub, isDeletion } = cursor.id;
      builder.add({ main, sub, isDeletion, record: cursor.record() });
      if (++count % progressEvery === 0) onProgress?.(count);
    }
  }
}

function copyBuckets(
  source: EtcdDatabase,
  builder: DatabaseBuilder,
  { members, removed, clusterVersion }: Membership,
): void {
  for (const bucket of copiedBuckets) {
    for (const [key, value] of source.entries(bucket))
      builder.setBucket(bucket, Buffer.from(key).toString("latin1"), value);
  }
  if (clusterVersion !== undefined) builder.setBucket("cluster", clusterVersionKey, Buffer.from(clusterVersion));
  for (const member of members) {
    builder.setBucket("members", member.id.toString(16), Buffer.from(memberToJson(member)));
  }
  for (const id of removed) builder.setBucket("members_removed", id.toString(16), Buffer.from("removed"));
  builder.setBucket("meta", metaNames.confState, Buffer.from(confStateToJson(confStateOf(members))));
}

/** The members that a database names. @throws DatadirError "datadir/corrupt". */
export function membershipOf(source: EtcdDatabase, path: string): Membership {
  const members = [...source.entries("members")].map(([key, value]) => {
    const id = Buffer.from(key).toString();
    try {
      return memberFromEtcdJson(BigInt(`0x${id}`) as MemberId, Buffer.from(value).toString());
    } catch (error) {
      const reason = `member ${id} cannot be read`;
      throw new DatadirError({ code: "datadir/corrupt", path, reason }, { cause: error });
    }
  });
  const removed = [...source.entries("members_removed")].map(([key]) => BigInt(`0x${Buffer.from(key)}`) as MemberId);
  return { members, removed };
}
