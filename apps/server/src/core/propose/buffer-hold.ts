import type { Mvcc } from "@quorate/mvcc";

type Store = Pick<Mvcc, "headBytes" | "onHeadDrained">;

/** Queued writes may fill this part of the write buffer. The rest is for light writers, and for other members. */
const queuedShare = 7 / 8;
/** The store flushes, and reports the buffer as drained, at this part. */
const drainedShare = 1 / 2;
/** A buffer that takes longer to drain may have a full disk behind it. Writes then have to get their usual errors. */
const heldMsMax = 2000;

/** Holds queued writes back before they fill the store's write buffer, which would stop apply for all clients. */
export class BufferHold {
  readonly #store: Store;
  readonly #bufferBytes: number;
  readonly #drained: () => void;
  #sinceMs: number | undefined;

  constructor(store: Store, bufferBytes: number, drained: () => void) {
    this.#store = store;
    this.#bufferBytes = bufferBytes;
    this.#drained = drained;
  }

  /** Ask again after the next apply, after `drained`, and at each tick. */
  holds(inFlightBytes: number, nowMs: number): boolean {
    const bytes = this.#store.headBytes();
    if (bytes + inFlightBytes < queuedShare * this.#bufferBytes || bytes <= drainedShare * this.#bufferBytes)
      return false;
    if (bytes >= this.#bufferBytes) return false; // A stalled disk is only noticed when apply waits for it.
    if (this.#sinceMs !== undefined) return nowMs - this.#sinceMs < heldMsMax;
    this.#sinceMs = nowMs;
    this.#store.onHeadDrained(() => {
      this.#sinceMs = undefined;
      this.#drained();
    });
    return true;
  }
}
