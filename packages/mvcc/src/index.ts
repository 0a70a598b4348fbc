import "./open/check-node.js";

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
export type { KeyRange } from "./record/key-range.js";
export type { UsageQuery, UsageReport } from "./record/usage-tally.js";
export { type BuiltState, DatabaseBuilder } from "./offline/database-builder.js";
export { DatabaseReader } from "./offline/database-reader.js";
export type { StoredRecord } from "./offline/stored-record.js";
export type {
  Attachment,
  Backup,
  Change,
  Committed,
  CopyProgram,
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
  LiveBackup,
  MirrorPlace,
  MirrorState,
  Mvcc,
  MvccOptions,
  MvccPorts,
  PieceSink,
  PutResult,
  RangeCursor,
  RangePiece,
  RangeQuery,
  RangeResult,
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
export { isInconsistent, isProbableBug } from "./backend/verify/corruption.js";
export { Mirror } from "./read-replica/mirror.js";
export { MvccError, type MvccFault } from "./mvcc-error.js";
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
export { WatchHub, type WatchHubOptions } from "./watch/watch-hub.js";
export type {
  WatchBatch,
  Watcher,
  WatchProgress,
  WatchRequest,
  WatchSink,
  WatchSource,
  WatchStats,
} from "./watch/watch-types.js";
