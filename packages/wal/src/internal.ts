// Exports for the other packages of this repository. They can change in any release.
export { scanEntries, type ScanPosition } from "./entry-scanner.js";
export { fileLocks } from "./file-lock.js";
export { type LogReadResult, readLog, readMetadata } from "./read-log.js";
export { RealDisk, RealDiskFile } from "./real-disk.js";
