import type { Logger } from "@quorate/common";
import { copyOwnerAndMode, freeBytesOf, inheritOwner, withCode } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import {
  close,
  closeSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { constants } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import process from "node:process";
import { type FileCalls, openScratch, SharedFile, syncPath } from "./file-calls.js";
import { exemptLogIndexFromCopyOnWrite } from "./log-index.js";

// File system helpers for the database and its temporary copies. None of them may open a file that SQLite has open in
// any thread of the process: see `createPrivateFile`.

/**
 * Creates the file with mode 0600 if it does not exist. SQLite gives its -wal and -shm files the same mode.
 *
 * An existing file is never opened. Closing any descriptor of a file releases all of the process's POSIX locks on it,
 * including those of SQLite connections in other threads. Another program that opened the database would then consider
 * itself the only user, and remove the log that SQLite still writes.
 */
export function createPrivateFile(path: string): void {
  try {
    closeSync(openSync(path, "wx", 0o600));
    inheritOwner(path);
  } catch (error) {
    if ((error as { code?: unknown }).code !== "EEXIST") throw error;
  }
}

/** Creates an empty file, replacing any existing one, with the mode and, if permitted, the owner of `model`. */
export function createFileLike(path: string, model: string): void {
  removeFile(path);
  createPrivateFile(path);
  copyOwnerAndMode(path, model);
}

/** The file that SQLite opens for a path: it follows symbolic links. */
export function realPathOf(path: string): string {
  return realpathSync(path);
}

/** Size of a file; 0 when there is none. */
export function fileBytes(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Removes a file, if it is there. */
export function removeFile(path: string): void {
  rmSync(path, { force: true });
}

/**
 * Identifies the file that a path leads to.
 * @returns undefined when the path leads to nothing.
 * @throws the system's error when it cannot tell.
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

const probeBytes = 1_048_576;

/**
 * Tests for free space by writing and removing a file. Its bytes are random, because some file systems store no zeros.
 * @throws the system's error.
 */
export function probeSpace(path: string): void {
  try {
    writeFileSync(path, process.getBuiltinModule("node:crypto").randomBytes(probeBytes), { mode: 0o600, flush: true });
  } finally {
    removeFile(path);
  }
}

/**
 * Keeps files open, so that unlinking them does not free their space until the returned function is called.
 * That function drops SQLite's locks, so call it only after SQLite's connections have been closed.
 */
export function holdFiles(...paths: readonly string[]): () => void {
  const held = paths.flatMap((path) => {
    try {
      return openSync(path, "r");
    } catch {
      return []; // A file that cannot be held is only slower to close.
    }
  });
  return () => {
    for (const file of held) close(file, () => {});
  };
}

const rewrittenBytes = 4_194_304;

/**
 * Overwrites the first `length` bytes of a file with themselves, which marks the pages as dirty. The file must have no
 * POSIX locks. SQLite's log qualifies, because its locks are on the -shm file.
 */
export function rewriteFile(path: string, length: number): void {
  const file = openSync(path, "r+");
  try {
    const chunk = Buffer.allocUnsafeSlow(Math.min(length, rewrittenBytes));
    for (let at = 0; at < length;) {
      const read = readSync(file, chunk, 0, Math.min(chunk.length, length - at), at);
      if (read === 0) return;
      for (let done = 0; done < read;) done += writeSync(file, chunk, done, read - done, at + done);
      at += read;
    }
  } finally {
    closeSync(file);
  }
}

const backupMark = ".backup-";

/** The name of a temporary file beside the database. The suffix distinguishes it from an operator's own copies. */
export function backupPath(path: string, label: number | "link" | "probe"): string {
  return `${path}${backupMark}${label}.quorate-tmp`;
}

/** The name of the file that a defragmentation writes. Backups count from 1, and earlier releases remove this name too. */
export function rewritePath(path: string): string {
  return backupPath(path, 0);
}

/** No rename can replace a mount point. Device numbers do not show every bind mount, but no hard link can cross one. */
export function isMountPoint(path: string): boolean {
  const link = backupPath(path, "link");
  try {
    linkSync(path, link);
    return false;
  } catch (error) {
    return (error as { code?: unknown }).code === "EXDEV";
  } finally {
    removeFile(link);
  }
}

const temporaryName = /^(\d+|link|probe)\.quorate-tmp(-wal|-shm|-journal)?$/;

/** Removes the temporary files of a process that has ended in the middle of a copy or a rewrite. */
export function removeStaleBackups(path: string, logger: Logger): void {
  for (const database of new Set([path, realPathOf(path)])) {
    const prefix = basename(database) + backupMark;
    for (const entry of readdirSync(dirname(database), { withFileTypes: true })) {
      if (!entry.isFile() || !entry.name.startsWith(prefix)) continue;
      const [file, name] = [join(dirname(database), entry.name), entry.name.slice(prefix.length)];
      if (temporaryName.test(name)) {
        removeFile(file);
        logger.info("removed a temporary file of an earlier process", { path: file });
      } else logger.info("kept a file that may be an operator's copy of the database", { path: file });
    }
  }
}

/** A temporary copy has a checksum for each chunk of this size. */
export const checkedChunkBytes = 1024 * 1024;

/** Reads a temporary copy to its end, in chunks of at most `bytes`. With `checksums`, it is verified. */
export async function* readChunks(
  file: SharedFile,
  { bytes, fromByte, checksums }: { bytes: number; fromByte: number; checksums: readonly number[] | undefined },
): AsyncGenerator<Uint8Array> {
  const chunkBytes = checksums === undefined ? bytes : checkedChunkBytes;
  for (let at = fromByte - (checksums === undefined ? 0 : fromByte % chunkBytes); ;) {
    const memory = Buffer.allocUnsafeSlow(chunkBytes);
    const chunk = memory.subarray(0, await file.read(memory, at));
    const { length } = chunk;
    if (checksums !== undefined && checksums[Math.ceil(at / chunkBytes)] !== (length > 0 ? crc32c(chunk) : undefined)) {
      const problem = length > 0 ? "corrupted on disk" : "truncated";
      throw withCode("mvcc/copy-corrupt", new Error(`the temporary copy has been ${problem}`));
    }
    if (length === 0) return;
    for (let from = Math.max(0, fromByte - at); from < length; from += bytes) yield chunk.subarray(from, from + bytes);
    at += length;
  }
}

/**
 * Computes a file's checksums for `readChunks`. Call it before verifying the file, so that they cannot include later
 * corruption.
 */
export function* checksumsOf(descriptor: number, sizeBytes: number): Generator<void, readonly number[]> {
  const memory = Buffer.allocUnsafeSlow(checkedChunkBytes);
  const checksums: number[] = [];
  for (let at = 0; at < sizeBytes; at += memory.length) {
    const length = readSync(descriptor, memory, 0, Math.min(memory.length, sizeBytes - at), at);
    checksums.push(crc32c(memory.subarray(0, length)));
    yield;
  }
  return checksums;
}

export function freeBytesBeside(path: string): number {
  return freeBytesOf(statfsSync(dirname(path))) ?? Number.POSITIVE_INFINITY;
}

/**
 * An unlinked temporary file for a cache. Its reads block, and failures are reported as false instead of being thrown.
 */
export class ScratchFile {
  readonly #file: SharedFile;
  #descriptor = -1;

  constructor(files: FileCalls, path: string) {
    this.#file = new SharedFile(files, openScratch(files, path));
  }

  /** Writes the buffers consecutively. They must not change until `done` runs. */
  write(buffers: readonly Uint8Array[], position: number, done: (isWritten: boolean) => void): void {
    const writing = this.#file.use(async (files, file) => {
      this.#descriptor = file;
      return (await files.write(file, buffers, position)) === buffers.reduce((sum, chunk) => sum + chunk.length, 0);
    });
    writing.then(done, () => done(false));
  }

  /** Fills `bytes`. @returns false when that cannot be done. */
  read(bytes: Uint8Array, position: number): boolean {
    try {
      return readSync(this.#descriptor, bytes, 0, bytes.length, position) === bytes.length;
    } catch {
      return false; // The caller reads the data from the database instead.
    }
  }

  close(): void {
    void this.#file.close();
  }
}

/**
 * Renames the file `by` to `path`. The old file's -wal, -shm and -journal files are durably removed first, because
 * SQLite would otherwise apply them to the new file.
 */
export function replaceFile({ path, by }: { path: string; by: string }): void {
  if (isMountPoint(path)) {
    const reason = `${path} is a mount point, so no other file can replace it; mount its directory instead`;
    throw withCode("mvcc/mount-point", new Error(reason));
  }
  for (const companion of ["-wal", "-shm", "-journal"]) {
    removeFile(path + companion);
    removeFile(by + companion);
  }
  syncPath(dirname(path));
  const closeOldFile = holdFiles(path);
  renameSync(by, path);
  closeOldFile();
  syncPath(dirname(path));
  if (dirname(by) !== dirname(path)) syncPath(dirname(by));
  exemptLogIndexFromCopyOnWrite(path);
}

/** Syncs a file that is not open elsewhere, and its directory entry. */
export function syncFile(path: string): void {
  syncPath(path);
  syncPath(dirname(path));
}

/** Creates a directory and its missing parents with mode 0700, so that they survive a power failure. */
export function makeDirectory(path: string): void {
  const directory = resolve(path);
  const first = mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let created = directory; created.length >= first.length; created = dirname(created)) syncPath(dirname(created));
}
