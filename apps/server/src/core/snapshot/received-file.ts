import { existsSync, readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { free, type Logger, type LogIndex } from "@quorate/common";
import type { FileWork } from "./file-work.js";

/**
 * Bytes that are written between two syncs: the last sync is short then, and so is the wait of
 * other writes to the disk.
 */
const syncEveryBytes = 4_194_304;
const suffix = ".snap.db";

/**
 * Where a received database waits until it replaces this member's own: `<index>.snap.db` beside it,
 * as in etcd.
 */
export function receivedPath(databasePath: string, index: LogIndex): string {
  return join(dirname(databasePath), `${index.toString(16).padStart(16, "0")}${suffix}`);
}

/** Whether a file is a received database, complete or not. */
export function isReceived(path: string): boolean {
  return /^[\da-f]{16}\.snap\.db(\.part)?$/.test(basename(path));
}

/** Removes the received databases beside this member's own, at a start. */
export function purgeReceived(databasePath: string, logger: Logger): void {
  const directory = dirname(databasePath);
  for (const name of existsSync(directory) ? readdirSync(directory).filter(isReceived) : []) {
    rmSync(join(directory, name), { force: true });
    logger.info("removed a temporary file of an earlier process", { path: join(directory, name) });
  }
}

/**
 * A database that is being received. It gets its final name when it is complete, verified and on
 * disk.
 */
export class ReceivedFile {
  /** Its final place. */
  readonly path: string;
  readonly #part: string;
  readonly #work: FileWork;
  readonly #file: Promise<number>;
  #bytes = 0;
  #syncedBytes = 0;
  #syncing: Promise<void> | undefined;
  #isClosed = false;

  constructor(path: string, work: FileWork) {
    this.path = path;
    this.#part = `${path}.part`;
    this.#work = work;
    this.#file = work.create(this.#part);
    this.#file.catch(() => {}); // The first write is told.
  }

  /** Bytes received so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Where the file is until it is complete. */
  get part(): string {
    return this.#part;
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let from = 0; from < chunk.length; ) {
      const written = await this.#do((file) => this.#work.write(file, chunk.subarray(from), this.#bytes));
      from += written;
      this.#bytes += written;
    }
    free(chunk);
    if (this.#bytes - this.#syncedBytes >= syncEveryBytes) await this.#startSync();
  }

  /**
   * Makes the file durable and gives it its final name.
   * @param check throws when the database is not the expected one, which removes it.
   * @throws what `check` throws, and when the file was discarded meanwhile.
   */
  async finish(check: (part: string) => void): Promise<void> {
    try {
      await this.#startSync();
      await this.#syncing;
      if (this.#isClosed) throw discarded();
      check(this.#part);
    } catch (error) {
      await this.discard();
      throw error;
    }
    await Promise.all([this.#close(), this.#work.rename(this.#part, this.path)]);
  }

  /** Removes the file, after a write that is going on. Never rejects: what stays is removed before the next snapshot. */
  async discard(): Promise<void> {
    if (!this.#isClosed) await Promise.allSettled([this.#work.remove(this.#part), this.#close()]);
  }

  async #close(): Promise<void> {
    this.#isClosed = true;
    await this.#work.close(await this.#file);
  }

  /** Waits for the sync before. The new one runs while further bytes are written. */
  async #startSync(): Promise<void> {
    await this.#syncing;
    this.#syncedBytes = this.#bytes;
    this.#syncing = this.#do((file) => this.#work.sync(file));
    this.#syncing.catch(() => {}); // The next call is told.
  }

  async #do<T>(work: (file: number) => Promise<T>): Promise<T> {
    const file = await this.#file;
    if (this.#isClosed) throw discarded();
    return work(file);
  }
}

function discarded(): Error {
  return new Error("the snapshot was discarded: another one has begun, or the member stops");
}
