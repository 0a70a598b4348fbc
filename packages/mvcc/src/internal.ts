// Exports for the other packages of this repository. They can change in any release.
// Passes the bytes of a streamed copy from the thread that produces them to their reader.
export { CopyOutput } from "./backend/copy/copy-stream.js";
export { isCorruptionError } from "./backend/failures.js";
export { backgroundCalls, blockingCalls, type FileCalls, openScratch, SharedFile } from "./backend/file/file-calls.js";
export { isMountPoint } from "./backend/file/files.js";
// A foreign log is a SQLite write-ahead log that belongs to another database file than the one beside it.
export { hasForeignLog, setForeignLogAside } from "./backend/file/foreign-log.js";
// The checksums with which the hash of a compaction skips unchanged records.
export { HashSummary } from "./backend/query/hash-summary.js";
export { isTransient } from "./mvcc-error.js";
export type { CopyRequest, RangeTotals } from "./mvcc.js";
export { changeBuckets, findCorruption } from "./offline/edit-database.js";
export { copyIfReusable } from "./offline/reuse-database.js";
export { openMemberStore } from "./open/open-mvcc.js";
export type { PeerCopies, MemberStore } from "./open/replaceable-store.js";
export { lockFileWithSqlite } from "./open/sqlite-lock.js";
// `FileOwner` decides which uses of the database file, such as copies and compactions, may run together.
export type { FileUse, FileOwner, GracePeriod } from "./owner/file-owner.js";
// Checks of the free disk space that a copy of the database needs.
export { findShortage, spaceForCopy } from "./owner/space.js";
// How many records a range must read before it is filtered and sorted.
export { recordsNeeded } from "./read/filter-and-sort.js";
export { ReadPool } from "./read/read-pool.js";
// A binary search.
export { countBefore } from "./record/count-before.js";
export { keyRangeFromWire, latin1FromBytes, latin1SpanOf, spanContains } from "./record/key-range.js";
export { type PrefixNode, PrefixIndex } from "./record/prefix-index.js";
export { chargeOfPut } from "./record/space-sums.js";
export { UsageTally } from "./record/usage-tally.js";
export { splitBatch } from "./watch/event-list.js";
export type { HistoryRetention, LargeBatch } from "./watch/watch-types.js";
