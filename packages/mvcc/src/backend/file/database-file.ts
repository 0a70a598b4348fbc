import { openSync, readSync } from "node:fs";
import type { Clock } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { freeInSteps, reopenRemoved } from "./free-in-steps.js";
import { backgroundCalls, type FileCalls } from "./file-calls.js";

/** The size of one preload read. Only one is in flight, so the syncs of the Raft WAL wait behind little I/O. */
const preloadedChunkBytes = 256 * 1024;

/** A running read of the whole file into the page cache, and the bytes that it has yet to read. */
export type Preloading = Readonly<{ restBytes: number; ended: Promise<void> }>;

/**
 * Reads the bytes of a database that SQLite has open. Closing any descriptor of a file drops all POSIX
 * locks of the process on it, so this one stays open until the store has closed or replaced the file.
 */
export class DatabaseFile {
  readonly #path: string;
  readonly #files: FileCalls;
  readonly #reads = new Set<Promise<unknown>>();
  #descriptor: number | undefined;
  #isClosed = false;
  #preloading: { restBytes: number; readonly ended: Promise<void> } | undefined;

  constructor(path: string, files = backgroundCalls) {
    this.#files = files;
    this.#path = path;
  }

  /** The file descriptor, which is valid in every thread until `close`. */
  get descriptor(): number {
    if (this.#isClosed) throw withCode("mvcc/closed", new Error("the database file is closed"));
    this.#descriptor ??= openSync(this.#path, "r");
    return this.#descriptor;
  }

  /**
   * Opens the file before it is replaced, so that its space is freed by `close`, which blocks none of the store's
   * threads.
   */
  hold(): void {
    try {
      void this.descriptor;
    } catch {
      // The last connection frees the space instead.
    }
  }

  /** Defined while the whole file is being preloaded. */
  get preloading(): Preloading | undefined {
    return this.#preloading;
  }

  /** Reads the file in order, up to `bytesMax`, so that later reads in key order find it in the page cache. Never rejects. */
  async preload({ fileBytes, bytesMax }: Readonly<{ fileBytes: number; bytesMax: number }>): Promise<void> {
    const bytes = Math.min(fileBytes, bytesMax);
    if (bytes < preloadedChunkBytes) return;
    const chunk = Buffer.allocUnsafeSlow(preloadedChunkBytes);
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const progress = { restBytes: bytes, ended };
    if (bytes === fileBytes) this.#preloading = progress;
    try {
      for (; progress.restBytes > 0; progress.restBytes -= chunk.length)
        await this.read(chunk, bytes - progress.restBytes);
    } catch {
      // The file has been closed, or has an unreadable sector, which the read that needs it reports.
    }
    this.#preloading = undefined;
    end();
  }

  /** @returns the number of bytes. */
  async read(into: Uint8Array, position: number): Promise<number> {
    const reading = this.#files.read(this.descriptor, into, position);
    this.#reads.add(reading);
    try {
      return await reading;
    } finally {
      this.#reads.delete(reading);
    }
  }

  /**
   * Call it after SQLite's connections have been closed, or the file has been unlinked.
   * @param replaced given if another file has replaced this one. Its space is then freed gradually.
   */
  async close(replaced?: Readonly<{ clock: Clock }>): Promise<void> {
    const descriptor = this.#descriptor;
    this.#isClosed = true;
    this.#descriptor = undefined;
    if (descriptor === undefined) return;
    if (this.#files !== backgroundCalls) return this.#files.close(descriptor);
    await Promise.allSettled(this.#reads);
    const removed = replaced && (await reopenRemoved(descriptor));
    await this.#files.close(descriptor);
    if (replaced !== undefined && removed !== undefined) await freeInSteps(removed, replaced.clock);
  }
}

/** As `DatabaseFile.read`, in a thread that may block. */
export function readBlocking(descriptor: number, into: Uint8Array, position: number): number {
  return readSync(descriptor, into, 0, into.length, position);
}
