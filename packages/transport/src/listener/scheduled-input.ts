import type { PeerInfo } from "../http2/engine.js";

/** Lets the embedding program schedule the listener's work for each client, so that clients share the thread fairly. */
export interface ListenerScheduler {
  /** Whether this many received bytes may be parsed now. If not, they are deferred. */
  mayRead(peer: PeerInfo, bytes: number): boolean;
  /** The most deferred bytes of a connection that one step parses. Must be above 0. The default is no limit. */
  readonly stepBytes?: number;
  /** A connection has been accepted. The next one is accepted in the next iteration of the event loop at the earliest. */
  accepted?(): void;
  /** Runs work at once. */
  run(peer: PeerInfo, work: () => void): void;
  /** Runs work later, exactly once. @param costMsMin an estimate for work that continues after `work` has returned. */
  defer(peer: PeerInfo, work: () => void, costMsMin?: number): void;
}

/** The socket is paused while this many bytes are deferred. */
const pauseBytes = 16_384;

/** A connection's input. `hold` pauses reading from its socket, or resumes it. */
type Input = Readonly<{ peer: PeerInfo; parse(chunk: Buffer): void; hold(isHeld: boolean): void }>;

/** Parses what one connection receives, in order, when the scheduler allows it. */
export class ScheduledInput {
  /** The received bytes that wait to be parsed. */
  heldBytes = 0;
  readonly #scheduler: ListenerScheduler;
  readonly #input: Input;
  readonly #chunks: Buffer[] = [];

  constructor(scheduler: ListenerScheduler, input: Input) {
    this.#scheduler = scheduler;
    this.#input = input;
  }

  /** `chunk` may be overwritten after the call. */
  receive(chunk: Buffer): void {
    const { peer, parse, hold } = this.#input;
    if (this.#chunks.length === 0) {
      if (this.#scheduler.mayRead(peer, chunk.length)) return this.#scheduler.run(peer, () => parse(chunk));
      this.#scheduler.defer(peer, this.#step);
    }
    this.#chunks.push(Buffer.from(chunk));
    this.heldBytes += chunk.length;
    if (this.heldBytes >= pauseBytes) hold(true);
  }

  /** Parses all that waits. */
  flush(): void {
    this.#parse(Number.POSITIVE_INFINITY);
  }

  readonly #step = (): void => {
    this.#parse(this.#scheduler.stepBytes ?? Number.POSITIVE_INFINITY);
    if (this.#chunks.length > 0) this.#scheduler.defer(this.#input.peer, this.#step);
    if (this.heldBytes < pauseBytes) this.#input.hold(false);
  };

  #parse(bytesMax: number): void {
    for (let left = bytesMax; left > 0 && this.#chunks.length > 0;) {
      const chunk = this.#chunks[0] as Buffer;
      const part = chunk.subarray(0, left);
      // A chunk leaves the list only after it has been parsed, so that nothing that arrives meanwhile can pass it.
      this.#input.parse(part);
      if (part.length < chunk.length) this.#chunks[0] = chunk.subarray(part.length);
      else this.#chunks.shift();
      this.heldBytes -= part.length;
      left -= part.length;
    }
  }
}
