import type { MemberId, Revision } from "@quorate/common";
import { DatabaseBuilder, type DataFormat, type EntryId } from "@quorate/mvcc";
import { confStateOf, confStateToJson } from "./conf-state-json.js";
import { compactionOf, type EtcdDatabase, metaNames, parseRecordKey, readMeta } from "./etcd-database.js";
import { DatadirError } from "./datadir-error.js";
import { checkDistinctNames } from "./distinct-names.js";
import type { Membership } from "./etcd-log/membership.js";
import { clusterVersionKey } from "./etcd-version.js";
import { memberFromEtcdJson, type MemberRecord, memberToJson } from "./member-json.js";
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
}>;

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
): { members: readonly MemberRecord[]; revision: Revision; compactedRevision: Revision | undefined } {
  checkDistinctNames(source, from);
  const builder = new DatabaseBuilder(to, options);
  try {
    const meta = readMeta(source);
    /** The revision of the new database. */
    let last = copyRecords(source, from, builder, options.onProgress);
    let compacted = compactionOf(meta);
    last = Math.max(last, compacted ?? 1);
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

/** @returns the revision of the last record; 1 when there is none. */
function copyRecords(
  source: EtcdDatabase,
  path: string,
  builder: DatabaseBuilder,
  onProgress: OwnDatabaseOptions["onProgress"],
): number {
  let last = 1;
  let count = 0;
  for (const [key, record] of source.entries("key")) {
    const recordId = parseRecordKey(key);
    if (recordId === undefined) {
      const reason = `bucket key has an entry that is no record: ${Buffer.from(key).toString("hex").slice(0, 80)}`;
      throw new DatadirError({ code: "datadir/corrupt", path, reason });
    }
    builder.add({ ...recordId, record });
    last = recordId.main;
    if (++count % progressEvery === 0) onProgress?.(count);
  }
  return last;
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
