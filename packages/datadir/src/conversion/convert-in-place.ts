import { existsSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock, Logger } from "@quorate/common";
import { inheritOwner, quotaForConverted } from "@quorate/common/internal";
import { type DirectoryLock, lockDirectory, WalError } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import { asDatadirError, DatadirError } from "../datadir-error.js";
import { lockEtcd, lockFile } from "../member-locks.js";
import { StoppedEtcd } from "../stopped-etcd.js";
import { memberPaths } from "../member-directory.js";
import type { MemberTarget } from "../member-target.js";
import { writeMigration } from "../migration-record.js";
import { findEtcdFiles, guardName } from "./etcd-files.js";
import { checkFreeSpace } from "./free-space.js";
import { checkSpaceForConversion } from "./converted-size.js";

/** How far a conversion is. `bytes` is the size of etcd's database, 0 while that is not known. */
export type ConversionProgress = Readonly<{ step: string; percent: number; bytes: number }>;

/** The directories of the member. `cacheBytes` sizes the buffers of the conversion; `quotaBytes` is the member's quota. */
export type InPlaceTarget = MemberTarget & Readonly<{ cacheBytes?: number; quotaBytes?: number | undefined }>;

type Ports = Readonly<{
  clock: Clock;
  logger: Logger;
  onProgress?: ((progress: ConversionProgress) => void) | undefined;
  /** Runs before each change of the directories, which is where a crash can leave them. */
  beforeChange?: (() => void) | undefined;
}>;

/** The staging and backup directories are inside the directory that they serve, which may be a separate file system. */
const stageName = "quorate.part";
const backupName = "etcd-backup";
const etcdLogFile = /\.(?:wal|tmp|broken)$/;
const etcdSnapFile = /^(?:db|db\.tmp.*|tmp\d+|[\da-f]{16}(?:-[\da-f]{16})?\.snap(?:\.db|\.broken)?)$/;

/**
 * Replaces the files of a stopped etcd member with those of a Quorate member that takes its place in etcd's cluster,
 * with the same ids, term, vote and log position. Call it again after a crash.
 *
 * The new files are built beside etcd's, which stay valid. One rename then creates the guard, a directory that etcd
 * takes for a log file and cannot open. After a crash before that rename, the conversion starts over. After it, etcd
 * cannot start. Once the guard is removed, etcd fails on Quorate's database.
 * @returns the directories that hold etcd's files.
 * @throws DatadirError.
 */
export async function convertInPlace(target: InPlaceTarget, ports: Ports): Promise<readonly string[]> {
  const conversion = new InPlaceConversion(target, ports);
  const unlockEtcd = lockEtcd(memberPaths(target.dataDir, target.walDir));
  try {
    const lock = await lockWithoutWaiting(join(target.dataDir, "member"), ports);
    try {
      await conversion.run();
    } finally {
      lock.release();
    }
    return conversion.backups;
  } catch (error) {
    throw asDatadirError(error, target.dataDir);
  } finally {
    unlockEtcd();
  }
}

/**
 * Makes the checks with which `convertInPlace` begins, and changes nothing.
 * @throws DatadirError.
 */
export function checkConversion(target: InPlaceTarget, ports: Ports): void {
  try {
    if (findEtcdFiles(target) === "member") new InPlaceConversion(target, ports).check();
  } catch (error) {
    throw asDatadirError(error, target.dataDir);
  }
}

async function lockWithoutWaiting(directory: string, ports: Ports): Promise<DirectoryLock> {
  if (!existsSync(directory)) throw new DatadirError({ code: "datadir/missing", path: directory });
  // The first attempt to lock is made before the call returns.
  const lockAbort = new AbortController();
  const locking = lockDirectory(directory, { ...ports, lockFile }, { signal: lockAbort.signal });
  lockAbort.abort();
  return locking.catch((error: unknown) => {
    const isBusy = error instanceof WalError && error.fault.code === "wal/lock-aborted";
    throw isBusy ? new DatadirError({ code: "datadir/busy", path: directory }) : error;
  });
}

class InPlaceConversion {
  readonly backups: readonly string[];
  readonly #target: InPlaceTarget;
  readonly #ports: Ports;
  readonly #disk = new RealDisk();
  readonly #snap: string;
  readonly #log: string;
  readonly #guard: string;

  constructor(target: InPlaceTarget, ports: Ports) {
    const { database, log } = memberPaths(target.dataDir, target.walDir);
    this.#target = target;
    this.#ports = ports;
    this.#snap = dirname(database);
    this.#log = log;
    this.#guard = join(log, guardName);
    this.backups = [join(this.#snap, backupName), join(log, backupName)];
  }

  async run(): Promise<void> {
    // "member" means that etcd's log is in place, and "converting" that the guard exists.
    const found = findEtcdFiles(this.#target);
    // Another process may have done the work before this one got the lock.
    if (found !== "member" && found !== "converting") return;
    // Until the first file has moved, etcd may have run just before the guard appeared, so the files are built again.
    const hasMoved = [backupName, `${backupName}.part`].some((name) => existsSync(join(this.#log, name)));
    if (found === "member" || !hasMoved) await this.#build();
    this.#moveToBackup(this.#log, etcdLogFile);
    this.#moveToBackup(this.#snap, etcdSnapFile);
    this.#installStaged(join(this.#snap, stageName));
    this.#installStaged(this.#guard);
  }

  check(): void {
    this.#checkBackups();
    using etcd = new StoppedEtcd(this.#target, { isMigration: true }, this.#ports);
    this.#checkSpace(etcd);
  }

  #checkSpace({ logBytes, database }: StoppedEtcd): void {
    const isOneDisk = statSync(this.#snap).dev === statSync(this.#log).dev;
    checkSpaceForConversion(database, this.#snap, isOneDisk ? logBytes : 0);
    checkFreeSpace(this.#log, logBytes);
  }

  #checkBackups(): void {
    /** A backup directory that exists already, and must not be overwritten. */
    const taken = this.backups.flatMap((path) => [path, `${path}.part`]).find((path) => existsSync(path));
    if (taken !== undefined) throw new DatadirError({ code: "datadir/exists", path: taken });
  }

  async #build(): Promise<void> {
    this.#checkBackups();
    this.#discardStaged();
    this.#ports.onProgress?.({ step: "reading the log", percent: 0, bytes: 0 });
    const etcd = new StoppedEtcd(this.#target, { isMigration: true }, this.#ports);
    try {
      await this.#stage(etcd);
      this.#rename(join(this.#log, stageName), this.#guard);
      etcd.checkUntouched();
    } catch (error) {
      this.#discardStaged();
      throw error;
    } finally {
      etcd.close();
    }
  }

  /** Writes Quorate's database and log into the staging directories. `#installStaged` later moves them into place. */
  async #stage(etcd: StoppedEtcd): Promise<void> {
    const { onProgress } = this.#ports;
    const bytes = etcd.database.dataBytes;
    onProgress?.({ step: "checking free space", percent: 0, bytes });
    this.#checkSpace(etcd);
    const staged = { database: join(this.#snap, stageName, "db"), log: join(this.#log, stageName) };
    this.#create(dirname(staged.database));
    this.#create(staged.log);
    await etcd.writeTo(
      staged,
      (_, fraction) => onProgress?.({ step: "copying the database", percent: Math.floor(fraction * 100), bytes }),
      this.#target.cacheBytes,
    );
    this.#checkQuota(statSync(staged.database).size, bytes);
    this.#ports.beforeChange?.();
    writeMigration(staged.database, etcd.migrationRecord);
    onProgress?.({ step: "replacing the files", percent: 100, bytes });
  }

  /**
   * Refuses a converted database that has grown too near the quota, because one member over its quota stops the writes
   * of the whole cluster. A database that has not grown is no worse off than under etcd.
   */
  #checkQuota(bytes: number, etcdBytes: number): void {
    const { dataDir: path, quotaBytes } = this.#target;
    if (quotaBytes === undefined || bytes <= etcdBytes || quotaForConverted(bytes) <= quotaBytes) return;
    throw new DatadirError({ code: "datadir/over-quota", path, bytes, quotaBytes });
  }

  /** Removes what was built, the guard first and in one step. */
  #discardStaged(): void {
    const stagedLog = join(this.#log, stageName);
    if (existsSync(this.#guard)) this.#rename(this.#guard, stagedLog);
    for (const path of [stagedLog, join(this.#snap, stageName)]) {
      this.#ports.beforeChange?.();
      rmSync(path, { recursive: true, force: true });
    }
  }

  /**
   * Moves etcd's files, which match `names`, into the backup directory. That gets its final name when it is complete,
   * and from then on, files with these names are Quorate's.
   */
  #moveToBackup(directory: string, names: RegExp): void {
    const backup = join(directory, backupName);
    if (existsSync(backup)) return;
    const part = `${backup}.part`;
    if (!existsSync(part)) this.#create(part);
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const to = join(part, entry.name);
      // An etcd that was started by mistake creates an empty database before it fails on the guard.
      if (entry.isDirectory() || !names.test(entry.name) || existsSync(to)) continue;
      this.#rename(join(directory, entry.name), to);
    }
    this.#rename(part, backup);
  }

  #installStaged(stage: string): void {
    if (!existsSync(stage)) return;
    for (const name of readdirSync(stage)) this.#rename(join(stage, name), join(dirname(stage), name));
    this.#ports.beforeChange?.();
    rmdirSync(stage);
    this.#disk.syncDirectory(dirname(stage));
  }

  #create(directory: string): void {
    this.#ports.beforeChange?.();
    mkdirSync(directory, { mode: 0o700 });
    inheritOwner(directory);
    this.#disk.syncDirectory(dirname(directory));
  }

  #rename(from: string, to: string): void {
    this.#ports.beforeChange?.();
    renameSync(from, to);
    for (const directory of new Set([dirname(to), dirname(from)])) this.#disk.syncDirectory(directory);
  }
}
