import { existsSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Clock, Logger } from "@quorate/common";
import { type DirectoryLock, lockDirectory, WalError } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import { lockFile } from "./member-locks.js";
import type { MemberPaths } from "./member-directory.js";
import {
  checkEmptyTarget,
  isWithin,
  journalName,
  type MemberTarget,
  nearestExisting,
  restoreStagingName,
  targetPaths,
} from "./member-target.js";

type Ports = Readonly<{ clock: Clock; logger: Logger }>;

const privateMode = 0o700;
/** The subdirectory of a staging directory whose content is moved into place. */
const stagedFilesName = "files";

/**
 * Makes a member in directories that are empty or do not exist.
 *
 * Files are built in a staging directory inside their final directory, which may therefore be a mount point, a link, or
 * in a read-only parent. When all are on disk they are moved into place, usually with one rename. The staging directory
 * in the data directory is removed last. While it exists a member refuses to start, and the next attempt cleans up
 * after this one.
 * @param build writes the database and the log at the paths that it is given. `scratch` is a directory for temporary files.
 * @throws DatadirError; what `build` throws. There is no member then.
 */
export async function makeMember<T>(
  target: MemberTarget,
  ports: Ports,
  build: (paths: MemberPaths & Readonly<{ scratch: string }>) => Promise<T>,
): Promise<T> {
  const staging = new StagingDirectories(ports);
  let createdLog: string | undefined;
  try {
    checkEmptyTarget(target);
    const { data, snap, log } = targetPaths(target);
    createDirectory(data);
    await staging.open(data);
    // Checked again under the lock: another attempt may have finished meanwhile.
    for (const path of checkEmptyTarget(target)) rmSync(path, { recursive: true, force: true });
    if (!isWithin(log, data) && createDirectory(log)) createdLog = log;
    const staged = { snap: await staging.createStagedPath(snap), log: await staging.createStagedPath(log) };
    const result = await build({
      database: join(staged.snap, "db"),
      log: staged.log,
      scratch: join(data, restoreStagingName),
    });
    staging.moveIntoPlace(data);
    staging.remove();
    return result;
  } catch (error) {
    staging.rollBack();
    if (createdLog !== undefined && readdirSync(createdLog).length === 0) rmdirSync(createdLog);
    throw asDatadirError(error, (error instanceof WalError ? target.walDir : undefined) ?? target.dataDir);
  }
}

/**
 * Creates a directory and its parents durably.
 * @returns false when it was there.
 */
function createDirectory(path: string): boolean {
  if (existsSync(path)) return false;
  createDirectory(dirname(path));
  try {
    mkdirSync(path, { mode: privateMode });
    new RealDisk().syncDirectory(dirname(path));
  } catch (error) {
    // A concurrent restore has created it.
    if (existsSync(path) && (error as { code?: unknown }).code === "EEXIST") return false;
    const isLink = (error as { code?: unknown }).code === "EEXIST";
    const reason = isLink
      ? "it is a link to a directory that does not exist"
      : `the directory cannot be created (${(error as Error).message})`;
    throw new DatadirError({ code: "datadir/io", path, reason }, { cause: error });
  }
  return true;
}

/** The staging directories of one attempt, each locked against other attempts. */
class StagingDirectories {
  readonly #ports: Ports;
  readonly #disk = new RealDisk();
  /** Keyed by the parent of the staging directory. The data directory comes first. */
  readonly #locks = new Map<string, DirectoryLock>();
  /** The paths that are already in place, which `rollBack` removes again. */
  readonly #moved: string[] = [];

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** @throws DatadirError "datadir/busy". */
  async open(parentDirectory: string): Promise<void> {
    if (this.#locks.has(parentDirectory)) return;
    const stage = join(parentDirectory, restoreStagingName);
    mkdirSync(stage, { recursive: true, mode: privateMode });
    // The first attempt to lock is made before the call returns, so this never waits.
    const lockAbort = new AbortController();
    const locking = lockDirectory(stage, { ...this.#ports, lockFile }, { signal: lockAbort.signal });
    lockAbort.abort();
    try {
      this.#locks.set(parentDirectory, await locking);
    } catch (error) {
      if (error instanceof WalError && error.fault.code === "wal/lock-aborted") {
        throw new DatadirError({ code: "datadir/busy", path: parentDirectory });
      }
      rmSync(join(stage, "lock"), { force: true });
      if (readdirSync(stage).length === 0) rmdirSync(stage);
      const reason = `files cannot be created and locked there (${((error as Error).cause as Error | undefined)?.message})`;
      throw new DatadirError({ code: "datadir/io", path: parentDirectory, reason }, { cause: error });
    }
    for (const name of readdirSync(stage)) {
      if (name !== "lock" && name !== journalName) rmSync(join(stage, name), { recursive: true, force: true });
    }
    mkdirSync(join(stage, stagedFilesName), { mode: privateMode });
    this.#disk.syncDirectory(parentDirectory);
  }

  /** Creates the staged counterpart of a directory, on the file system where that will be. */
  async createStagedPath(directory: string): Promise<string> {
    const parentDirectory = nearestExisting(directory);
    await this.open(parentDirectory);
    const files = join(parentDirectory, restoreStagingName, stagedFilesName);
    const staged = join(files, relative(parentDirectory, directory));
    createDirectory(staged);
    return staged;
  }

  moveIntoPlace(data: string): void {
    const moves = [...this.#locks.keys()].reverse().flatMap((parentDirectory) => {
      const files = join(parentDirectory, restoreStagingName, stagedFilesName);
      return readdirSync(files).map((name) => ({ from: join(files, name), to: join(parentDirectory, name) }));
    });
    const taken = moves.find(({ to }) => existsSync(to));
    if (taken !== undefined) throw new DatadirError({ code: "datadir/not-empty", path: dirname(taken.to) });
    const journal = moves.map(({ to }) => `${to}\0`).join("");
    writeFileSync(join(data, restoreStagingName, journalName), journal, { mode: 0o600, flush: true });
    this.#disk.syncDirectory(join(data, restoreStagingName));
    for (const { from, to } of moves) {
      renameSync(from, to);
      this.#moved.push(to);
      this.#disk.syncDirectory(dirname(to));
    }
  }

  /** Removes the staging directories durably, the one in the data directory last. */
  remove(): void {
    for (const [parentDirectory, lock] of [...this.#locks].reverse()) {
      lock.release(); // first, since NFS cannot remove a directory with an open file
      this.#locks.delete(parentDirectory);
      rmSync(join(parentDirectory, restoreStagingName), { recursive: true, force: true });
      this.#disk.syncDirectory(parentDirectory);
    }
  }

  rollBack(): void {
    try {
      for (const path of this.#moved) rmSync(path, { recursive: true, force: true });
      this.remove();
    } catch {
      // The first error is the one to report. The next attempt removes what is left.
      for (const lock of this.#locks.values()) lock.release();
    }
  }
}
