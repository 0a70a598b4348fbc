import type { LeaseId, LogIndex } from "@quorate/common";
import type { LeaseWork } from "./lessor.js";

/** What an entry does to a lease: it clears the lease's checkpoint, or revokes the lease as expired. */
type Effect = "cleared" | "expired";
/** `index` is set when the entry has been committed. */
type Proposal = { readonly id: number; index: LogIndex | undefined };

/**
 * What this leader has last proposed for each lease in its term. A committed entry is certain to be applied, and any
 * later leader applies it before it sets the leases' deadlines. So a renewal need not wait for apply, which a large
 * entry can delay for longer than a lease lives.
 */
export class ProposalsInFlight {
  readonly #latest = new Map<LeaseId, Readonly<{ effect: Effect; proposal: Proposal }>>();
  readonly #uncommitted = new Map<number, Proposal>();

  get hasUncommitted(): boolean {
    return this.#uncommitted.size > 0;
  }

  /** @param proposalId undefined if its commit will not be reported. It still supersedes earlier proposals. */
  proposed(proposalId: number | undefined, { expired, checkpoints }: LeaseWork): void {
    for (const { id } of checkpoints) this.#latest.delete(id);
    if (proposalId === undefined) return;
    const proposal: Proposal = { id: proposalId, index: undefined };
    this.#uncommitted.set(proposalId, proposal);
    for (const { id, remainingTtlSeconds } of checkpoints) {
      if (remainingTtlSeconds === 0) this.#latest.set(id, { effect: "cleared", proposal });
    }
    for (const id of expired) this.#latest.set(id, { effect: "expired", proposal });
  }

  /** @returns false if this is not an uncommitted proposal of this leader. */
  committed(proposalId: number, index: LogIndex): boolean {
    const proposal = this.#uncommitted.get(proposalId);
    if (proposal === undefined) return false;
    proposal.index = index;
    // Proposals are appended in order, so earlier ones that are still here have been dropped.
    for (const earlier of this.#uncommitted.keys()) {
      this.#uncommitted.delete(earlier);
      if (earlier === proposalId) break;
    }
    return true;
  }

  /** What a committed entry that has not been applied yet will do to a lease. */
  effectOn(id: LeaseId, applied: LogIndex): Effect | undefined {
    const latest = this.#latest.get(id);
    return latest?.proposal.index !== undefined && latest.proposal.index > applied ? latest.effect : undefined;
  }

  /** Forgets the proposals that have been applied or dropped. */
  prune(applied: LogIndex): void {
    for (const [id, { proposal }] of this.#latest) {
      const isOver = proposal.index === undefined ? !this.#uncommitted.has(proposal.id) : proposal.index <= applied;
      if (isOver) this.#latest.delete(id);
    }
  }

  clear(): void {
    this.#latest.clear();
    this.#uncommitted.clear();
  }
}
