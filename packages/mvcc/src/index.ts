export type { CopyProgram, CopyRequest } from "./body/copy.js";
export { lowerThreadPriority } from "./body/thread-priority.js";
export {
  type DecodedEvent,
  type DecodedRange,
  decodeChange,
  decodeEvents,
  decodeRecord,
  type KeyValue,
  readKey,
  readRange,
} from "./decoded.js";
export { type DatabaseFacts, checkDatabase, inspectDatabase, replaceDatabase } from "./inspect-database.js";
export { type KeyRange, keyRangeFromWire } from "./key-range.js";
export { arrangeRecords, recordsNeeded } from "./range.js";
export { type BuiltState, DatabaseBuilder } from "./offline/database-builder.js";
export { DatabaseReader } from "./offline/database-reader.js";
export { changeBuckets, findDamage } from "./offline/edit-database.js";
export type { StoredRecord } from "./offline/stored-record.js";
export type {
  Attachment,
  Backup,
  Change,
  Committed,
  DeleteResult,
  EntryId,
  HashKvResult,
  HistoryBatch,
  HistoryLimits,
  KeyMeta,
  Mvcc,
  MvccOptions,
  MvccPorts,
  PutResult,
  RangeChunk,
  RangeCursor,
  RangeQuery,
  RangeResult,
  RangeSort,
  StoreCopy,
  StoreSize,
  WriteTransaction,
} from "./mvcc.js";
export { isDamage } from "./body/failures.js";
export { Mirror } from "./mirror/mirror.js";
export type { MirrorPlace, MirrorState } from "./mirror/news.js";
export { isPassing, MvccError, type MvccFault } from "./mvcc-error.js";
export { openMvcc } from "./open-mvcc.js";
export { defaultWatchHubOptions, WatchHub, type WatchHubOptions } from "./watch/watch-hub.js";
export type {
  WatchBatch,
  Watcher,
  WatchProgress,
  WatchRequest,
  WatchSink,
  WatchSource,
  WatchStats,
} from "./watch/watch-types.js";
