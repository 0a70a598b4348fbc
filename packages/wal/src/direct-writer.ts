import { closeSync, constants, openSync, writeSync } from "node:fs";

/** Shorter writes go through the system's cache: to wait for the disk once more would cost them more than it saves. */
export const directBytesMin: number = 512 * 1024;
/** A direct write begins and ends at a multiple of this, which disks and file systems ask for. */
export const directBlockBytes = 4096;

const wasmPageBytes = 65_536;
const stageBytes = 4 * 1024 * 1024;

declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer } };

/** What is written passes through here. It has to begin at a page, which only memory for WebAssembly is sure to. */
let stage: Uint8Array | undefined;

/**
 * Writes whole blocks of an open file past the system's cache (`O_DIRECT`, on Linux). A log is not
 * read before the next start, and to find memory for it takes the system longer than to write it.
 * The file has to be synced as after any other write.
 */
export class DirectWriter {
  readonly #file: number;
  #direct: number | undefined;
  #isRefused = constants.O_DIRECT === undefined;

  constructor(descriptor: number) {
    this.#file = descriptor;
  }

  /**
   * @returns how many bytes were written; the rest has to go through the cache.
   * @throws the disk's error.
   */
  write(bytes: Uint8Array, position: number): number {
    if (this.#isRefused) return 0;
    try {
      // By its descriptor, since a segment is renamed while it is open.
      this.#direct ??= openSync(`/proc/self/fd/${this.#file}`, constants.O_WRONLY | constants.O_DIRECT);
      const pages = stageBytes / wasmPageBytes;
      stage ??= new Uint8Array(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer);
    } catch {
      this.#isRefused = true; // Not every system and file system offers it, and nothing depends on it.
      return 0;
    }
    let written = 0;
    try {
      while (written < bytes.length) {
        const piece = bytes.subarray(written, written + stageBytes);
        stage.set(piece);
        const count = writeSync(this.#direct, stage, 0, piece.length, position + written);
        written += count;
        if (count < piece.length) break;
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
      this.#isRefused = true; // This disk has larger blocks.
    }
    return written;
  }

  close(): void {
    if (this.#direct !== undefined) closeSync(this.#direct);
    this.#direct = undefined;
    this.#isRefused = true;
  }
}
