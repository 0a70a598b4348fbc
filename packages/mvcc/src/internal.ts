// Exports for the other packages of this repository. They can change in any release.
export { hasForeignLog, setForeignLogAside } from "./body/file/foreign-log.js";
export { backgroundCalls, blockingCalls, type FileCalls, openScratch, SharedFile } from "./body/file/file-calls.js";
export { HashSummary } from "./body/query/hash-summary.js";
export type { Claim, FileOwner, Grace } from "./owner/file-owner.js";
export { findShortage, spaceForCopy } from "./owner/space.js";
export { ReadPool } from "./read/read-pool.js";
export { countBefore } from "./record/count-before.js";
export { type Copies, internalsOf } from "./open/replaceable-store.js";
export { splitBatch } from "./watch/event-list.js";
export type { HistoryRetention } from "./watch/watch-types.js";
