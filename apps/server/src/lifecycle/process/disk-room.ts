import { join } from "node:path";
import type { Clock, Logger } from "@quorate/common";
import { realSpaceFiles, type SpaceFiles } from "../../ports/space-files.js";

/** Kept on the disk for a start that finds it full: what opening a database and its first entries take. */
const spareBytes = 4_194_304;
/** With less than this writes of clients are refused. It is more than one request and what it costs in log and database. */
const roomBytesMin = 8_388_608;
/** A start needs this much at once. A quota or a lack of inodes shows in no figure, only in a write. */
const startBytes = 131_072;
/** The disks are checked once a second, or less often while they have space for that many seconds of fast writes. */
const look = { msMin: 1000, msMax: 10_000, bytesPerMs: 1_000_000 };
/** How long the result of a test write counts while the figure stays low. A failed one takes the last space for a moment. */
const probeValidMs = { written: 60_000, full: 5000 };
const spareName = "spare-room";
const probeName = "space-probe";

type RoomPorts = Readonly<{ clock: Clock; logger: Logger; spaceFiles?: SpaceFiles }>;

/** A test write of `roomBytesMin`, and the figure that was the reason for it. */
type Probe = Readonly<{ isFull: boolean; freeBytes: number; validUntilMs: number }>;

/**
 * Watches the free space on the disks of a member, so that clients are refused before the log or
 * the database meets the end of the disk, and deletions and compactions still have some.
 *
 * The file system's figure is only a hint: FUSE, 9p and ramfs report zero, and root may use
 * reserved blocks. A low figure counts when a test write confirms it. A figure that is too high
 * does no harm, since the log and the database wait for space by themselves.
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

  /** @param directories the database's first, where the spare file is, and the log's. They exist. */
  constructor(directories: readonly [string, ...string[]], ports: RoomPorts) {
    this.#directories = directories;
    this.#spare = join(directories[0], spareName);
    this.#ports = ports;
    this.#files = ports.spaceFiles ?? realSpaceFiles;
  }

  /** Before log and database are opened: removes the spare file if a disk is full, or makes it for later. */
  async start(): Promise<void> {
    await Promise.all(this.#directories.map((directory) => this.#files.remove(join(directory, probeName))));
    await this.look();
    const [home] = this.#directories as [string];
    if (this.#hasRoom && (await this.#fits(home, startBytes))) await this.#keepSpare();
    else await this.#files.remove(this.#spare);
  }

  /** The result of the last look. Starts the next one when it is due, and never waits for the disk. */
  hasRoom(): boolean {
    if (this.#looking === undefined && this.#ports.clock.monotonicMs() >= this.#nextLookMs) void this.look();
    return this.#hasRoom;
  }

  /** Free space on the database's disk at the last look. Undefined where the figure is missing or has proved wrong. */
  freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  /** Looks at the disks now. One look runs at a time, however long a disk stalls. */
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
    // A figure that has fallen since a successful write may be right by now.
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

  /** The spare file is a convenience: a member runs without it. */
  async #keepSpare(): Promise<void> {
    if ((await this.#files.size(this.#spare)) === spareBytes) return;
    const outcome = await this.#files.write(this.#spare, spareBytes, { isSynced: false });
    if (outcome !== "written") await this.#files.remove(this.#spare);
  }
}
