export { BoltFileDatabase } from "./bolt-file-database.js";
export { buildOwnDatabase, type OwnDatabaseOptions } from "./build-own-database.js";
export { confStateFromJson, confStateOf, confStateToJson } from "./conf-state-json.js";
export { convertInThread } from "./conversion/conversion-thread.js";
export { findEtcdFiles } from "./conversion/etcd-files.js";
export { checkFreeSpaceAsync } from "./conversion/free-space.js";
export {
  type DataOrigin,
  decodeOrigin,
  encodeOrigin,
  type Fingerprint,
  fingerprintOf,
  readOrigin,
  writeOrigin,
} from "./data-origin.js";
export { checkDigest, type DatabaseFile, openDatabaseFile } from "./database-file.js";
export { type DatabaseStatus, statusOf } from "./database-status.js";
export { usageMessageOf, usageOf } from "./database-usage.js";
export { DatadirError, type DatadirFault } from "./datadir-error.js";
export { etcdCopy } from "./etcd-copy.js";
export { type BucketEntry, type EtcdDatabase, type MetaFacts, readMeta } from "./etcd-database.js";
export { whyFatalToEtcd, whyUnsafeProposal } from "./etcd-log/fatal-entry.js";
export { readFormerRequest, readV2Request, readV2Write } from "./etcd-log/former-request.js";
export { type EtcdLog, readEtcdLog } from "./etcd-log/read-etcd-log.js";
export { entryFromEtcd, entryToEtcd } from "./etcd-log/translate-entry.js";
export { V2Keyspace } from "./etcd-log/v2-keyspace.js";
export { writeEtcdLog } from "./etcd-log/write-etcd-log.js";
export { viewForEtcd } from "./etcd-view.js";
export { processUsing } from "./process-using.js";
export { type Resolve, whyDifferent } from "./founding/compare-urls.js";
export {
  clusterIdOf,
  clusterOfOne,
  describeCluster,
  describeMismatch,
  type FoundingMember,
  type Identity,
  identityOf,
  type InitialCluster,
  missingLocal,
  parseInitialCluster,
  sharedUrl,
} from "./founding/initial-cluster.js";
export { memberIdOf } from "./founding/member-id.js";
export {
  isBindable,
  isSecure,
  joinUrls,
  type MemberUrl,
  type ParsedUrls,
  parseUrls,
  socketPath,
} from "./founding/member-url.js";
export { type HashKv, type HashKvRefusal, hashKvOf } from "./hash-kv.js";
export { importEtcd, type ImportOptions, type ImportResult } from "./import-etcd.js";
export { decodeMark, encodeMark, type LogMark } from "./log-mark.js";
export { type MemberPaths, memberPaths } from "./member-directory.js";
export { damagedPath, databaseFilesOf, type Directories, directoriesOf } from "./member-files/layout.js";
export { filesBeside, MemberFiles } from "./member-files/member-files.js";
export { memberFromJson, type MemberRecord, memberToJson } from "./member-json.js";
export { type MemberLog, readMemberLog } from "./member-log.js";
export { checkTarget, unfinishedRestoreIn } from "./member-target.js";
export {
  encodeMigration,
  migrationOf,
  type MigrationRecord,
  migrationPath,
  readMigration,
  writeMigration,
} from "./migration-record.js";
export { OwnDatabase, storageVersion } from "./own-database.js";
export { type RestoreOptions, restoreBuiltDatabase, restoreSnapshot } from "./restore-snapshot.js";
export { checkIntegrity, readablePath } from "./snapshot-source.js";
export { type Finding, verifyMember } from "./verify-member.js";
export { writeEtcdFile } from "./write-etcd-file.js";
