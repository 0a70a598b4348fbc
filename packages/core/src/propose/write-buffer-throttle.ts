// The store keeps applied changes in an in-memory write buffer until they are flushed to the database.
import type { Mvcc } from "@quorate/mvcc";

type Store = Pick<Mvcc, "writeBufferBytes" | "onHeadDrained">;

/** Queued writes may fill this fraction of the write buffer. The rest is for occasional writers and other members. */
const queuedShare = 7 / 8;
/** At this fraction the store starts a flush, and below it the store reports the buffer as drained. */
const drainedShare = 1 / 2;
/** A buffer that takes longer to drain may indicate a full disk. Writes then proceed, so that they get their errors. */
const heldMsMax = 2000;

/** Holds queued writes back before they fill the store's write buffer, which would stop apply for all clients. */
export class WriteBufferThrottle {
  readonly #store: Store;
  readonly #bufferBytes: number;
  readonly #onDrained: () => void;
  /** When the current throttling began. */
  #sinceMs: number | undefined;

  constructor(store: Store, bufferBytes: number, onDrained: () => void) {
    this.#store = store;
    this.#bufferBytes = bufferBytes;
    this.#onDrained = onDrained;
  }

  /** Whether writes must wait. Call it again after the next apply, after `onDrained`, and at each tick. */
  isThrottling(inFlightBytes: number, nowMs: number): boolean {
    const bytes = this.#store.writeBufferBytes();
    if (bytes + inFlightBytes < queuedShare * this.#bufferBytes || bytes <= drainedShare * this.#bufferBytes)
      return false;
    if (bytes >= this.#bufferBytes) return false; // A stalled disk is only noticed when apply waits for it.
    if (this.#sinceMs !== undefined) return nowMs - this.#sinceMs < heldMsMax;
    this.#sinceMs = nowMs;
    this.#store.onHeadDrained(() => {
      this.#sinceMs = undefined;
      this.#onDrained();
    });
    return true;
  }
}
