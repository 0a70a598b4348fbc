export { type BoltBucket, BoltDatabase, type BoltSource } from "./bolt-database.js";
export { BoltError, type BoltFault } from "./bolt-error.js";
export { type BoltSink, BoltWriter, type BoltWriterOptions } from "./bolt-writer.js";
export { type BoltCheck, checkPages } from "./check-pages.js";
export { BoltFile } from "./bolt-file.js";
export type { DeferredValue } from "./tree-builder.js";
