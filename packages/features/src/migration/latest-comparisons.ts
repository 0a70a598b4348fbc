import type { MemberId } from "@quorate/common";

/** The members whose HashKV could be compared with this one's at a revision. `isEqual`: it matches this member's. */
export type Comparison = Readonly<{
  revision: number;
  members: ReadonlyMap<MemberId, Readonly<{ hash: number; isEqual: boolean }>>;
}>;

export const emptyComparison: Comparison = { revision: 0, members: new Map() };

type Result = Readonly<{ hash: number; isEqual: boolean; revision: number; wallMs: number }>;

/**
 * The latest result for each peer. A known difference persists through comparisons in which that peer takes no part.
 */
export class LatestComparisons {
  readonly #results = new Map<MemberId, Result>();
  readonly #otherMembers: Readonly<{ ids: readonly MemberId[] }>;
  readonly #startedMs: number;

  /** @param startedMs this member's start, on the wall clock. */
  constructor(otherMembers: Readonly<{ ids: readonly MemberId[] }>, startedMs: number) {
    this.#otherMembers = otherMembers;
    this.#startedMs = startedMs;
  }

  add({ revision, members }: Comparison, wallMs: number): void {
    for (const [id, result] of members) {
      if (revision >= (this.#results.get(id)?.revision ?? 0)) this.#results.set(id, { ...result, revision, wallMs });
    }
    for (const id of this.#results.keys()) if (!this.#otherMembers.ids.includes(id)) this.#results.delete(id);
  }

  /** All results, under the lowest of their revisions. */
  get all(): Comparison {
    const results = [...this.#results].filter(([id]) => this.#otherMembers.ids.includes(id));
    if (results.length === 0) return emptyComparison;
    return { revision: Math.min(...results.map(([, { revision }]) => revision)), members: new Map(results) };
  }

  /** A new comparison, with the known differences of the members that it has missed. */
  withDifferences({ revision, members }: Comparison): Comparison {
    const differing = [...this.all.members].filter(([, { isEqual }]) => !isEqual);
    return { revision, members: new Map([...differing, ...members]) };
  }

  /** The wall-clock time of the oldest result; that of this member's start while another member has none. */
  get uncheckedSinceMs(): number {
    const times = this.#otherMembers.ids.map((id) => this.#results.get(id)?.wallMs ?? this.#startedMs);
    return times.length === 0 ? this.#startedMs : Math.min(...times);
  }
}
