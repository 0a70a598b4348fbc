import { existsSync, readdirSync, rmdirSync } from "node:fs";
import type { Clock } from "@quorate/common";
import type { Directories } from "@quorate/datadir";
import { directoriesOf, lockFile } from "@quorate/datadir/internal";
import type { AppLogger } from "@quorate/telemetry";
import { type DirectoryLock, lockDirectory } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import type { Config } from "../../config/config.js";
import { FailedStart, type StartFailure } from "../../failure/start-failure.js";
import { hasSegments } from "./inspect.js";
import { prepareDirectories } from "./data-directory.js";
import { writeLines } from "../../config/log-line.js";

/** The directories of a member, which exist and are locked. */
export type Prepared = Readonly<{
  kind: "prepared";
  directories: Directories;
  /** Keeps other processes out; release it last. */
  lock: DirectoryLock;
  /** This start has created the log's directory. */
  isLogDirectoryNew: boolean;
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
  const isLogDirectoryNew = !existsSync(directories.log);
  const made = prepareDirectories(directories);
  if (!isLines(made)) return made;
  writeLines(ports.logger, made);
  const lock = await lockDirectory(directories.member, { ...ports, lockFile }, { reportedPath: directories.database });
  return { kind: "prepared", directories, lock, isLogDirectoryNew, isInitialised: hasLog(directories.log) };
}

/**
 * Scripts take the log's directory for the sign of an existing member, because etcd creates it with its first segment.
 * So it does not exist while a start waits for its cluster, where it may be killed.
 */
export function postponeLogDirectory({ directories, isLogDirectoryNew }: Prepared): void {
  try {
    // Beside a database it stays: the error about the missing log advises moving the log there.
    if (isLogDirectoryNew && readdirSync(directories.snapshots).length === 0) rmdirSync(directories.log);
  } catch {
    // It holds files, or is gone already.
  }
}

/** @throws FailedStart. */
export function createLogDirectory(directories: Directories): void {
  if (existsSync(directories.log)) return;
  const made = prepareDirectories(directories);
  if (!isLines(made)) throw new FailedStart(made);
}

export function hasLog(directory: string): boolean {
  return hasSegments(directory, new RealDisk());
}

function isLines(made: ReturnType<typeof prepareDirectories>): made is Extract<typeof made, readonly unknown[]> {
  return Array.isArray(made);
}
