import { closeSync, fstatSync, fsyncSync, openSync, readSync, writevSync } from "node:fs";
import { withCode } from "@quorate/common/internal";

/** A real file, as the source of a `BoltDatabase` or the sink of a `BoltWriter`. */
export class BoltFile {
  #descriptor: number | undefined;

  private constructor(file: number) {
    this.#descriptor = file;
  }

  /** After `close`, the descriptor's number may belong to another file. */
  get #file(): number {
    if (this.#descriptor === undefined) throw withCode("bolt/closed", new Error("the file is closed"));
    return this.#descriptor;
  }

  /** Opens a file for reading. @throws the system's error. */
  static open(path: string): BoltFile {
    return new BoltFile(openSync(path, "r"));
  }

  /**
   * Makes a file that only its owner may read.
   * @throws the system's error, EEXIST when there is one.
   */
  static create(path: string): BoltFile {
    return new BoltFile(openSync(path, "wx", 0o600));
  }

  /** Opens an existing, empty file for writing. @throws the system's error. */
  static fill(path: string): BoltFile {
    return new BoltFile(openSync(path, "r+"));
  }

  size(): number {
    return fstatSync(this.#file).size;
  }

  read(position: number, length: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(length);
    let at = 0;
    while (at < length) {
      const count = readSync(this.#file, bytes, at, length - at, position + at);
      if (count === 0) break;
      at += count;
    }
    return bytes.subarray(0, at);
  }

  write(position: number, chunks: readonly Uint8Array[]): void {
    let at = position;
    for (const chunk of chunks) {
      for (let rest = chunk; rest.length > 0;) {
        const count = writevSync(this.#file, [rest], at);
        at += count;
        rest = rest.subarray(count);
      }
    }
  }

  /**
   * Returns when all that was written is on disk.
   * @throws the system's error, after which the file's content is unknown.
   */
  sync(): void {
    fsyncSync(this.#file);
  }

  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = undefined;
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
