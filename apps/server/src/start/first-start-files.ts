// What a start creates for a member that has no data yet, and removes again if that member never comes to exist.
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "@quorate/common";
import { type Directories, MemberFiles } from "@quorate/datadir";
import { decodeHardState } from "@quorate/raft";
import { type DirectoryLock, RealDisk, readLog } from "@quorate/wal";
import { FailedStart } from "../failure/start-failure.js";
import { prepareDirectories } from "./data-directory.js";
import { hasSegments } from "./inspect.js";

/** The log's directory may be the root of a volume, with other files in it. */
const logFileName = /\.wal$|^next\.tmp$|^owner\./;

/** What decides whether a log that a failed start has created may go. */
export type FailedFirstStart = Readonly<{
  /** The member knows no other, so it has promised nothing to anyone. */
  isAlone: boolean;
  /** A discovery service has recorded the member, and would not accept it again. */
  isRegistered: boolean;
}>;

export class FirstStartFiles {
  readonly #directories: Directories;
  /** The directories that did not exist before this start, innermost first. */
  readonly #created: readonly string[];
  /** Present once the directory is locked and has proved to hold no data. */
  #lock: DirectoryLock | undefined;

  /** Call it before the directories are created. */
  constructor(directories: Directories) {
    const { log, snapshots, member, data } = directories;
    this.#directories = directories;
    this.#created = [log, snapshots, member, data].filter((path) => !existsSync(path));
  }

  locked(lock: DirectoryLock): void {
    const { log, snapshots } = this.#directories;
    if (!hasSegments(log, new RealDisk()) && readdirSync(snapshots).length === 0) this.#lock = lock;
  }

  /**
   * Scripts take the log's directory for the sign of an existing member, because etcd creates it with its first segment.
   * So it does not exist while a start waits for its cluster, where it may be killed.
   */
  postponeLogDirectory(): void {
    const { log } = this.#directories;
    // Beside a database it stays: the error about the missing log advises moving the log there.
    if (this.#lock !== undefined && this.#created.includes(log)) removeIfEmpty(log);
  }

  /** @throws FailedStart. */
  createLogDirectory(): void {
    if (existsSync(this.#directories.log)) return;
    const result = prepareDirectories(this.#directories);
    if ("kind" in result) throw new FailedStart(result);
  }

  /** For a start that has failed before any client was served. Its log and database must be closed. Never throws. */
  discard(start: FailedFirstStart, logger: Logger): void {
    const [lock, { log, snapshots, member }] = [this.#lock, this.#directories];
    this.#lock = undefined;
    if (lock === undefined) return;
    try {
      const files = new MemberFiles(this.#directories);
      if (hasSegments(log, new RealDisk()) && this.#needsLog(files, start, logger)) return;
      // The database goes first: after a crash, a log can rebuild it.
      for (const name of readdirSync(snapshots)) rmSync(join(snapshots, name));
      for (const name of existsSync(log) ? readdirSync(log) : []) if (logFileName.test(name)) rmSync(join(log, name));
      const marks = (["joining", "forced", "spare"] as const).map((file) => files.path(file));
      for (const path of [...marks, join(member, "changes"), lock.path]) rmSync(path, { force: true });
      lock.release();
      this.removeEmptyDirectories();
    } catch (error) {
      logger.warn("failed to remove the files of the failed first start", { error: (error as Error).message });
    }
  }

  removeEmptyDirectories(): void {
    for (const path of this.#created) removeIfEmpty(path);
  }

  #needsLog(files: MemberFiles, { isAlone, isRegistered }: FailedFirstStart, logger: Logger): boolean {
    if (isRegistered || files.has("joining") || files.has("logOutdated")) return true;
    if (isAlone) return false;
    const tail = readLog({ directory: this.#directories.log }, { disk: new RealDisk(), logger })?.tail;
    // Nobody votes or acknowledges an entry in the first term.
    return tail?.snapshot !== undefined || (tail?.state !== undefined && decodeHardState(tail.state).term > 1);
  }
}

function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch {
    // It holds files, or is gone already.
  }
}
