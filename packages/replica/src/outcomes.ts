import { mix, ValueHasher } from "./value-hash.js";

/** A hash of the outcomes of all commands after the index `since`, up to `index`. */
export type OutcomeDigest = Readonly<{ since: number; index: number; hash: number }>;

/** What a snapshot keeps, so that a restored member continues the same hash. */
export type SavedOutcomes = Readonly<{
  since: number;
  hash: number;
  debt: number;
  isDiverged: boolean;
  isDisputedCopy?: boolean;
}>;

/** What is recorded between snapshots. */
export type RecordedDigest = OutcomeDigest & Readonly<{ isDiverged?: boolean }>;

/** The digest is known for this many of the latest entries. */
export const digestsKept = 65_536;
const partsMax = 100;
/** Listing the properties of wide results may take this many for each command, and the second number in advance. */
const listing = { perCommand: 10, debtMax: 100_000 };

/** The running hash of what `apply` has returned, and of where it has thrown. */
export class Outcomes {
  /** Whether a majority has contradicted these outcomes. It stays with the state, also in a snapshot for another member. */
  isDiverged = false;
  /** Whether another member has contradicted these outcomes, and no majority has decided. */
  isDisputed = false;
  /** Whether this state was copied from a disputed or diverged member. It is then no evidence for that member. */
  isDisputedCopy = false;
  readonly #recent = new Int32Array(digestsKept);
  #since = 0;
  #first = 1;
  #last = 0;
  #hash = 0;
  /** Properties of wide results, such as the whole state, that later commands have not paid for yet. */
  #debt = 0;

  /** Continues from a snapshot, or starts anew at this index. */
  reset(index: number, saved: SavedOutcomes = { since: index, hash: 0, debt: 0, isDiverged: false }): void {
    this.#since = saved.since;
    this.#hash = saved.hash;
    this.#debt = saved.debt;
    this.isDiverged = saved.isDiverged;
    this.isDisputed = false;
    this.isDisputedCopy = saved.isDisputedCopy === true;
    this.#first = index;
    this.advance(index);
  }

  save(): SavedOutcomes {
    const { isDiverged, isDisputedCopy } = this;
    return { since: this.#since, hash: this.#hash, debt: this.#debt, isDiverged, isDisputedCopy };
  }

  returned(result: unknown): void {
    this.#debt = Math.max(0, this.#debt - listing.perCommand);
    if (typeof result === "object" && result !== null && this.#debt > listing.debtMax) {
      this.#hash = mix(this.#hash, 1);
      return;
    }
    const hasher = new ValueHasher(partsMax);
    this.#hash = mix(this.#hash, hasher.hash(result));
    if (hasher.listed > 2 * partsMax) this.#debt += hasher.listed;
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
