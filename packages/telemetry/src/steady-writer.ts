import { close, closeSync, constants, fstatSync, openSync, write, writeSync } from "node:fs";
import type { LineFacts } from "./journal-entry.js";

/** Bytes that may wait for a reader who does not keep up; what comes beyond them is lost. */
const waitingBytesMax = 1_048_576;
const retryMs = 50;
/** How long the end of a log waits for its reader. */
const flushMsMax = 1000;
/** How long the end of a log waits for a write in the thread pool, whose callback it cannot wait for. */
const deferredWriteMs = 100;
const newline = Buffer.from("\n");

/**
 * Writes lines to a descriptor that may refuse them: a full disk, a reader that has gone or stands still, a terminal that was closed. It never throws, and does not wait: what a
 * program has to say about itself is worth less than what it does.
 */
export class SteadyWriter {
  readonly #descriptor: number;
  readonly #isOwn: boolean;
  readonly #isDeferred: (() => boolean) | undefined;
  /** The front of `#waiting` is being written in the thread pool. */
  #isWriting = false;
  #whenDrained: (() => void) | undefined;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** How far the line at the front has come out. */
  #front: "unwritten" | "begun" | "behind a torn line" = "unwritten";
  #isRefused = false;
  #lostLines = 0;
  #retry: NodeJS.Timeout | undefined;

  /** @param options `isOwn`: `close` closes the descriptor. `isDeferred`: see `LogOutputPorts`. */
  constructor(descriptor: number, options: { isOwn: boolean; isDeferred?: (() => boolean) | undefined }) {
    this.#isDeferred = options.isDeferred !== undefined && isFile(descriptor) ? options.isDeferred : undefined;
    const reopened = options.isOwn ? undefined : reopen(descriptor);
    this.#descriptor = reopened ?? descriptor;
    this.#isOwn = options.isOwn || reopened !== undefined;
  }

  write(line: string, facts?: LineFacts): void {
    const bytes = Buffer.from(line);
    if (this.#waitingBytes + bytes.length > waitingBytesMax) {
      this.#lostLines += 1;
      return;
    }
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    // The process ends after such a line.
    this.#flush({ isLast: facts?.level === "panic" || facts?.level === "fatal" });
  }

  /** Lines that were lost since the last call; none as long as the next one would be lost as well. */
  takeLostLines(): number {
    // A deferred write has always just begun when the logger asks.
    if (this.#isRefused || this.#waitingBytes > (this.#isWriting ? waitingBytesMax / 2 : 0)) return 0;
    const lost = this.#lostLines;
    this.#lostLines = 0;
    return lost;
  }

  /** Gives a slow reader a second. */
  close(): void {
    const endMs = performance.now() + flushMsMax;
    const pause = new Int32Array(new SharedArrayBuffer(4));
    if (this.#isWriting) {
      Atomics.wait(pause, 0, 0, deferredWriteMs);
      this.#isWriting = false;
      this.#take(this.#nextBytes().length);
    }
    this.#flush({ isLast: true });
    while (this.#waiting.length > 0 && performance.now() < endMs) {
      Atomics.wait(pause, 0, 0, 10);
      this.#flush({ isLast: true });
    }
    clearTimeout(this.#retry);
    if (this.#isOwn) closeSync(this.#descriptor);
  }

  /** Closes its own descriptor when everything is written, without blocking the thread. */
  async closeDeferred(): Promise<void> {
    if (this.#isWriting) await new Promise<void>((resolve) => (this.#whenDrained = resolve));
    await new Promise((resolve) => close(this.#descriptor, resolve));
  }

  #flush({ isLast } = { isLast: false }): void {
    if (this.#isWriting) return;
    if (!isLast && this.#waiting.length > 0 && this.#isDeferred?.() === true) return this.#writeDeferred();
    while (this.#waiting.length > 0) {
      const written = this.#tryWrite(this.#nextBytes());
      if (written === "later") return this.#retryLater();
      this.#take(written);
    }
    this.#whenDrained?.();
  }

  /** All that waits goes out with one write. */
  #writeDeferred(): void {
    this.#waiting = [Buffer.concat(this.#waiting)];
    this.#isWriting = true;
    write(this.#descriptor, this.#nextBytes(), (error, written) => {
      if (!this.#isWriting) return; // closed meanwhile
      this.#isWriting = false;
      this.#take(error === null ? written : "refused");
      this.#flush();
    });
  }

  #nextBytes(): Buffer {
    const line = this.#waiting[0] as Buffer;
    return this.#front === "behind a torn line" ? Buffer.concat([newline, line]) : line;
  }

  /** Takes the outcome of a write of `#nextBytes`. */
  #take(written: number | "refused"): void {
    const line = this.#waiting[0] as Buffer;
    this.#isRefused = written === "refused";
    if (written === "refused") {
      this.#drop(line.length);
      this.#lostLines += Math.max(1, line.filter((byte) => byte === newline[0]).length);
      if (this.#front === "begun") this.#front = "behind a torn line";
      return;
    }
    const ofLine = this.#front === "behind a torn line" ? Math.max(0, written - newline.length) : written;
    if (ofLine === line.length) {
      this.#drop(line.length);
      this.#front = "unwritten";
    } else {
      this.#waiting[0] = line.subarray(ofLine);
      this.#waitingBytes -= ofLine;
      this.#front = "begun";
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
    return false; // a closed descriptor: writes say what is wrong
  }
}

/**
 * Opens a pipe or a terminal once more, so that a write to it never waits. Switching that on for the descriptor itself would change it for every process that shares it.
 * @returns undefined where that is not possible, or makes no difference.
 */
function reopen(descriptor: number): number | undefined {
  try {
    const found = fstatSync(descriptor);
    if (!found.isFIFO() && !found.isCharacterDevice()) return undefined;
    return openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
  } catch {
    return undefined; // a closed descriptor, a pipe whose reader has gone, another system: writes say what is wrong
  }
}
