// A backup archive holds timelines, each the history of one cluster, as copies of the database (bases) and segments of
// log entries.

export { readCatalog, type RestoreRange, type Timeline } from "./archive/catalog.js";
export { UnconfirmedUpload } from "./archive/confirm-upload.js";
// The name and size of an uploaded object.
export type { Written } from "./archive/find-position.js";
export { deleteTimeline, setDefaultTimeline } from "./archive/manage-timelines.js";
export type { Archive } from "./archive/objects.js";
// The limits after which old backups are deleted.
export type { Retention } from "./archive/retention.js";
export { readVerification, type VerificationRecord, writeVerification } from "./archive/verification-record.js";
// The uploader. It takes a `BaseCopy` of the database, or a `Batch` of applied log entries.
export {
  ArchiveWriter,
  type BaseCopy,
  type Batch,
  type WriterCheckpoint,
  type WriterOptions,
} from "./archive/writer.js";
export { ArchiveError, type ArchiveFault } from "./archive-error.js";
// A `Departure` is a way in which an entry was applied by etcd's rules instead of ours, during a migration from etcd.
export type { Departure, RecordedHash } from "./format/content.js";
export { type ArchiveKey, parseKey } from "./format/key.js";
// A point in a history: a log index with its revision and time.
export type { Mark } from "./format/names.js";
// A `Target` is the point to restore, and a `Plan` names the timeline and the bases that lead to it.
export type { Plan, Target } from "./restore/choose-point.js";
export type { ReplayPorts, ReplayProgress } from "./restore/replay.js";
// The database into which a restore replays the log.
export type { Replica } from "./restore/replica.js";
// Computes the revision at which a restored cluster starts.
export { restartRevision } from "./restore/restart-revision.js";
export { planRestore, restorePoint } from "./restore/restore-point.js";
// `Verified` is the result of checking one timeline.
export { type Verified, verifyTimeline } from "./restore/verify.js";
export { type VerifiedArchive, verifyArchive } from "./restore/verify-archive.js";
export type { ConditionalStore, ObjectInfo, ObjectStore, StorePurpose } from "./store/object-store.js";
export { openObjectStore } from "./store/open-object-store.js";
export type { S3Options } from "./store/s3-clients.js";
export { StoreError, type StoreFault } from "./store/store-error.js";
