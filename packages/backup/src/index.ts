export { readCatalog, type RestoreRange, type Timeline } from "./archive/catalog.js";
export { UnconfirmedUpload } from "./archive/confirm-upload.js";
export type { Written } from "./archive/find-position.js";
export { deleteTimeline, setDefaultTimeline } from "./archive/manage-timelines.js";
export type { Archive } from "./archive/objects.js";
export type { Retention } from "./archive/retention.js";
export { readVerification, type VerificationRecord, writeVerification } from "./archive/verification-record.js";
export {
  ArchiveWriter,
  type BaseCopy,
  type Batch,
  type WriterCheckpoint,
  type WriterOptions,
} from "./archive/writer.js";
export { ArchiveError, type ArchiveFault } from "./archive-error.js";
export type { Departure, RecordedHash } from "./format/content.js";
export { type ArchiveKey, parseKey } from "./format/key.js";
export type { Mark } from "./format/names.js";
export type { Plan, Target } from "./restore/choose-point.js";
export type { ReplayPorts, ReplayProgress } from "./restore/replay.js";
export type { Replica } from "./restore/replica.js";
export { restartRevision } from "./restore/restart-revision.js";
export { planRestore, restorePoint } from "./restore/restore-point.js";
export { type Verified, verifyTimeline } from "./restore/verify.js";
export { type VerifiedArchive, verifyArchive } from "./restore/verify-archive.js";
export type { ConditionalStore, ObjectInfo, ObjectStore, StorePurpose } from "./store/object-store.js";
export { openObjectStore } from "./store/open-object-store.js";
export type { S3Options } from "./store/s3-clients.js";
export { StoreError, type StoreFault } from "./store/store-error.js";
