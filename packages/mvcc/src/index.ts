import "./open/check-node.js";

export { CopyOutput } from "./body/copy/copy-stream.js";
export { lowerThreadPriority } from "./body/threads/thread-priority.js";
export {
  type DecodedEvent,
  type DecodedRange,
  decodeChange,
  decodeEvents,
  decodeRecord,
  type KeyValue,
  readKey,
  readRange,
} from "./key-value/decoded.js";
export { type DatabaseFacts, checkDatabase, inspectDatabase, replaceDatabase } from "./offline/inspect-database.js";
export { type KeyRange, keyRangeFromWire } from "./record/key-range.js";
export {
  type KeyUsage,
  type PrefixUsage,
  type UsageQuery,
  type UsageRecord,
  type UsageReport,
  UsageTally,
} from "./record/usage-tally.js";
export { arrangeRecords, recordsNeeded } from "./read/arrange.js";
export { type BuiltState, DatabaseBuilder } from "./offline/database-builder.js";
export { DatabaseReader } from "./offline/database-reader.js";
export { changeBuckets, findDamage } from "./offline/edit-database.js";
export type { StoredRecord } from "./offline/stored-record.js";
export type {
  Attachment,
  Backup,
  Change,
  Committed,
  CopyProgram,
  CopyRequest,
  DataFormat,
  DeleteResult,
  EntryId,
  HashKvResult,
  HistoryBatch,
  HistoryLimits,
  HistorySearch,
  HistorySearchLimits,
  KeyMeta,
  KeyPut,
  KeyVolume,
  LargeCommit,
  MirrorPlace,
  MirrorState,
  Mvcc,
  MvccOptions,
  MvccPorts,
  PutResult,
  RangeChunk,
  RangeCursor,
  LiveBackup,
  PieceSink,
  RangePiece,
  RangeQuery,
  RangeResult,
  RangeSort,
  RangeTotals,
  ReadMemory,
  RevisionReader,
  ScrubOptions,
  ScrubResult,
  Snapshot,
  StoreCopy,
  StoreSize,
  UsageOptions,
  Write,
  WriteOptions,
  WriteTransaction,
  Written,
} from "./mvcc.js";
export { isInconsistent, isProbableBug } from "./body/verify/corruption.js";
export { isDamage } from "./body/failures.js";
export { isMountPoint } from "./body/file/files.js";
export { Mirror } from "./mirror/mirror.js";
export { isPassing, MvccError, type MvccFault } from "./mvcc-error.js";
export { type MvccSafeguards, openMvcc } from "./open/open-mvcc.js";
export { openKeyValueStore } from "./key-value/key-value-store.js";
export type {
  KeyValueEntry,
  KeyValueEvent,
  KeyValueOptions,
  KeyValueReader,
  KeyValueStore,
  KeyValueTransaction,
} from "./key-value/key-value-types.js";
export { prefixRange } from "./key-value/prefix-range.js";
export { lockFileWithSqlite } from "./open/sqlite-lock.js";
export { defaultWatchHubOptions, WatchHub, type WatchHubOptions } from "./watch/watch-hub.js";
export type {
  LargeBatch,
  WatchBatch,
  Watcher,
  WatchProgress,
  WatchRequest,
  WatchSink,
  WatchSource,
  WatchStats,
} from "./watch/watch-types.js";
