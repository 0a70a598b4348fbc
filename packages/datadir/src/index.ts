export { buildOwnDatabase, type OwnDatabaseOptions } from "./build-database.js";
export { convertInThread } from "./conversion/conversion-thread.js";
export { findEtcdFiles } from "./conversion/etcd-files.js";
// `DataOrigin` records the restore or import that a member's data came from. `Fingerprint` identifies a database's
// content.
export { type DataOrigin, readOrigin } from "./data-origin.js";
export { type Fingerprint, fingerprintOf } from "./fingerprint.js";
export { type DatabaseFile, openDatabaseFile } from "./database-file.js";
export { type DatabaseStatus, statusOf } from "./database-status.js";
export { usageOf } from "./database-usage.js";
export { DatadirError, type DatadirFault } from "./datadir-error.js";
// `etcdCopy` copies a store into a file in etcd's format.
export { etcdCopy } from "./etcd-copy.js";
export type { BucketEntry, EtcdDatabase } from "./etcd-database.js";
export { whyFatalToEtcd } from "./etcd-log/fatal-entry.js";
export { entryFromEtcd, entryToEtcd } from "./etcd-log/translate-entry.js";
// `Identity` holds the IDs of a new member and its cluster, and the initial members.
export { type Identity, identityOf, type InitialCluster } from "./bootstrap/initial-cluster.js";
export { memberIdOf } from "./bootstrap/member-id.js";
export { type HashKv, type HashKvRefusal, hashKvOf } from "./hash-kv.js";
export { importEtcd, type ImportOptions, type ImportResult } from "./import-etcd.js";
// A `LogMark` is the WAL's snapshot record, which names the last entry that the database contains.
export { encodeMark, type LogMark } from "./snapshot-record.js";
export type { Directories } from "./member-files/layout.js";
export { MemberFiles } from "./member-files/member-files.js";
export { type MemberRecord, memberToJson } from "./member-json.js";
export { type MigrationRecord, readMigration, writeMigration } from "./migration-record.js";
export { type RestoreOptions, restoreSnapshot } from "./restore-snapshot.js";
export { writeEtcdFile } from "./write-etcd-file.js";
