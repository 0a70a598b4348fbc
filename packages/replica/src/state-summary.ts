import { ValueHasher } from "./value-hash.js";

/**
 * A fingerprint of a state, taken before a snapshot is encoded and again after it is restored, to detect a lossy codec.
 * It counts class `instances`, `bare` objects without a prototype, and `shared` references, which codecs tend to lose.
 */
export type StateSummary = { hash: number; instances: number; bare: number; shared: number };

/** A summary covers at most this many values of a state, nested ones included. */
const partsMax = 100_000;
const counted = [
  ["instances", "class instances"],
  ["bare", "objects without a prototype"],
  ["shared", "repeated references to an object"],
] as const;

/** Summarizes the beginning of a state, so that the cost for a large one is bounded. */
export class StateSummarizer {
  readonly summary: StateSummary = { hash: 0, instances: 0, bare: 0, shared: 0 };
  readonly #seen = new WeakSet<object>();
  readonly #hasher = new ValueHasher(partsMax, (object) => this.#count(object));

  get isFull(): boolean {
    return this.#hasher.isExhausted;
  }

  add(record: unknown): void {
    // A sum does not depend on the order of the records.
    if (!this.isFull) this.summary.hash = (this.summary.hash + this.#hasher.hash(record)) | 0;
  }

  #count(object: object): void {
    const prototype = Object.getPrototypeOf(object);
    if (prototype === null) this.summary.bare++;
    else if (!Array.isArray(object) && Object.getPrototypeOf(prototype) !== null) this.summary.instances++;
    // Duplicating a frozen object is harmless, because its copies cannot diverge.
    if (this.#seen.has(object) && !Object.isFrozen(object)) this.summary.shared++;
    this.#seen.add(object);
  }
}

export function describeDifference(saved: StateSummary, restored: StateSummary): string | undefined {
  for (const [key, what] of counted) {
    if (saved[key] !== restored[key]) return `the number of ${what} was ${saved[key]} and is now ${restored[key]}`;
  }
  return saved.hash === restored.hash ? undefined : "it has other values";
}
