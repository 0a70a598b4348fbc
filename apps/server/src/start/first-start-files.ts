// What a start creates for a member that has no data yet, and removes again if that member never comes to exist.
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import type { Logger } from "@quorate/common";
import { type Directories, MemberFiles } from "@quorate/datadir";
import { decodeHardState } from "@quorate/raft";
import { type DirectoryLock, RealDisk, readLog } from "@quorate/wal";
import { FailedStart } from "../failure/start-failure.js";
import { prepareDirectories } from "./data-directory.js";
import { hasSegments } from "./inspect.js";

/** What a start creates in the log's and the member's directory beside the state files. Both may hold an operator's files too. */
const otherFileName = /\.wal$|^(next\.tmp|changes|space-probe)$/;
const stateFiles = ["joining", "forced", "spare", "logOrigin", "generation", "recovered", "format"] as const;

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
  readonly #hadLockFile: boolean;
  /** The paths that existed when the directory was locked. */
  #found: ReadonlySet<string> = new Set();
  #mayBeMember = false;

  /** Call it before the directories are created. */
  constructor(directories: Directories) {
    const { log, snapshots, member, data } = directories;
    this.#directories = directories;
    this.#created = [log, snapshots, member, data].filter((path) => !existsSync(path));
    this.#hadLockFile = existsSync(join(member, "lock"));
  }

  locked(lock: DirectoryLock): void {
    const { log, snapshots } = this.#directories;
    if (hasSegments(log, new RealDisk()) || readdirSync(snapshots).length > 0) return;
    this.#lock = lock;
    this.#found = new Set(this.#listShared());
  }

  /** Whether the directory is locked and held no data. */
  get isFirstStart(): boolean {
    return this.#lock !== undefined;
  }

  /** Call it before a cluster or a discovery service can learn of this member. From then on, `interrupt` removes nothing. */
  mayBecomeMember(): void {
    this.#mayBeMember = true;
  }

  /** For a process that a signal is about to end, at any point of its start. Never throws. */
  interrupt(logger: Logger): void {
    if (!this.#mayBeMember) this.discard({ isAlone: false, isRegistered: false }, logger);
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
    this.mayBecomeMember();
    if (existsSync(this.#directories.log)) return;
    const result = prepareDirectories(this.#directories);
    if ("kind" in result) throw new FailedStart(result);
  }

  /** For a start that has failed before any client was served. Its log and database must be closed. Never throws. */
  discard(start: FailedFirstStart, logger: Logger): void {
    const [lock, { log, snapshots }] = [this.#lock, this.#directories];
    this.#lock = undefined;
    if (lock === undefined) return;
    try {
      const files = new MemberFiles(this.#directories);
      if (hasSegments(log, new RealDisk()) && this.#needsLog(files, start, logger)) return;
      // The database goes first: after a crash, a log can rebuild it.
      for (const name of readdirSync(snapshots)) rmSync(join(snapshots, name));
      const statePaths = stateFiles.flatMap((file) => [files.path(file), `${files.path(file)}.tmp`]);
      for (const path of this.#listShared()) {
        const isOwn = statePaths.includes(path) || otherFileName.test(basename(path));
        if (isOwn && !this.#found.has(path)) rmSync(path, { force: true });
      }
      if (!this.#hadLockFile) rmSync(lock.path, { force: true });
      lock.release();
      this.removeEmptyDirectories();
    } catch (error) {
      logger.warn("failed to remove the files of the failed first start", { error: (error as Error).message });
    }
  }

  removeEmptyDirectories(): void {
    for (const path of this.#created) removeIfEmpty(path);
  }

  #listShared(): string[] {
    const { log, member } = this.#directories;
    return [log, member]
      .filter((directory) => existsSync(directory))
      .flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)));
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
