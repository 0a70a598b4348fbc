import { existsSync } from "node:fs";
import type { Clock } from "@quorate/common";
import { type Directories, directoriesOf } from "@quorate/datadir";
import { lockFile } from "@quorate/datadir/internal";
import type { AppLogger } from "@quorate/telemetry";
import { type DirectoryLock, lockDirectory, type LockFile, RealDisk } from "@quorate/wal";
import type { Config } from "../config/config.js";
import type { StartFailure } from "../failure/start-failure.js";
import { FirstStartFiles } from "./first-start-files.js";
import { hasSegments } from "./inspect.js";
import { prepareDirectories } from "./data-directory.js";
import { writeLines } from "../config/log-line.js";

/** The directories of a member, which exist and are locked. */
export type Prepared = Readonly<{
  kind: "prepared";
  directories: Directories;
  /** Keeps other processes out; release it last. */
  lock: DirectoryLock;
  firstStart: FirstStartFiles;
  /** There is a log: it says who the member is, and the settings that found a cluster do not count. */
  isInitialised: boolean;
}>;

/**
 * Makes the directories, and waits until no other process has them. Call it when the sockets are open: a port in use is told
 * of at once, a directory in use is waited for.
 */
export async function prepareStart(
  config: Config,
  ports: Readonly<{ clock: Clock; logger: AppLogger }>,
): Promise<Prepared | StartFailure> {
  const directories = directoriesOf(config.dataDir, config.walDir);
  const firstStart = new FirstStartFiles(directories);
  const made = prepareDirectories(directories);
  if (!isLines(made)) {
    firstStart.removeEmptyDirectories();
    return made;
  }
  writeLines(ports.logger, made);
  // A first start that fails while this one waits for it removes the directories.
  const restoreDirectories = (): void => {
    if (!existsSync(directories.snapshots)) prepareDirectories(directories);
  };
  const lockAgain: LockFile = (path) => {
    restoreDirectories();
    return lockFile(path);
  };
  const lock = await lockDirectory(
    directories.member,
    { ...ports, lockFile: lockAgain },
    { reportedPath: directories.database },
  );
  restoreDirectories();
  firstStart.locked(lock);
  return { kind: "prepared", directories, lock, firstStart, isInitialised: hasLog(directories.log) };
}

export function hasLog(directory: string): boolean {
  return hasSegments(directory, new RealDisk());
}

function isLines(made: ReturnType<typeof prepareDirectories>): made is Extract<typeof made, readonly unknown[]> {
  return Array.isArray(made);
}
