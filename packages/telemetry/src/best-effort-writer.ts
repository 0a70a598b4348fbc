import { close, closeSync, constants, fstatSync, openSync, write, writeSync } from "node:fs";
import type { LineFacts } from "./journal-entry.js";

/** The bytes that may be queued for a slow reader. Further lines are dropped. */
const waitingBytesMax = 1_048_576;
const retryMs = 50;
/** How long `close` waits for a slow reader. */
const flushMsMax = 1000;
/** How long `close` sleeps for a write in the thread pool. It is synchronous, so it cannot await the callback. */
const deferredWriteMs = 100;
const newline = Buffer.from("\n");

/**
 * Writes log lines to a descriptor that may fail or stall, as with a full disk, a closed terminal, or a pipe whose
 * reader has exited or stopped. `write` never throws and never waits for a reader, because serving matters more than
 * logging. Lines that cannot be written are dropped and counted.
 */
export class BestEffortWriter {
  readonly #descriptor: number;
  readonly #ownsDescriptor: boolean;
  readonly #isDeferred: (() => boolean) | undefined;
  /** The front of `#waiting` is being written in the thread pool. */
  #isWriting = false;
  #whenDrained: (() => void) | undefined;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /**
   * The state of the first queued line. After a partly written line was dropped, the next one needs a newline first.
   */
  #firstLineState: "unwritten" | "begun" | "behind a torn line" = "unwritten";
  #hasLastWriteFailed = false;
  #lostLines = 0;
  #retry: NodeJS.Timeout | undefined;

  /**
   * @param options with `ownsDescriptor`, `close` closes the descriptor. While `isDeferred` returns true, a regular
   * file is written in Node's thread pool, so that a stalled disk does not block the caller.
   */
  constructor(descriptor: number, options: { ownsDescriptor: boolean; isDeferred?: (() => boolean) | undefined }) {
    this.#isDeferred = options.isDeferred !== undefined && isFile(descriptor) ? options.isDeferred : undefined;
    const reopened = options.ownsDescriptor ? undefined : reopenNonBlocking(descriptor);
    this.#descriptor = reopened ?? descriptor;
    this.#ownsDescriptor = options.ownsDescriptor || reopened !== undefined;
  }

  write(line: string, metadata?: LineFacts): void {
    const bytes = Buffer.from(line);
    if (this.#waitingBytes + bytes.length > waitingBytesMax) {
      this.#lostLines += 1;
      return;
    }
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    // The process ends after a panic or fatal line, so that line is written synchronously.
    this.#flush({ isLast: metadata?.level === "panic" || metadata?.level === "fatal" });
  }

  /** Returns the number of lines dropped since the last call, or 0 while a report of them would be dropped too. */
  takeLostLines(): number {
    // With deferred writes, one is always in progress when the logger calls this, so some backlog is normal.
    if (this.#hasLastWriteFailed || this.#waitingBytes > (this.#isWriting ? waitingBytesMax / 2 : 0)) return 0;
    const lost = this.#lostLines;
    this.#lostLines = 0;
    return lost;
  }

  /** Flushes the queue, waiting up to a second for a slow reader. */
  close(): void {
    const endMs = performance.now() + flushMsMax;
    // Nothing notifies this cell, so `Atomics.wait` on it is a synchronous sleep.
    const pause = new Int32Array(new SharedArrayBuffer(4));
    if (this.#isWriting) {
      Atomics.wait(pause, 0, 0, deferredWriteMs);
      this.#isWriting = false;
      this.#onWriteResult(this.#nextBytes().length);
    }
    this.#flush({ isLast: true });
    while (this.#waiting.length > 0 && performance.now() < endMs) {
      Atomics.wait(pause, 0, 0, 10);
      this.#flush({ isLast: true });
    }
    clearTimeout(this.#retry);
    if (this.#ownsDescriptor) closeSync(this.#descriptor);
  }

  /** Closes its own descriptor when everything is written, without blocking the thread. */
  async closeDeferred(): Promise<void> {
    if (this.#isWriting) await new Promise<void>((resolve) => (this.#whenDrained = resolve));
    await new Promise((resolve) => close(this.#descriptor, resolve));
  }

  /** Writes the queued lines. With `isLast`, the process may end next, so the write is not deferred. */
  #flush({ isLast } = { isLast: false }): void {
    if (this.#isWriting) return;
    if (!isLast && this.#waiting.length > 0 && this.#isDeferred?.() === true) return this.#writeDeferred();
    while (this.#waiting.length > 0) {
      const written = this.#tryWrite(this.#nextBytes());
      if (written === "later") return this.#retryLater();
      this.#onWriteResult(written);
    }
    this.#whenDrained?.();
  }

  /** Writes the whole queue with one call in the thread pool. */
  #writeDeferred(): void {
    this.#waiting = [Buffer.concat(this.#waiting)];
    this.#isWriting = true;
    write(this.#descriptor, this.#nextBytes(), (error, written) => {
      if (!this.#isWriting) return; // closed meanwhile
      this.#isWriting = false;
      this.#onWriteResult(error === null ? written : "refused");
      this.#flush();
    });
  }

  #nextBytes(): Buffer {
    const line = this.#waiting[0] as Buffer;
    return this.#firstLineState === "behind a torn line" ? Buffer.concat([newline, line]) : line;
  }

  /** Updates the queue with the result of writing `#nextBytes`. */
  #onWriteResult(written: number | "refused"): void {
    const line = this.#waiting[0] as Buffer;
    this.#hasLastWriteFailed = written === "refused";
    if (written === "refused") {
      this.#drop(line.length);
      this.#lostLines += Math.max(1, line.filter((byte) => byte === newline[0]).length);
      if (this.#firstLineState === "begun") this.#firstLineState = "behind a torn line";
      return;
    }
    const lineBytesWritten =
      this.#firstLineState === "behind a torn line" ? Math.max(0, written - newline.length) : written;
    if (lineBytesWritten === line.length) {
      this.#drop(line.length);
      this.#firstLineState = "unwritten";
    } else {
      this.#waiting[0] = line.subarray(lineBytesWritten);
      this.#waitingBytes -= lineBytesWritten;
      this.#firstLineState = "begun";
    }
  }

  #drop(bytes: number): void {
    this.#waiting.shift();
    this.#waitingBytes -= bytes;
  }

  #retryLater(): void {
    this.#retry ??= setTimeout(() => {
      this.#retry = undefined;
      this.#flush();
    }, retryMs).unref();
  }

  #tryWrite(bytes: Buffer): number | "later" | "refused" {
    try {
      return writeSync(this.#descriptor, bytes);
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "EAGAIN" ? "later" : "refused";
    }
  }
}

function isFile(descriptor: number): boolean {
  try {
    return fstatSync(descriptor).isFile();
  } catch {
    return false; // The descriptor is closed. Writes will fail and be counted.
  }
}

/**
 * Reopens a pipe or terminal in non-blocking mode. Setting O_NONBLOCK on the original descriptor would affect every
 * process that shares it.
 * @returns undefined where that is not possible, or makes no difference.
 */
function reopenNonBlocking(descriptor: number): number | undefined {
  try {
    const found = fstatSync(descriptor);
    if (!found.isFIFO() && !found.isCharacterDevice()) return undefined;
    return openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
  } catch {
    return undefined; // A closed descriptor, a pipe without a reader, or no `/proc`.
  }
}
