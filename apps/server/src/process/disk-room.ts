import { randomFillSync } from "node:crypto";
import { closeSync, existsSync, openSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Clock, Logger } from "@quorate/common";

/** Kept on the disk for a start that finds it full: what opening a database and its first entries take. */
const spareBytes = 4_194_304;
/** With less than this writes of clients are refused. It is more than one request and what it costs in log and database. */
const roomBytesMin = 8_388_608;
const lookMs = 1000;
const spareName = "spare-room";

type RoomPorts = Readonly<{ clock: Clock; logger: Logger; freeBytes?: (directory: string) => number }>;

/**
 * Watches the room on the disks of a member. On a full disk it starts and serves reads, and takes writes again when there is room: a log or a database that meets the end of
 * the disk in the middle of a write could only stop.
 */
export class DiskRoom {
  readonly #directories: readonly string[];
  readonly #ports: RoomPorts;
  readonly #freeBytes: (directory: string) => number;
  #nextLookMs = 0;
  #hasRoom = true;

  /**
   * Gives the spare room back to a disk that is full, or keeps it for later.
   * @param directories the database's first, where the spare room is, and the log's. They exist.
   */
  constructor(directories: readonly [string, ...string[]], ports: RoomPorts) {
    this.#directories = directories;
    this.#ports = ports;
    this.#freeBytes = ports.freeBytes ?? freeBytesOf;
    const spare = join(directories[0], spareName);
    if (this.#leastFree().bytes < roomBytesMin) rmSync(spare, { force: true });
    else if (!existsSync(spare)) writeSpare(spare);
    this.hasRoom(); // says at once what is missing
  }

  /** Whether the disks have room for what clients write. Looks once a second. */
  hasRoom(): boolean {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#nextLookMs) return this.#hasRoom;
    this.#nextLookMs = nowMs + lookMs;
    const { directory, bytes } = this.#leastFree();
    const hasRoom = bytes >= roomBytesMin;
    if (hasRoom !== this.#hasRoom) {
      const fields = { path: directory, "free-bytes": bytes, "needed-bytes": roomBytesMin };
      if (hasRoom) this.#ports.logger.info("the disk has room again; writes are taken", fields);
      else this.#ports.logger.error("the disk is full; writes are refused until there is room", fields);
    }
    this.#hasRoom = hasRoom;
    return hasRoom;
  }

  #leastFree(): { directory: string; bytes: number } {
    const found = this.#directories.map((directory) => ({ directory, bytes: this.#freeBytes(directory) }));
    return found.reduce((least, one) => (one.bytes < least.bytes ? one : least));
  }
}

/** Random, since some file systems keep no room for zeros. In pieces, since a start would take long to get the memory for all. */
function writeSpare(path: string): void {
  const piece = new Uint8Array(spareBytes / 16);
  const file = openSync(path, "w", 0o600);
  try {
    for (let at = 0; at < spareBytes; at += piece.length) writeFileSync(file, randomFillSync(piece));
  } finally {
    closeSync(file);
  }
}

/** What a file system that does not tell has counts as enough. */
function freeBytesOf(directory: string): number {
  try {
    const { bavail, bsize } = statfsSync(directory);
    return bavail * bsize;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
