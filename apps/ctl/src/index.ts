// The public API of the package.
export { rootCommand } from "./commands.js";
export { runCommandLine } from "./cli/run.js";
// A `ProcessIo` is the interface through which commands do all their I/O. `realProcessIo` connects it to this process.
export { realProcessIo } from "./process/real-process-io.js";
// `ClosedPipe` is the error of a write to a closed pipe, and `ChildEnd` tells how a child process ended.
export { ClosedPipe, type ChildEnd, type InputStream, type OutputStream, type ProcessIo } from "./process-io.js";
// `readBackup` is what `ProcessIo.loadBackupReader` provides where archives and snapshots can be read.
export { readBackup } from "./offline/history/read-backup.js";
