// The two states of the lock, and the positions of the lock and of the file's generation in the shared memory.

const free = 0;
const held = 1;
const lockAt = 0;
const generationAt = 1;

/**
 * A mutex in shared memory that keeps one thread from opening the database while another replaces the file. SQLite
 * would otherwise create -wal and -shm files for the old file, which would then lie beside the new one.
 */
export class FileGuard {
  readonly memory: SharedArrayBuffer;
  readonly #state: Int32Array;

  /** @param memory the `memory` of the same guard in another thread. */
  constructor(memory = new SharedArrayBuffer(8)) {
    this.memory = memory;
    this.#state = new Int32Array(memory);
  }

  /** The file's generation: the number of times that it has been replaced. */
  get fileGeneration(): number {
    return Atomics.load(this.#state, generationAt);
  }

  /** @returns false if another thread holds the guard. After true, the caller must `release` it. */
  tryHold(): boolean {
    return Atomics.compareExchange(this.#state, lockAt, free, held) === free;
  }

  /** Waits for a thread that opens the file, which takes some milliseconds. */
  hold(): void {
    while (!this.tryHold()) Atomics.wait(this.#state, lockAt, held);
  }

  release(): void {
    Atomics.store(this.#state, lockAt, free);
    Atomics.notify(this.#state, lockAt);
  }

  /** To be called while the guard is held. */
  markReplaced(): void {
    Atomics.add(this.#state, generationAt, 1);
    Atomics.notify(this.#state, generationAt);
  }

  /** Resolves when the current file has been replaced. Waiting for that does not keep a thread alive. */
  async whenReplaced(): Promise<void> {
    await Atomics.waitAsync(this.#state, generationAt, this.fileGeneration).value;
  }
}
