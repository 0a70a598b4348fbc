/** How a client reads: not at all for `pauseMs`, and then everything that waits, every `everyMs`. */
export type Pace = Readonly<{ roomBytes: number; pauseMs: number; everyMs: number }>;

/** The way from a call to a client that takes its time. */
export class SlowReader {
  readonly #pace: Pace;
  readonly #after: (ms: number, run: () => void) => void;
  readonly #drained: () => void;
  #waiting: (() => void)[] = [];
  #hasRead = false;
  queuedBytes = 0;

  /** @param drained runs when the client has read what the server had been told to stop at. */
  constructor(pace: Pace, parts: { after: (ms: number, run: () => void) => void; drained: () => void }) {
    this.#pace = pace;
    this.#after = parts.after;
    this.#drained = parts.drained;
  }

  /** @param arrive runs when the client has read these bytes. @returns false when the server should stop. */
  send(bytes: number, arrive: () => void): boolean {
    const { pauseMs, everyMs, roomBytes } = this.#pace;
    if (this.#waiting.length === 0) this.#after(this.#hasRead ? everyMs : pauseMs + everyMs, () => this.#read());
    this.#waiting.push(arrive);
    this.queuedBytes += bytes;
    return this.queuedBytes <= roomBytes;
  }

  /** The connection is gone, and with it what has not been read. */
  discard(): void {
    this.#waiting = [];
    this.queuedBytes = 0;
  }

  #read(): void {
    const wasFull = this.queuedBytes > this.#pace.roomBytes;
    const waiting = this.#waiting;
    this.#hasRead = true;
    this.discard();
    for (const arrive of waiting) arrive();
    if (wasFull) this.#drained();
  }
}
