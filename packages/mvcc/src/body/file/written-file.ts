import { closeSync, fdatasyncSync, openSync, readSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { withCode } from "@quorate/common";

/** SYNC_FILE_RANGE_WRITE, and that with SYNC_FILE_RANGE_WAIT_BEFORE and SYNC_FILE_RANGE_WAIT_AFTER. */
const modes = { start: 2, complete: 7 } as const;
const { EINTR, EINVAL, ENOSYS, ENOTSUP, EPERM, ESPIPE } = constants.errno;
/** The kernel, a sandbox or the file system has declined the call. No write has failed. */
const declined: ReadonlySet<number> = new Set([EINTR, EINVAL, ENOSYS, ENOTSUP, EPERM, ESPIPE]);

/** @returns 0 or the error number. */
type WriteRange = (descriptor: number, from: number, length: number, flags: number) => number;

let writeRange: WriteRange | undefined;

function loadWriteRange(): WriteRange {
  try {
    const koffi = createRequire(import.meta.url)("koffi") as typeof import("koffi");
    const call = koffi.load(null).func("int sync_file_range(int, int64_t, int64_t, unsigned int)");
    return (descriptor, from, length, flags) => (call(descriptor, from, length, flags) === 0 ? 0 : koffi.errno());
  } catch {
    return () => ENOSYS; // This is not Linux, or the optional package is missing.
  }
}

/** A second descriptor of a file that SQLite writes. Closing it releases SQLite's locks on that file. */
export class WrittenFile {
  readonly #descriptor: number;
  readonly #word = Buffer.alloc(4);
  #isClosed = false;

  constructor(path: string) {
    this.#descriptor = openSync(path, "r+");
  }

  /** For work that can do without, for example while the process has no descriptor left. */
  static openIfPossible(path: string): WrittenFile | undefined {
    try {
      return new WrittenFile(path);
    } catch {
      return undefined;
    }
  }

  /**
   * Writes the dirty pages of one range after the other to the disk, where the system can. That does not make them durable.
   * @throws when a write has failed, which is as final as a failed sync.
   */
  writeBack(ranges: Iterable<readonly [from: number, to: number]>, mode: keyof typeof modes = "complete"): void {
    writeRange ??= loadWriteRange();
    for (const [from, to] of ranges) {
      const errno = writeRange(this.#descriptor, from, to - from, modes[mode]);
      if (declined.has(errno)) return;
      if (errno === 0) continue;
      const name = Object.entries(constants.errno).find(([, number]) => number === errno)?.[0];
      throw withCode("mvcc/sync-failed", new Error(`disk I/O error: sync_file_range failed with ${name ?? errno}`));
    }
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  /** Reads a big-endian number. */
  readUint32(position: number): number {
    readSync(this.#descriptor, this.#word, 0, 4, position);
    return this.#word.readUInt32BE();
  }

  clearUint32(position: number): void {
    writeSync(this.#descriptor, this.#word.fill(0), 0, 4, position);
  }

  close(): void {
    if (!this.#isClosed) closeSync(this.#descriptor);
    this.#isClosed = true;
  }
}
