export { type BoltBucket, BoltDatabase, type BoltSource } from "./bolt-database.js";
export { BoltError, type BoltFault } from "./bolt-error.js";
export { type BoltSink, BoltWriter, type BoltWriterOptions } from "./bolt-writer.js";
// `BoltCheck` holds the totals of a file that `checkPages` has verified.
export { type BoltCheck, checkPages } from "./check-pages.js";
export { BoltFile } from "./bolt-file.js";
export type { PackedEntries } from "./packed-entries.js";
// A `DeferredValue` has a known length, and writes its bytes straight into a page when that is built.
export type { DeferredValue } from "./pending-leaf.js";
