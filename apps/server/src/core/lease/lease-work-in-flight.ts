import type { LeaseId, LogIndex } from "@quorate/common";
import type { LeaseCheckpoint } from "@quorate/lease";
import type { Entry } from "@quorate/raft";
import { EntryField, viewEntry } from "@quorate/state-machine";

type Effect = "cleared" | "ended";
/** `index` is set when the entry has been committed. */
type Proposal = { readonly serial: number; index: LogIndex | undefined };

/**
 * What this leader has last proposed for each lease in its term. A committed entry is certain to be
 * applied, also by any later leader before it counts time. So a renewal need not wait for apply,
 * which a large entry can delay for longer than a lease lives.
 */
export class LeaseWorkInFlight {
  readonly #latest = new Map<LeaseId, Readonly<{ effect: Effect; proposal: Proposal }>>();
  readonly #uncommitted = new Map<number, Proposal>();

  proposed(serial: number, expired: readonly LeaseId[], checkpoints: readonly LeaseCheckpoint[]): void {
    const proposal: Proposal = { serial, index: undefined };
    this.#uncommitted.set(serial, proposal);
    for (const { id, remainingTtlSeconds } of checkpoints) {
      if (remainingTtlSeconds === 0) this.#latest.set(id, { effect: "cleared", proposal });
      else this.#latest.delete(id);
    }
    for (const id of expired) this.#latest.set(id, { effect: "ended", proposal });
  }

  /** @returns true when one of the entries is a proposal of this leader. */
  committed(entries: readonly Entry[], term: number): boolean {
    const before = this.#uncommitted.size;
    for (const entry of before === 0 ? [] : entries) {
      if (entry.kind !== "normal" || entry.term !== term || entry.data.length === 0) continue;
      const { field, serial } = viewEntry(entry.data);
      const proposal = field === EntryField.leaseWork ? this.#uncommitted.get(serial) : undefined;
      if (proposal === undefined) continue;
      proposal.index = entry.index;
      // Proposals are appended in order, so earlier ones that are still here have been dropped.
      for (const earlier of this.#uncommitted.keys())
        if (this.#uncommitted.delete(earlier) && earlier === serial) break;
    }
    return this.#uncommitted.size < before;
  }

  /** What a committed entry that has not been applied yet will do to a lease. */
  effectOn(id: LeaseId, applied: LogIndex): Effect | undefined {
    const latest = this.#latest.get(id);
    return latest?.proposal.index !== undefined && latest.proposal.index > applied ? latest.effect : undefined;
  }

  /** Forgets the proposals that have been applied or dropped. */
  prune(applied: LogIndex): void {
    for (const [id, { proposal }] of this.#latest) {
      const isOver = proposal.index === undefined ? !this.#uncommitted.has(proposal.serial) : proposal.index <= applied;
      if (isOver) this.#latest.delete(id);
    }
  }

  clear(): void {
    this.#latest.clear();
    this.#uncommitted.clear();
  }
}
