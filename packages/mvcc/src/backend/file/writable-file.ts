import { closeSync, fdatasyncSync, openSync, readSync, writeFileSync, writeSync } from "node:fs";
import { ifAvailable, inheritOwner, loadSystemCalls, type SystemCall, withCode } from "@quorate/common/internal";

/** SYNC_FILE_RANGE_WRITE, and that with SYNC_FILE_RANGE_WAIT_BEFORE and SYNC_FILE_RANGE_WAIT_AFTER. */
const modes = { start: 2, complete: 7 } as const;
const prototype = "int sync_file_range(int, int64_t, int64_t, unsigned int)";

let writeRange: SystemCall | undefined;

/**
 * A writable descriptor for a worker thread, mostly to write back pages that SQLite has written. Closing it releases
 * SQLite's locks on the file.
 */
export class WritableFile {
  readonly descriptor: number;
  readonly #word = Buffer.alloc(4);
  #isClosed = false;

  constructor(path: string, flags = "r+") {
    this.descriptor = openSync(path, flags, 0o600);
    if (flags.startsWith("w")) inheritOwner(path);
  }

  /** For optional work. Returns undefined on failure, for example if the process has no descriptor left. */
  static openIfPossible(path: string): WritableFile | undefined {
    try {
      return new WritableFile(path);
    } catch {
      return undefined;
    }
  }

  /**
   * Writes the dirty pages of one range after the other to the disk, where the system can. That does not make them durable.
   * @throws when a write has failed, which is as final as a failed sync.
   */
  writeBack(ranges: Iterable<readonly [from: number, to: number]>, mode: keyof typeof modes = "complete"): void {
    writeRange ??= ifAvailable(() => loadSystemCalls(import.meta.url).call(prototype)) ?? (() => 0);
    try {
      ifAvailable(() => {
        for (const [from, to] of ranges) writeRange?.(this.descriptor, from, to - from, modes[mode]);
      });
    } catch (error) {
      const { code } = error as { code?: string };
      if (code === "EINTR") return;
      throw withCode(
        "mvcc/sync-failed",
        new Error(`disk I/O error: sync_file_range failed with ${code}`, { cause: error }),
      );
    }
  }

  append(bytes: Uint8Array): void {
    writeFileSync(this.descriptor, bytes);
  }

  sync(): void {
    fdatasyncSync(this.descriptor);
  }

  /** Reads a big-endian number. */
  readUint32(position: number): number {
    readSync(this.descriptor, this.#word, 0, 4, position);
    return this.#word.readUInt32BE();
  }

  clearUint32(position: number): void {
    writeSync(this.descriptor, this.#word.fill(0), 0, 4, position);
  }

  close(): void {
    if (!this.#isClosed) closeSync(this.descriptor);
    this.#isClosed = true;
  }
}
