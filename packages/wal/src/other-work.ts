/** What the thread has done is judged over this long. */
const windowMs = 100;
/** A thread is busy when it works for more than this share of the time, and longer for each batch than a lone write takes. */
const busyShareMin = 0.5;
const batchMsMin = 1;

/**
 * Notices that the log's owner has much to do besides writes, such as a large read. Blocking for a
 * sync would take a quarter of the time from that work.
 */
export class OtherWork {
  isHeavy = false;
  readonly #idleMs: () => number;
  #window = { fromMs: Number.NEGATIVE_INFINITY, idleMs: 0, blockedMs: 0, batches: 0 };

  /** @param idleMs how long the thread's event loop has been idle in all. */
  constructor(idleMs: () => number) {
    this.#idleMs = idleMs;
  }

  /** To be called for each batch that the owner could wait for. @param blockedMs 0 if it has not. */
  noteBatch(nowMs: number, blockedMs: number): void {
    const window = this.#window;
    window.blockedMs += blockedMs;
    window.batches++;
    const passedMs = nowMs - window.fromMs;
    if (passedMs < windowMs) return;
    const idleMs = this.#idleMs();
    const busyMs = passedMs - (idleMs - window.idleMs) - window.blockedMs;
    this.isHeavy = busyMs > passedMs * busyShareMin && busyMs > window.batches * batchMsMin;
    this.#window = { fromMs: nowMs, idleMs, blockedMs: 0, batches: 0 };
  }
}
