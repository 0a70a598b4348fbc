// Hands batches from the appender (the thread that calls `Wal.append`) to the WAL thread, which writes them.
import { collectGarbage } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { BatchBuffer } from "./batch-buffer.js";
import type { WalBatch, WalSnapshot } from "./wal.js";

/**
 * Indexes into the shared control array. The WAL thread waits on `signal`. `filling` is the slot that the appender
 * fills, `takeCount` counts the batches taken, `waiting` the threads that wait for `lock`, and `messages` the messages
 * posted to the WAL thread.
 */
const Word = { signal: 0, lock: 1, filling: 2, takeCount: 3, waiting: 4, messages: 5, slots: 8 } as const;
/**
 * The words of each slot. `generation` counts the buffers allocated for the slot, and `size` is the number of words.
 */
const SlotWord = { used: 0, appends: 1, mustSync: 2, generation: 3, size: 4 } as const;
/** The values of the lock word: free, held by the appender (`owner`), or held by the WAL thread. */
const Lock = { free: 0, owner: 1, thread: 2 } as const;
const controlBytes = 128;
/** The WAL thread forces a garbage collection once this many bytes of its buffers have been replaced by new ones. */
const replacedBytesMax = 4 << 20;

/**
 * The message that announces a newly allocated buffer for a slot. The WAL thread needs it to take a batch of that
 * generation.
 */
export type SlotMemory = Readonly<{ kind: "memory"; slot: number; generation: number; memory: SharedArrayBuffer }>;

function slotWord(slot: number, word: number): number {
  return Word.slots + slot * SlotWord.size + word;
}

/** Acquires the lock. The wait is short, because the other thread holds it only for one copy or a few instructions. */
function lockFor(words: Int32Array, owner: number): void {
  for (;;) {
    const holder = Atomics.compareExchange(words, Word.lock, Lock.free, owner);
    if (holder === Lock.free) return;
    Atomics.add(words, Word.waiting, 1);
    Atomics.wait(words, Word.lock, holder, 10);
    Atomics.sub(words, Word.waiting, 1);
  }
}

function unlock(words: Int32Array): void {
  Atomics.store(words, Word.lock, Lock.free);
  if (Atomics.load(words, Word.waiting) > 0) Atomics.notify(words, Word.lock, 1);
}

const addBatch = (buffer: BatchBuffer, batch: WalBatch): void => buffer.add(batch);
const addSnapshot = (buffer: BatchBuffer, snapshot: WalSnapshot): void => buffer.addSnapshot(snapshot);

/**
 * The appender's side of a double buffer in shared memory. The appender fills one slot while the WAL thread writes the
 * other. The WAL thread swaps the slots as soon as its sync ends, without waiting for the appender's event loop.
 */
export class SharedBatchesProducer {
  /** The shared memory that holds the lock and the counters listed in `Word` and `SlotWord`. */
  readonly control: SharedArrayBuffer = new SharedArrayBuffer(controlBytes);
  readonly #words: Int32Array = new Int32Array(this.control);
  readonly #slots: readonly BatchBuffer[];
  /** For each slot, the number of `add` and `addSnapshot` calls that its batch holds. */
  readonly #appends = [0, 0];
  #takeCountSeen = 0;
  #isWakeDeferred = false;
  /** Set if `wake` was called while waking was deferred. */
  #isWakeDue = false;

  constructor(options: { pendingBytesMax: number }, send: (message: SlotMemory) => void) {
    this.#slots = [0, 1].map(
      (slot) =>
        new BatchBuffer(options, (length) => {
          const memory = new SharedArrayBuffer(length);
          const generation = Atomics.add(this.#words, slotWord(slot, SlotWord.generation), 1) + 1;
          send({ kind: "memory", slot, generation, memory });
          Atomics.add(this.#words, Word.messages, 1);
          return new Uint8Array(memory);
        }),
    );
  }

  /** Adds to the batch that is being filled. The thread has to be woken for it. @throws what `BatchBuffer.add` throws. */
  add(batch: WalBatch): void {
    this.#fill(addBatch, batch, batch.mustSync);
  }

  /** Adds the record of a snapshot. The thread has to be woken for it. */
  addSnapshot(snapshot: WalSnapshot): void {
    this.#fill(addSnapshot, snapshot, true);
  }

  /**
   * Frees buffers that grew in a burst, which would otherwise stay until the next append. Call it only when no append
   * is pending.
   */
  shrink(): void {
    for (const buffer of this.#slots) if (buffer.isOversized) buffer.reset();
  }

  /** Defers `wake` until `run` has returned, so that its appends form one batch. */
  withDeferredWake(run: () => void): void {
    this.#isWakeDeferred = true;
    try {
      run();
    } finally {
      this.#isWakeDeferred = false;
      if (this.#isWakeDue) this.wake();
    }
  }

  /** Wakes the thread for a message that has been posted to it. */
  wakeForMessage(): void {
    Atomics.add(this.#words, Word.messages, 1);
    this.wake();
  }

  /** Wakes the thread. */
  wake(): void {
    this.#isWakeDue = this.#isWakeDeferred;
    if (this.#isWakeDeferred) return;
    Atomics.add(this.#words, Word.signal, 1);
    Atomics.notify(this.#words, Word.signal);
  }

  #fill<T>(add: (buffer: BatchBuffer, records: T) => void, records: T, mustSync: boolean): void {
    const words = this.#words;
    lockFor(words, Lock.owner);
    try {
      const slot = Atomics.load(words, Word.filling);
      const buffer = this.#slots[slot] as BatchBuffer;
      const takeCount = Atomics.load(words, Word.takeCount);
      if (takeCount !== this.#takeCountSeen) {
        // The thread has taken the other slot, so it has written this one.
        this.#takeCountSeen = takeCount;
        this.#appends[slot] = 0;
        buffer.reset();
      }
      add(buffer, records);
      const appends = (this.#appends[slot] as number) + 1;
      this.#appends[slot] = appends;
      Atomics.store(words, slotWord(slot, SlotWord.used), buffer.isEmpty ? 0 : buffer.used);
      if (mustSync) Atomics.store(words, slotWord(slot, SlotWord.mustSync), 1);
      Atomics.store(words, slotWord(slot, SlotWord.appends), appends);
    } finally {
      unlock(words);
    }
  }
}

/** A slot's batch. `used` is its size in bytes, and `appends` is the number of calls that it holds. */
type Filled = { slot: number; used: number; appends: number; mustSync: boolean; generation: number };

/** Swaps the slots and returns the filled one, or undefined if it is empty. */
function takeFilled(words: Int32Array): Filled | undefined {
  const slot = Atomics.load(words, Word.filling);
  if (Atomics.load(words, slotWord(slot, SlotWord.appends)) === 0) return undefined;
  lockFor(words, Lock.thread);
  const appends = Atomics.load(words, slotWord(slot, SlotWord.appends));
  const used = Atomics.load(words, slotWord(slot, SlotWord.used));
  const mustSync = Atomics.load(words, slotWord(slot, SlotWord.mustSync)) === 1;
  const generation = Atomics.load(words, slotWord(slot, SlotWord.generation));
  const other = 1 - slot;
  Atomics.store(words, slotWord(other, SlotWord.appends), 0);
  Atomics.store(words, slotWord(other, SlotWord.used), 0);
  Atomics.store(words, slotWord(other, SlotWord.mustSync), 0);
  Atomics.store(words, Word.filling, other);
  Atomics.add(words, Word.takeCount, 1);
  unlock(words);
  return { slot, used, appends, mustSync, generation };
}

/** A batch that the WAL thread has taken. Its bytes stay unchanged until the next batch is taken. */
export type TakenBatch = { bytes: Uint8Array; used: number; appends: number; mustSync: boolean };

/** The WAL thread's side of the double buffer. */
export class SharedBatchesConsumer {
  readonly #words: Int32Array;
  readonly #memory: { generation: number; bytes: Uint8Array }[] = [];
  #replacedBytes = 0;
  #messagesSeen = 0;

  constructor(control: SharedArrayBuffer) {
    this.#words = new Int32Array(control);
  }

  /** The wake-up counter. Read it before checking for work and pass it to `wait`, so that no wake-up is lost. */
  get signal(): number {
    return Atomics.load(this.#words, Word.signal);
  }

  /** Whether a message was posted since the last call. Asking the port instead would cost more for each batch. */
  takeHasMessages(): boolean {
    const seen = this.#messagesSeen;
    this.#messagesSeen = Atomics.load(this.#words, Word.messages);
    return this.#messagesSeen !== seen;
  }

  /** Sleeps until something has changed since `signal` was read. @returns false when the time is over. */
  wait(signal: number, timeoutMs: number | undefined): boolean {
    return Atomics.wait(this.#words, Word.signal, signal, timeoutMs) !== "timed-out";
  }

  /**
   * Forces a garbage collection. V8 does not count shared memory, and this thread allocates too little to trigger one.
   */
  freeReplacedMemory(): void {
    if (this.#replacedBytes < replacedBytesMax) return;
    this.#replacedBytes = 0;
    collectGarbage("all");
  }

  setMemory(message: SlotMemory): void {
    this.#replacedBytes += this.#memory[message.slot]?.bytes.length ?? 0;
    this.#memory[message.slot] = { generation: message.generation, bytes: new Uint8Array(message.memory) };
  }

  /**
   * Takes the filled batch. `receive` must process all messages sent so far, which may include the slot's new buffer.
   */
  take(receive: () => void): TakenBatch | undefined {
    const taken = takeFilled(this.#words);
    if (taken === undefined) return undefined;
    const { slot, generation, used, appends, mustSync } = taken;
    if (this.#memory[slot]?.generation !== generation) receive();
    const memory = this.#memory[slot];
    if (memory?.generation !== generation)
      throw withCode("invariant/broken", new Error("broken invariant: the memory of a taken batch was sent before"));
    return { bytes: memory.bytes, used, appends, mustSync };
  }
}
