import type { StreamHost } from "../http2/stream.js";

/** The size of a response is unknown until it exists, so a burst of calls starts in groups. */
const startsPerIteration = 32;
/** Pacing begins at this share of the limit on unsent bytes. The rest is for the responses that are being produced. */
const pacedShare = 1 / 8;

const pacers = new WeakMap<StreamHost, ResponsePacer>();

/**
 * Runs the handlers of one connection round-robin while they produce responses faster than it can send them.
 * It waits only for the socket and the connection's window, so a stream that is not read never blocks another.
 */
export class ResponsePacer {
  readonly #connection: StreamHost;
  /** The `resume` callback of each waiting call, in order of arrival. */
  readonly #waiting = new Map<object, () => void>();
  /** How many calls have started or continued in this event loop iteration. */
  #starts = 0;

  static of(connection: StreamHost): ResponsePacer {
    return pacers.get(connection) ?? new ResponsePacer(connection);
  }

  private constructor(connection: StreamHost) {
    this.#connection = connection;
    // The connection calls this after each attempt to send the data of blocked streams.
    connection.onPumped = () => this.#advance();
    pacers.set(connection, this);
  }

  /** @returns true if the call may start now. Otherwise `resume` runs when it may. */
  mayStart(call: object, resume: () => void): boolean {
    if (this.#waiting.size === 0 && this.#tryStart()) return true;
    this.#waiting.set(call, resume);
    return false;
  }

  /** The same for each further response of a stream. */
  mayContinue(call: object, resume: () => void): boolean {
    return !this.#isCongested || this.mayStart(call, resume);
  }

  /** Ends the call's wait, if it has one. */
  release(call: object): void {
    this.#waiting.get(call)?.();
    this.#waiting.delete(call);
  }

  get #isCongested(): boolean {
    const { limits, queued } = this.#connection.engine;
    const limit = Math.min(limits.queuedBytesPerConnection, limits.queuedBytesTotal);
    return this.#connection.isBlocked && queued.bytes > limit * pacedShare;
  }

  #tryStart(): boolean {
    if (this.#starts === startsPerIteration || this.#isCongested) return false;
    if (this.#starts++ === 0) {
      setImmediate(() => {
        this.#starts = 0;
        this.#advance();
      });
    }
    return true;
  }

  #advance(): void {
    for (const call of this.#waiting.keys()) {
      if (!this.#tryStart()) return;
      this.release(call);
    }
  }
}
