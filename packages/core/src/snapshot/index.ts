export { CopyReceiver } from "./copy-receiver.js";
export { FileOperationQueue } from "./file-operation-queue.js";
export { LogCompaction } from "./log-compaction.js";
export { readWal } from "./read-wal.js";
export { isReceived, purgeReceived, receivedPath } from "./received-file.js";
export {
  decodeSnapshotHeader,
  encodeSnapshotHeader,
  type SnapshotHeader,
  type SnapshotMessage,
} from "./snapshot-header.js";
