import { existsSync, readdirSync, rmdirSync } from "node:fs";
import type { Clock } from "@quorate/common";
import type { Directories } from "@quorate/datadir";
import { directoriesOf, lockFile } from "@quorate/datadir/internal";
import type { AppLogger } from "@quorate/telemetry";
import { type DirectoryLock, lockDirectory } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import type { Config } from "../../config/config.js";
import { StartFailureError, type StartFailure } from "../../failure/start-failure.js";
import { hasSegments } from "./inspect.js";
import { prepareDirectories } from "./data-directory.js";
import { writeLines } from "../../config/log-line.js";

/** The directories of a member, which exist and are locked. */
export type LockedDirectories = Readonly<{
  kind: "prepared";
  directories: Directories;
  /** Keeps other processes out; release it last. */
  lock: DirectoryLock;
  /** This start has created the log's directory. */
  isLogDirectoryNew: boolean;
  /** A WAL exists. It determines the member's identity, and the bootstrap settings are ignored. */
  isInitialised: boolean;
}>;

/**
 * Creates the directories and waits for their lock. Call it after the listeners are bound, so that a port in use is
 * reported at once, whereas a directory in use is waited for.
 */
export async function prepareStart(
  config: Config,
  ports: Readonly<{ clock: Clock; logger: AppLogger }>,
): Promise<LockedDirectories | StartFailure> {
  const directories = directoriesOf(config.dataDir, config.walDir);
  const isLogDirectoryNew = !existsSync(directories.log);
  const result = prepareDirectories(directories);
  if (!isLines(result)) return result;
  writeLines(ports.logger, result);
  const lock = await lockDirectory(directories.member, { ...ports, lockFile }, { reportedPath: directories.database });
  return { kind: "prepared", directories, lock, isLogDirectoryNew, isInitialised: hasLog(directories.log) };
}

/**
 * Removes a newly created WAL directory until it is needed. Scripts treat it as the sign of an existing member, because
 * etcd creates it with the first segment. So it must not exist while a start waits for its cluster and may be killed.
 */
export function postponeLogDirectory({ directories, isLogDirectoryNew }: LockedDirectories): void {
  try {
    // Keep it if there is a database, because the error about the missing WAL advises moving the WAL there.
    if (isLogDirectoryNew && readdirSync(directories.snapshots).length === 0) rmdirSync(directories.log);
  } catch {
    // It holds files, or is gone already.
  }
}

/** @throws StartFailureError. */
export function createLogDirectory(directories: Directories): void {
  if (existsSync(directories.log)) return;
  const result = prepareDirectories(directories);
  if (!isLines(result)) throw new StartFailureError(result);
}

export function hasLog(directory: string): boolean {
  return hasSegments(directory, new RealDisk());
}

function isLines(result: ReturnType<typeof prepareDirectories>): result is Extract<typeof result, readonly unknown[]> {
  return Array.isArray(result);
}
