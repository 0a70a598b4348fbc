// The public exports of the multi-version key-value store. A "record" is an encoded `mvccpb.KeyValue`.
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
// `DatabaseFacts` is what `inspectDatabase` reads from a file without opening a store on it.
export { type DatabaseFacts, checkDatabase, inspectDatabase, replaceDatabase } from "./offline/inspect-database.js";
export type { KeyRange } from "./record/key-range.js";
// A usage report adds up the space that keys and their history take, by key prefix.
export type { UsageQuery, UsageReport } from "./record/usage-tally.js";
// `DatabaseBuilder` writes a new database file from records. `BuiltState` has its revisions and applied entry.
export { type BuiltState, DatabaseBuilder } from "./offline/database-builder.js";
export { DatabaseReader } from "./offline/database-reader.js";
export type { StoredRecord } from "./offline/stored-record.js";
export type {
  // A key and the lease that it is attached to.
  Attachment,
  Backup,
  Change,
  Committed,
  // The caller's code for writing a copy of the store in another format.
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
  // A number of keys and their total length.
  KeyVolume,
  LargeCommit,
  LiveBackup,
  // Where a read replica finds its store, and how far it has caught up.
  MirrorPlace,
  MirrorState,
  Mvcc,
  MvccOptions,
  MvccPorts,
  // Receives a large range in chunks (`RangePiece`) from reader threads.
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
  // The result of `Mvcc.write`.
  Written,
} from "./mvcc.js";
export { isInconsistent, isProbableBug } from "./backend/verify/corruption.js";
// A read replica, which serves ranges in another thread.
export { Mirror } from "./read-replica/mirror.js";
export { MvccError, type MvccFault } from "./mvcc-error.js";
// `MvccSafeguards` switch the file lock and the argument checks of `openMvcc`.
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
