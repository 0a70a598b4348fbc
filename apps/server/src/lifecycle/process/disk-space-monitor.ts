import { join } from "node:path";
import type { Clock, Logger } from "@quorate/common";
import { realSpaceFiles, type Space, type SpaceFiles } from "../../ports/space-files.js";

/**
 * The size of a ballast file, which a start deletes on a full disk. It covers opening the database and the first
 * entries.
 */
const ballastBytes = 4_194_304;
/** With less free space, writes are rejected. It exceeds what one request needs in the WAL and the database. */
const freeBytesMin = 8_388_608;
/** The size of the test write at a start. A quota or a lack of inodes does not show in `statfs`, only in a write. */
const startProbeBytes = 131_072;
/** The disks are checked once a second, or less often while they have space for that many seconds of fast writes. */
const check = { msMin: 1000, msMax: 10_000, bytesPerMs: 1_000_000 };
/**
 * How long the result of a test write is reused while `statfs` stays low. A failed one briefly takes the last free
 * space.
 */
const probeValidMs = { written: 60_000, full: 5000 };
const ballastFileName = "spare-room";
const probeName = "space-probe";

type MonitorPorts = Readonly<{ clock: Clock; logger: Logger; spaceFiles?: SpaceFiles }>;

/** The result of a test write of `freeBytesMin`, and the reported free space that caused it. */
type Probe = Readonly<{ isFull: boolean; freeBytes: number; validUntilMs: number }>;

/**
 * Monitors the free space on a member's disks, so that writes are rejected before the WAL or the database runs out of
 * space, and deletions and compactions remain possible.
 *
 * The free space that the file system reports is only a hint: FUSE, 9p and ramfs report zero, and root may use reserved
 * blocks. So a low value counts only when a test write confirms it. A value that is too high does no harm, since the
 * WAL and the database wait for space by themselves.
 */
export class DiskSpaceMonitor {
  readonly #directories: readonly string[];
  readonly #ballastPath: string;
  readonly #ports: MonitorPorts;
  readonly #files: SpaceFiles;
  readonly #probes = new Map<string, Probe>();
  #nextCheckMs = 0;
  #leastFreeBytes = 0;
  #runningCheck: Promise<void> | undefined;
  #hasFreeSpace = true;
  readonly #spaces = new Map<string, Space | undefined>();

  /**
   * @param directories existing directories: first the database's, which holds the ballast file, and then the WAL's.
   */
  constructor(directories: readonly [string, ...string[]], ports: MonitorPorts) {
    this.#directories = directories;
    this.#ballastPath = join(directories[0], ballastFileName);
    this.#ports = ports;
    this.#files = ports.spaceFiles ?? realSpaceFiles;
  }

  /**
   * Call it before the WAL and the database are opened. It deletes the ballast file if a disk is full, or else creates
   * it.
   */
  async start(): Promise<void> {
    await Promise.all(this.#directories.map((directory) => this.#files.remove(join(directory, probeName))));
    await this.check();
    const [databaseDirectory] = this.#directories as [string];
    if (this.#hasFreeSpace && (await this.#canWrite(databaseDirectory, startProbeBytes))) await this.#ensureBallast();
    else await this.#files.remove(this.#ballastPath);
  }

  /** The result of the last check. It starts the next one when that is due, and never waits for the disk. */
  hasFreeSpace(): boolean {
    if (this.#runningCheck === undefined && this.#ports.clock.monotonicMs() >= this.#nextCheckMs) void this.check();
    return this.#hasFreeSpace;
  }

  /** Free space on the database's disk at the last check. Undefined if it is not reported, or has proved wrong. */
  freeBytes(): number | undefined {
    return this.spaceOf(this.#directories[0] as string)?.freeBytes;
  }

  /** The space of a directory's disk at the last check. Undefined if it is not reported, or has proved wrong. */
  spaceOf(directory: string): Space | undefined {
    return this.#spaces.get(directory);
  }

  /** Checks the disks now. Only one check runs at a time, however long a disk stalls. */
  check(): Promise<void> {
    this.#runningCheck ??= this.#check().finally(() => {
      this.#runningCheck = undefined;
      const safeMs = Math.min(this.#leastFreeBytes / check.bytesPerMs, check.msMax);
      this.#nextCheckMs = this.#ports.clock.monotonicMs() + Math.max(check.msMin, safeMs);
    });
    return this.#runningCheck;
  }

  async #check(): Promise<void> {
    const { logger } = this.#ports;
    this.#leastFreeBytes = Number.POSITIVE_INFINITY;
    for (const path of this.#directories) {
      const space = await this.#files.measure(path);
      const freeBytes = space?.freeBytes;
      this.#leastFreeBytes = Math.min(this.#leastFreeBytes, freeBytes ?? 0);
      const isFull = freeBytes !== undefined && (await this.#isFull(path, freeBytes));
      this.#spaces.set(path, isFull || Number(freeBytes) >= freeBytesMin ? space : undefined);
      if (!isFull) continue;
      const fields = { path, "free-bytes": freeBytes, "needed-bytes": freeBytesMin };
      if (this.#hasFreeSpace) logger.error("the disk is full; writes are refused until there is room", fields);
      this.#hasFreeSpace = false;
      return;
    }
    if (this.#hasFreeSpace) return;
    this.#hasFreeSpace = true;
    logger.info("the disk has room again; writes are taken", { "needed-bytes": freeBytesMin });
    await this.#ensureBallast();
  }

  async #isFull(directory: string, freeBytes: number): Promise<boolean> {
    if (freeBytes >= freeBytesMin) {
      this.#probes.delete(directory);
      return false;
    }
    const { clock } = this.#ports;
    const last = this.#probes.get(directory);
    // If the reported space has shrunk since a successful test write, the disk may really be full by now.
    const isValid = last !== undefined && (last.isFull || freeBytes > last.freeBytes - freeBytesMin / 8);
    if (isValid && clock.monotonicMs() < last.validUntilMs) return last.isFull;
    const isFull = !(await this.#canWrite(directory, freeBytesMin));
    const validUntilMs = clock.monotonicMs() + (isFull ? probeValidMs.full : probeValidMs.written);
    this.#probes.set(directory, { isFull, freeBytes, validUntilMs });
    return isFull;
  }

  async #canWrite(directory: string, bytes: number): Promise<boolean> {
    const path = join(directory, probeName);
    const outcome = await this.#files.write(path, bytes, { isSynced: bytes > startProbeBytes });
    await this.#files.remove(path);
    // Another failure says nothing about space; the log and the database report their own.
    return outcome !== "no-space";
  }

  /** Best effort: a member also runs without the ballast file. */
  async #ensureBallast(): Promise<void> {
    if ((await this.#files.size(this.#ballastPath)) === ballastBytes) return;
    const outcome = await this.#files.write(this.#ballastPath, ballastBytes, { isSynced: false });
    if (outcome !== "written") await this.#files.remove(this.#ballastPath);
  }
}
