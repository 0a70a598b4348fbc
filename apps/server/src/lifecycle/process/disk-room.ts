import { join } from "node:path";
import type { Clock, Logger } from "@quorate/common";
import { realSpaceFiles, type SpaceFiles } from "../../ports/space-files.js";

/**
 * The size of a ballast file, which a start deletes on a full disk. It covers opening the database and the first
 * entries.
 */
const spareBytes = 4_194_304;
/** With less free space, writes are rejected. It exceeds what one request needs in the WAL and the database. */
const roomBytesMin = 8_388_608;
/** The size of the test write at a start. A quota or a lack of inodes does not show in `statfs`, only in a write. */
const startBytes = 131_072;
/** The disks are checked once a second, or less often while they have space for that many seconds of fast writes. */
const look = { msMin: 1000, msMax: 10_000, bytesPerMs: 1_000_000 };
/**
 * How long the result of a test write is reused while `statfs` stays low. A failed one briefly takes the last free
 * space.
 */
const probeValidMs = { written: 60_000, full: 5000 };
const spareName = "spare-room";
const probeName = "space-probe";

type RoomPorts = Readonly<{ clock: Clock; logger: Logger; spaceFiles?: SpaceFiles }>;

/** The result of a test write of `roomBytesMin`, and the reported free space that caused it. */
type Probe = Readonly<{ isFull: boolean; freeBytes: number; validUntilMs: number }>;

/**
 * Monitors the free space on a member's disks, so that writes are rejected before the WAL or the database runs out of
 * space, and deletions and compactions remain possible.
 *
 * The free space that the file system reports is only a hint: FUSE, 9p and ramfs report zero, and root may use reserved
 * blocks. So a low value counts only when a test write confirms it. A value that is too high does no harm, since the
 * WAL and the database wait for space by themselves.
 */
export class DiskRoom {
  readonly #directories: readonly string[];
  readonly #spare: string;
  readonly #ports: RoomPorts;
  readonly #files: SpaceFiles;
  readonly #probes = new Map<string, Probe>();
  #nextLookMs = 0;
  #leastFreeBytes = 0;
  #looking: Promise<void> | undefined;
  #hasRoom = true;
  #freeBytes: number | undefined;

  /**
   * @param directories existing directories: first the database's, which holds the ballast file, and then the WAL's.
   */
  constructor(directories: readonly [string, ...string[]], ports: RoomPorts) {
    this.#directories = directories;
    this.#spare = join(directories[0], spareName);
    this.#ports = ports;
    this.#files = ports.spaceFiles ?? realSpaceFiles;
  }

  /**
   * Call it before the WAL and the database are opened. It deletes the ballast file if a disk is full, or else creates
   * it.
   */
  async start(): Promise<void> {
    await Promise.all(this.#directories.map((directory) => this.#files.remove(join(directory, probeName))));
    await this.look();
    const [home] = this.#directories as [string];
    if (this.#hasRoom && (await this.#fits(home, startBytes))) await this.#keepSpare();
    else await this.#files.remove(this.#spare);
  }

  /** The result of the last check. It starts the next one when that is due, and never waits for the disk. */
  hasRoom(): boolean {
    if (this.#looking === undefined && this.#ports.clock.monotonicMs() >= this.#nextLookMs) void this.look();
    return this.#hasRoom;
  }

  /** Free space on the database's disk at the last check. Undefined if it is not reported, or has proved wrong. */
  freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  /** Checks the disks now. Only one check runs at a time, however long a disk stalls. */
  look(): Promise<void> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined;
      const safeMs = Math.min(this.#leastFreeBytes / look.bytesPerMs, look.msMax);
      this.#nextLookMs = this.#ports.clock.monotonicMs() + Math.max(look.msMin, safeMs);
    });
    return this.#looking;
  }

  async #look(): Promise<void> {
    const { logger } = this.#ports;
    this.#leastFreeBytes = Number.POSITIVE_INFINITY;
    for (const path of this.#directories) {
      const freeBytes = await this.#files.freeBytes(path);
      this.#leastFreeBytes = Math.min(this.#leastFreeBytes, freeBytes ?? 0);
      const isFull = freeBytes !== undefined && (await this.#isFull(path, freeBytes));
      if (path === this.#directories[0])
        this.#freeBytes = isFull || Number(freeBytes) >= roomBytesMin ? freeBytes : undefined;
      if (!isFull) continue;
      const fields = { path, "free-bytes": freeBytes, "needed-bytes": roomBytesMin };
      if (this.#hasRoom) logger.error("the disk is full; writes are refused until there is room", fields);
      this.#hasRoom = false;
      return;
    }
    if (this.#hasRoom) return;
    this.#hasRoom = true;
    logger.info("the disk has room again; writes are taken", { "needed-bytes": roomBytesMin });
    await this.#keepSpare();
  }

  async #isFull(directory: string, freeBytes: number): Promise<boolean> {
    if (freeBytes >= roomBytesMin) {
      this.#probes.delete(directory);
      return false;
    }
    const { clock } = this.#ports;
    const last = this.#probes.get(directory);
    // If the reported space has shrunk since a successful test write, the disk may really be full by now.
    const isValid = last !== undefined && (last.isFull || freeBytes > last.freeBytes - roomBytesMin / 8);
    if (isValid && clock.monotonicMs() < last.validUntilMs) return last.isFull;
    const isFull = !(await this.#fits(directory, roomBytesMin));
    const validUntilMs = clock.monotonicMs() + (isFull ? probeValidMs.full : probeValidMs.written);
    this.#probes.set(directory, { isFull, freeBytes, validUntilMs });
    return isFull;
  }

  async #fits(directory: string, bytes: number): Promise<boolean> {
    const path = join(directory, probeName);
    const outcome = await this.#files.write(path, bytes, { isSynced: bytes > startBytes });
    await this.#files.remove(path);
    // Another failure says nothing about space; the log and the database report their own.
    return outcome !== "no-space";
  }

  /** Best effort: a member also runs without the ballast file. */
  async #keepSpare(): Promise<void> {
    if ((await this.#files.size(this.#spare)) === spareBytes) return;
    const outcome = await this.#files.write(this.#spare, spareBytes, { isSynced: false });
    if (outcome !== "written") await this.#files.remove(this.#spare);
  }
}
