import {
  closeSync,
  existsSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statSync,
  unlinkSync,
  writeSync,
  writevSync,
} from "node:fs";
import { constants } from "node:os";
import type { Disk, DiskFile } from "@quorate/common";
import { inheritOwner, withCode } from "@quorate/common/internal";

const flags = { create: "wx+", read: "r", write: "r+" } as const;

/** The real file system. Every method blocks the calling thread, and `sync` calls back before it returns. */
export class RealDisk implements Disk {
  list(directory: string): readonly string[] {
    return readdirSync(directory).sort();
  }

  exists(path: string): boolean {
    return existsSync(path);
  }

  makeDirectory(directory: string): void {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
  }

  open(path: string, mode: "create" | "read" | "write"): RealDiskFile {
    const descriptor = openSync(path, flags[mode], 0o600);
    // When run as root, give the new file to the user who owns the data in its directory.
    if (mode === "create") inheritOwner(path);
    return new RealDiskFile(descriptor);
  }

  rename(from: string, to: string): void {
    renameSync(from, to);
  }

  remove(path: string): void {
    unlinkSync(path);
  }

  syncDirectory(directory: string): void {
    const descriptor = openSync(directory, "r");
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}

/**
 * Returns the device and inode numbers of a path. The inode number of an open file is never reused.
 * @returns undefined if the path does not exist.
 * @throws the system's error if the lookup fails for another reason.
 */
export function identifyFile(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch (error) {
    const { code, errno = 0 } = error as NodeJS.ErrnoException;
    // Node has no code for a stale NFS handle.
    if (code === "ENOENT" || code === "ENOTDIR" || -errno === constants.errno.ESTALE) return undefined;
    throw error;
  }
}

/** Writes all bytes, or throws the reason. */
function writeAt(descriptor: number, bytes: Uint8Array, position: number): void {
  let written = 0;
  while (written < bytes.length) {
    written += writeSync(descriptor, bytes, written, bytes.length - written, position + written);
  }
}

/** A file of the machine's disk. */
export class RealDiskFile implements DiskFile {
  readonly #descriptor: number;
  /** After a change of size, `sync` uses fsync instead of fdatasync. */
  #isSizeChanged = false;
  #isClosed = false;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  /** The file descriptor, or undefined while a change of size is not synced, when fdatasync would not be enough. */
  get descriptorIfSizeSynced(): number | undefined {
    return this.#isSizeChanged ? undefined : this.#descriptor;
  }

  size(): number {
    return fstatSync(this.#descriptor).size;
  }

  /** Bytes of the disk that the file takes up; less than its size while it has holes. */
  allocatedBytes(): number {
    return fstatSync(this.#descriptor).blocks * 512;
  }

  /** Reads into `spare` if that buffer is large enough, and otherwise into a new one. */
  read(position: number, length: number, spare?: Uint8Array): Uint8Array {
    const bytes = spare !== undefined && spare.length >= length ? spare : Buffer.allocUnsafeSlow(length);
    let filled = 0;
    while (filled < length) {
      const count = readSync(this.#descriptor, bytes, filled, length - filled, position + filled);
      if (count === 0) break;
      filled += count;
    }
    return new Uint8Array(bytes.buffer, bytes.byteOffset, filled);
  }

  write(position: number, chunks: readonly Uint8Array[]): void {
    let length = 0;
    for (const chunk of chunks) length += chunk.length;
    const [first] = chunks;
    if (chunks.length === 1 && first !== undefined) return writeAt(this.#descriptor, first, position);
    let written = writevSync(this.#descriptor, [...chunks], position);
    if (written === length) return;
    // A short write: the rest goes out piece by piece, so that either all is written or the reason is thrown.
    let at = 0;
    for (const chunk of chunks) {
      while (written < at + chunk.length) {
        const from = written - at;
        written += writeSync(this.#descriptor, chunk, from, chunk.length - from, position + written);
      }
      at += chunk.length;
    }
  }

  allocate(bytes: number): void {
    if (this.size() >= bytes) return;
    ftruncateSync(this.#descriptor, bytes);
    this.#isSizeChanged = true;
  }

  truncate(bytes: number): void {
    ftruncateSync(this.#descriptor, bytes);
    this.#isSizeChanged = true;
  }

  sync(done: (failure: Error | undefined) => void): void {
    let failure: Error | undefined;
    try {
      if (this.#isSizeChanged) fsyncSync(this.#descriptor);
      else fdatasyncSync(this.#descriptor);
      this.#isSizeChanged = false;
    } catch (error) {
      failure = error instanceof Error ? error : withCode("wal/write-failed", new Error(String(error)));
    }
    done(failure);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    closeSync(this.#descriptor);
  }
}
