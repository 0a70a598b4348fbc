// The public API of the package.
export { rootCommand } from "./commands.js";
export { runCommandLine } from "./cli/run.js";
// A `World` is the interface through which commands do all their I/O. `realWorld` connects it to this process.
export { realWorld } from "./process/real-world.js";
// `ClosedPipe` is the error of a write to a closed pipe, and `ChildEnd` tells how a child process ended.
export { ClosedPipe, type ChildEnd, type InputStream, type OutputStream, type World } from "./world.js";
// `readBackup` is what `World.loadBackupReader` provides where archives and snapshots can be read.
export { readBackup } from "./offline/history/read-backup.js";
