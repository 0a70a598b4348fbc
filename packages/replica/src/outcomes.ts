// Members that apply the same commands must get the same outcomes (results or exceptions). Each member keeps a running
// hash of its outcomes, and members compare the hashes at the same index to detect divergence. The types here are
// stored and sent as JSON, so their property names are part of the format.
import { mix, ValueHasher } from "./value-hash.js";

type Hashes = Readonly<{
  since: number;
  /** Covers the outcomes of all commands after the index `since`. */
  hash: number;
  /**
   * Identifies the user's `comparedValue` function, whose values `hash` covers: null if there were several, and absent
   * in version 0.3.
   */
  method?: number | null;
  /** Covers only which commands threw, whatever the method. Absent if an older version has applied some of them. */
  throws?: number | undefined;
}>;

/** The hashes as of `index`. */
export type OutcomeDigest = Hashes & Readonly<{ index: number }>;

/**
 * The hash state in a snapshot, from which a restored member continues. See `OutcomeHasher.#debt`. Only version 0.3 sets
 * `isDiverged`.
 */
export type SavedOutcomes = Hashes & Readonly<{ debt: number; resolvedAt?: number; isDiverged: boolean }>;

/** The digest that is written to the WAL between snapshots. */
export type RecordedDigest = OutcomeDigest & Readonly<{ isDiverged?: boolean }>;

/** A divergence that was detected at `index`. All members store and propagate it until a later entry resolves it. */
export type Divergence = Readonly<{ index: number; description: string }>;

/** The digest is known for this many of the latest entries. */
export const digestsKept = 65_536;
/** At most this many values within one result are hashed. */
const partsMax = 100;
/**
 * Limits the cost of listing the properties of very large results: `perCommand` on average, with a burst of `debtMax`.
 */
const listingBudget = { perCommand: 10, debtMax: 100_000 };

/** The running hash of what `apply` has returned, and of where it has thrown. */
export class OutcomeHasher {
  /** The index of the latest `adoptState` or `resetComparison`. */
  resolvedAt = 0;
  readonly #ownMethod: number;
  /** Ring buffers of `hash` and `throws` after each of the latest entries, indexed by log index. */
  readonly #recent = new Int32Array(digestsKept);
  readonly #recentThrows = new Int32Array(digestsKept);
  #method: number | null = null;
  #throws: number | undefined;
  #since = 0;
  /** The first and last index for which a digest has been computed since `reset`. */
  #first = 1;
  #last = 0;
  #hash = 0;
  /**
   * Properties listed in excess of the budget. Each command reduces it, and above `debtMax` object results are not
   * hashed.
   */
  #debt = 0;

  constructor(method = 0) {
    this.#ownMethod = method;
  }

  /** Continues from a snapshot, or starts anew at this index. */
  reset(index: number, saved?: SavedOutcomes): void {
    this.#since = saved?.since ?? index;
    this.#hash = saved?.hash ?? 0;
    this.#debt = saved?.debt ?? 0;
    this.#throws = saved === undefined ? 0 : saved.throws;
    const isContinued = saved?.method === undefined || saved.method === this.#ownMethod || saved.since === index;
    this.#method = isContinued ? this.#ownMethod : null;
    if (saved !== undefined) this.resolvedAt = resolvedAtOf(saved);
    this.#first = index;
    this.advance(index);
  }

  save(): SavedOutcomes {
    const hashes = { since: this.#since, hash: this.#hash, method: this.#method, throws: this.#throws };
    return { ...hashes, debt: this.#debt, resolvedAt: this.resolvedAt, isDiverged: false };
  }

  /** Returns the divergence, unless a later `adoptState` or `resetComparison` has resolved it. */
  unresolved(difference: Divergence | undefined): Divergence | undefined {
    return difference !== undefined && difference.index >= this.resolvedAt ? difference : undefined;
  }

  /** Adds the result of a command to the hash. */
  returned(result: unknown): void {
    this.#debt = Math.max(0, this.#debt - listingBudget.perCommand);
    if (typeof result === "object" && result !== null && this.#debt > listingBudget.debtMax) {
      this.#hash = mix(this.#hash, 1);
      return;
    }
    const hasher = new ValueHasher(partsMax);
    this.#hash = mix(this.#hash, hasher.hash(result));
    // `listed` is the number of properties that the hasher had to enumerate.
    if (hasher.listed > 2 * partsMax) this.#debt += hasher.listed;
  }

  /** The thrown value does not count: messages change with the versions of Node and of the program. */
  threw(): void {
    this.#hash = mix(this.#hash, 2);
    if (this.#throws !== undefined) this.#throws = mix(this.#throws, this.#last + 1);
  }

  /** Called after every entry. */
  advance(index: number): void {
    this.#last = index;
    this.#recent[index % digestsKept] = this.#hash;
    this.#recentThrows[index % digestsKept] = this.#throws ?? 0;
  }

  /** The digest after the entry at `index`, or undefined if that is not among the kept entries. */
  at(index: number): OutcomeDigest | undefined {
    if (index < this.#first || index > this.#last || index <= this.#last - digestsKept) return undefined;
    const throws = this.#throws === undefined ? undefined : this.#recentThrows[index % digestsKept];
    return {
      since: this.#since,
      index,
      hash: this.#recent[index % digestsKept] as number,
      method: this.#method,
      throws,
    };
  }
}

/**
 * The index before which divergences count as resolved. Version 0.3 did not store it: there, each new hash resolved all
 * earlier ones.
 */
export function resolvedAtOf(saved: SavedOutcomes | undefined): number {
  return saved?.resolvedAt ?? saved?.since ?? 0;
}

/** Whether two digests for the same index agree. Undefined if they cannot be compared. */
export function digestsAgree(one: OutcomeDigest, other: OutcomeDigest | undefined): boolean | undefined {
  if (one.since !== other?.since) return undefined;
  if (areKnownToDiffer(one.throws, other.throws)) return false;
  if (one.method === null || other.method === null || areKnownToDiffer(one.method, other.method)) return undefined;
  return one.hash === other.hash;
}

function areKnownToDiffer(one: number | undefined, other: number | undefined): boolean {
  return one !== undefined && other !== undefined && one !== other;
}
