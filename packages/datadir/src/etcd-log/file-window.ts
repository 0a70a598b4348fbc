import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { withCode } from "@quorate/common/internal";

const windowBytes = 1024 * 1024;

/** Reads a large file from front to back through one small buffer. */
export class FileWindow {
  readonly size: number;
  readonly #file: number;
  #buffer = Buffer.allocUnsafeSlow(windowBytes);
  /** The range of the file that the buffer holds. */
  #start = 0;
  #end = 0;

  /** @throws the system's error. */
  constructor(path: string) {
    this.#file = openSync(path, "r");
    this.size = fstatSync(this.#file).size;
  }

  /** The bytes from `start` up to `end`. They are valid until the next call. */
  read(start: number, end: number): Buffer {
    if (start < this.#start || end > this.#end) {
      if (end - start > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(end - start);
      this.#start = start;
      for (this.#end = start; this.#end < end;) {
        const filled = this.#end - start;
        const count = readSync(this.#file, this.#buffer, filled, this.#buffer.length - filled, this.#end);
        if (count === 0) throw withCode("datadir/file-changed", new Error("the file became shorter while it was read"));
        this.#end += count;
      }
    }
    return this.#buffer.subarray(start - this.#start, end - this.#start);
  }

  close(): void {
    closeSync(this.#file);
  }
}
