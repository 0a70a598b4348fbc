import { mix, ValueHasher } from "./value-hash.js";

/** A hash of the outcomes of all commands after the index `since`, up to `index`. */
export type OutcomeDigest = Readonly<{ since: number; index: number; hash: number }>;

/** What a snapshot keeps, so that a restored member continues the same hash. */
export type SavedOutcomes = Readonly<{ since: number; hash: number; objectsToSkip: number }>;

/** The digest is known for this many of the latest entries. */
export const digestsKept = 65_536;
const partsMax = 100;

/** The running hash of what `apply` has returned, and of where it has thrown. */
export class Outcomes {
  readonly #recent = new Int32Array(digestsKept);
  #since = 0;
  #first = 1;
  #last = 0;
  #hash = 0;
  /** A result with many properties, such as the whole state, is paid for by not looking into the next ones. */
  #objectsToSkip = 0;

  /** Continues from a snapshot, or starts anew at this index. */
  reset(index: number, saved: SavedOutcomes = { since: index, hash: 0, objectsToSkip: 0 }): void {
    this.#since = saved.since;
    this.#hash = saved.hash;
    this.#objectsToSkip = saved.objectsToSkip;
    this.#first = index;
    this.advance(index);
  }

  save(): SavedOutcomes {
    return { since: this.#since, hash: this.#hash, objectsToSkip: this.#objectsToSkip };
  }

  returned(result: unknown): void {
    if (typeof result === "object" && result !== null && this.#objectsToSkip > 0) {
      this.#objectsToSkip--;
      this.#hash = mix(this.#hash, 1);
      return;
    }
    const hasher = new ValueHasher(partsMax);
    this.#hash = mix(this.#hash, hasher.hash(result));
    if (hasher.listed > 2 * partsMax) this.#objectsToSkip = Math.floor(hasher.listed / 10);
  }

  /** The thrown value does not count: messages change with the versions of Node and of the program. */
  threw(): void {
    this.#hash = mix(this.#hash, 2);
  }

  /** Called after every entry. */
  advance(index: number): void {
    this.#last = index;
    this.#recent[index % digestsKept] = this.#hash;
  }

  at(index: number): OutcomeDigest | undefined {
    if (index < this.#first || index > this.#last || index <= this.#last - digestsKept) return undefined;
    return { since: this.#since, index, hash: this.#recent[index % digestsKept] as number };
  }
}

export function contradicts(one: OutcomeDigest | undefined, other: OutcomeDigest | undefined): boolean {
  return one !== undefined && one.since === other?.since && one.hash !== other.hash;
}
