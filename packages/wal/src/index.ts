export { checkSegments } from "./check-segments.js";
export { type DirectoryLock, type LockOptions, lockDirectory } from "./directory-lock.js";
export type { LockFile } from "./file-lock.js";
export type { Log, LogOptions, LogRecord } from "./log.js";
export { openLog } from "./open-log.js";
export { openWal } from "./open-wal.js";
// `Recovered` is what `openWal` found in the log: its metadata, state, snapshot and entries.
export type { Recovered, Wal, WalBatch, WalEntry, WalOptions, WalPorts, WalSnapshot, WalStats } from "./wal.js";
// `WalFault` is the code and the details of a `WalError`.
export { WalError, type WalFault } from "./wal-error.js";
