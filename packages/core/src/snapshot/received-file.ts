import { existsSync, readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { collectGarbage, free, type Logger, type LogIndex } from "@quorate/common";
import { inspectDatabase } from "@quorate/mvcc";
import type { SharedFile } from "@quorate/mvcc/internal";
import type { FileOperationQueue } from "./file-operation-queue.js";

/**
 * Bytes that are written between two syncs. This keeps the final sync short, and with it the wait of other writes to
 * the disk.
 */
const syncEveryBytes = 4_194_304;
const suffix = ".snap.db";

/**
 * The path of a received database until it is installed: `<index>.snap.db` beside this member's database, as in etcd.
 */
export function receivedPath(databasePath: string, index: LogIndex): string {
  return join(dirname(databasePath), `${index.toString(16).padStart(16, "0")}${suffix}`);
}

/** Whether a file is a database that is being received from a Quorate member. */
export function isPartial(path: string): boolean {
  return /^[\da-f]{16}\.snap\.db\.part$/.test(basename(path));
}

/** Whether a file is a complete received database. etcd uses the same names, so the content must match the name. */
export function isReceived(path: string): boolean {
  const index = /^([\da-f]{16})\.snap\.db$/.exec(basename(path))?.[1];
  try {
    return index !== undefined && inspectDatabase(path).applied.index === Number.parseInt(index, 16);
  } catch {
    return false;
  }
}

/** The temporary files of a snapshot that is exchanged with an etcd member. */
const exchangedName = /^etcd-(upload|converted|download)\.snap\.db\.part(-wal|-shm|-journal)?$/;

/** Removes the received databases beside this member's own, at a start. */
export function purgeReceived(databasePath: string, logger: Logger): void {
  const directory = dirname(databasePath);
  for (const name of existsSync(directory) ? readdirSync(directory) : []) {
    const path = join(directory, name);
    if (isPartial(path) || exchangedName.test(name) || isReceived(path)) {
      rmSync(path, { force: true });
      logger.info("removed a temporary file of an earlier process", { path });
    } else if (name.endsWith(suffix))
      logger.info("kept a file that may be an operator's copy of the database", { path });
  }
}

/**
 * A database that is being received. It gets its final name when it is complete, verified and on
 * disk.
 */
export class ReceivedFile {
  /** Its final path. */
  readonly path: string;
  /** Where the file is until it is complete. */
  readonly partialPath: string;
  /** Bytes received so far. */
  bytes = 0;
  readonly #fileQueue: FileOperationQueue;
  readonly #file: SharedFile;
  #syncedBytes = 0;
  #isClosed = false;

  constructor(path: string, fileQueue: FileOperationQueue) {
    this.path = path;
    this.partialPath = `${path}.part`;
    this.#fileQueue = fileQueue;
    this.#file = fileQueue.create(this.partialPath);
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let from = 0; from < chunk.length;) {
      this.#checkOpen();
      const written = await this.#file.use((files, file) => files.write(file, [chunk.subarray(from)], this.bytes));
      from += written;
      this.bytes += written;
    }
    // This releases the chunk's memory at once, so the caller must not use the chunk again.
    free(chunk);
    if (this.bytes - this.#syncedBytes < syncEveryBytes) return;
    this.#syncedBytes = this.bytes;
    collectGarbage("young"); // Frees the network's buffers. Left to itself, V8 would collect the whole heap.
    await this.#file.startSync();
  }

  /** Replaces the content by moving a synced file of this size here. */
  async moveFrom(path: string, bytes: number): Promise<void> {
    this.#checkOpen();
    await this.#fileQueue.rename(path, this.partialPath);
    this.bytes = bytes;
  }

  /**
   * Makes the file durable and gives it its final name.
   * @param check throws when the database is not the expected one.
   * @throws what `check` throws, and when the file was discarded meanwhile. The caller then discards it.
   */
  async finish(check: (partialPath: string) => void): Promise<void> {
    await this.#file.startSync();
    await this.#file.whenSynced().finally(() => this.#checkOpen());
    check(this.partialPath);
    this.#isClosed = true;
    await Promise.all([this.#file.close(), this.#fileQueue.rename(this.partialPath, this.path)]);
  }

  /**
   * Removes the file, and waits for a running write. It never rejects: a leftover is removed before the next snapshot.
   */
  async discard(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await Promise.all([this.#fileQueue.remove(this.partialPath), this.#file.close()]);
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error("the snapshot was discarded: another one has begun, or the member stops");
  }
}
