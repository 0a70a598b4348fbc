/** A stalled read delays whoever waits for it by no more than this. */
const waitMsMax = 1000;

/** Lets one thread wait for the end of another thread's transaction. The count is odd while one is open. */
export class TransactionCount {
  readonly memory: SharedArrayBuffer;
  readonly #count: Int32Array;

  constructor(memory = new SharedArrayBuffer(4)) {
    this.memory = memory;
    this.#count = new Int32Array(memory);
  }

  /** Runs a transaction, and counts it as open meanwhile. */
  around<T>(transaction: () => T): T {
    Atomics.add(this.#count, 0, 1);
    try {
      return transaction();
    } finally {
      Atomics.add(this.#count, 0, 1);
      Atomics.notify(this.#count, 0);
    }
  }

  /** Resolves when the open transaction has ended, even if another follows at once. Undefined if none is open. */
  whenEnded(): Promise<unknown> | undefined {
    const count = Atomics.load(this.#count, 0);
    if (count % 2 === 0) return undefined;
    const waiting = Atomics.waitAsync(this.#count, 0, count, waitMsMax);
    return waiting.async ? waiting.value : undefined;
  }
}
