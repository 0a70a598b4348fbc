// Exports for the other packages of this repository. They can change in any release.
export { BoltFileDatabase } from "./bolt-file-database.js";
export { bootstrapMember, clearUnusedMember } from "./bootstrap-member.js";
export { membershipOf } from "./build-database.js";
export { confStateFromJson, confStateOf, confStateToJson } from "./conf-state-json.js";
export { checkConversion } from "./conversion/convert-in-place.js";
export { checkFreeSpaceAsync } from "./conversion/free-space.js";
export { copyKeyHistory } from "./copy-key-history.js";
export { decodeOrigin, encodeOrigin, fileStampOf, writeOrigin } from "./data-origin.js";
export { checkDigest } from "./database-file.js";
export { usageMessageOf } from "./database-usage.js";
export { readMeta } from "./etcd-database.js";
export { whyUnsafeProposal } from "./etcd-log/fatal-entry.js";
export { translateV2Request, readV2Request } from "./etcd-log/v2-request.js";
export { readEtcdLog } from "./etcd-log/read-etcd-log.js";
export { V2Keyspace } from "./etcd-log/v2-keyspace.js";
export { writeEtcdLog } from "./etcd-log/write-etcd-log.js";
export { viewForEtcd } from "./etcd-view.js";
// `Resolve` is a function that looks up the addresses of a host.
export { type Resolve, describeUrlDifference } from "./bootstrap/compare-urls.js";
export {
  singleMemberCluster,
  describeCluster,
  describeMismatch,
  findMissingLocalError,
  parseInitialCluster,
  findDuplicateUrlError,
} from "./bootstrap/initial-cluster.js";
export { isBindable, isSecure, joinUrls, type MemberUrl, parseUrls, socketPath } from "./bootstrap/member-url.js";
export { decodeSnapshotRecord } from "./snapshot-record.js";
export { memberPaths, writeLog } from "./member-directory.js";
export { databaseFilesOf, directoriesOf, latestCorruptPath } from "./member-files/layout.js";
export { memberFilesOf } from "./member-files/member-files.js";
export { memberFromJson } from "./member-json.js";
export { isOpenInSqlite, lockFile, tryLockDatabase } from "./member-locks.js";
export { type MemberLog, readMemberLog } from "./member-log.js";
export { checkTarget, unfinishedRestoreIn } from "./member-target.js";
export { encodeMigration, migrationOf } from "./migration-record.js";
export { QuorateDatabase } from "./quorate-database.js";
export { restoreBuiltDatabase } from "./restore-snapshot.js";
// A side table is a bucket of replicated state other than keys, such as leases or users.
export { type ComparedPart, type SideTable, sideTablesWhere } from "./side-tables.js";
export { checkIntegrity, readablePath } from "./snapshot-source.js";
export { verifyMember } from "./verify-member.js";
