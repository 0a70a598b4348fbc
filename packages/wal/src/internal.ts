// Exports for the other packages of this repository. They can change in any release.
export { scanEntries, type ScanPlace } from "./entry-scanner.js";
export { fileLocks } from "./file-lock.js";
export { type LogReading, readLog, readMetadata } from "./read-log.js";
export { RealDisk, RealDiskFile } from "./real-disk.js";
