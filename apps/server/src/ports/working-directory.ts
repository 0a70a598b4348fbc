import { realpathSync } from "node:fs";
import process from "node:process";

/** Directories in which nothing can be created: the first on Linux, the second elsewhere. */
const substitutes = ["/proc/self/fdinfo", "/dev/fd"];

/**
 * Leaves the working directory if it has been deleted. Call it before a thread is started: Node
 * ends a new thread that cannot read the directory's path. Relative paths keep failing afterwards,
 * whereas from `/` they would create files in the wrong place.
 */
export function leaveDeletedDirectory(): void {
  if (hasWorkingDirectory()) return;
  for (const directory of substitutes) {
    try {
      process.chdir(directory);
      return;
    } catch {
      // It does not exist on this system, or this is not the main thread.
    }
  }
}

function hasWorkingDirectory(): boolean {
  try {
    realpathSync.native("."); // `process.cwd()` returns a cached path
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ENOENT";
  }
}
