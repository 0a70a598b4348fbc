export { allRanges, type RestoreRange, readCatalog, type Timeline } from "./archive/catalog.js";
export { UnconfirmedUpload } from "./archive/confirm-upload.js";
export type { Written } from "./archive/find-position.js";
export { defaultTimeline, isCandidate } from "./archive/lineage.js";
export { deleteTimeline, setDefaultTimeline } from "./archive/manage-timelines.js";
export type { BatchMark } from "./archive/mark-times.js";
export { type Archive, hasObject, probeWrite, readHead } from "./archive/objects.js";
export type { Retention } from "./archive/retention.js";
export { readVerification, type VerificationRecord, writeVerification } from "./archive/verification-record.js";
export {
  ArchiveWriter,
  type BaseCopy,
  type Batch,
  restoredFromKey,
  restoredRevisionKey,
  type WriterCheckpoint,
  type WriterOptions,
} from "./archive/writer.js";
export { ArchiveError, type ArchiveFault } from "./archive-error.js";
export type { Departure, Departures, RecordedHash } from "./format/content.js";
export { type ArchiveKey, parseKey } from "./format/key.js";
export type { Mark } from "./format/names.js";
export { type Plan, selectTimelines, type Target } from "./restore/choose-point.js";
export { describeMark, describeProblem, type Problem } from "./restore/problem.js";
export type { ReplayPorts, ReplayProgress } from "./restore/replay.js";
export type { OpenReplica, Replica } from "./restore/replica.js";
export { restartRevision } from "./restore/restart-revision.js";
export { planRestore, restorePoint, timelineNameOf } from "./restore/restore-point.js";
export { type Verified, verifyTimeline } from "./restore/verify.js";
export { type VerifiedArchive, verifyArchive } from "./restore/verify-archive.js";
export type { ObjectInfo, ObjectStore, StorePurpose } from "./store/object-store.js";
export { openObjectStore } from "./store/open-object-store.js";
export type { S3Options } from "./store/s3-clients.js";
export { StoreError, type StoreFault } from "./store/store-error.js";
export { parseS3Endpoint, parseStoreUrl, type StoreLocation } from "./store/store-url.js";
