import type { LeaseId, LogIndex } from "@quorate/common";
import { LeaseGrantRequest, LeaseRevokeRequest } from "@quorate/proto";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { decodeLeniently, EntryField, viewEntry } from "@quorate/state-machine";
import type { ApplyProgress } from "../contract/apply-progress.js";

type Dependencies = Readonly<{
  /**
   * `furthestCommit` includes early commits: a leader may tell a follower to treat entries as committed once it has
   * stored them.
   */
  raft: Pick<RaftNode, "furthestCommit" | "term">;
  log: Pick<MemoryLog, "at">;
  progress: Pick<ApplyProgress, "applied">;
}>;

/**
 * Finds the revocations and grants that another member may have applied and acknowledged before this leader
 * has applied them. Only a renewal of such a lease has to wait for apply. Entries are examined on
 * demand, each once, so writes pay nothing for it.
 */
export class UnappliedRevocations {
  readonly #dependencies: Dependencies;
  /** The index of the last revocation or grant of each lease, in ascending order. */
  readonly #lastIndexByLease = new Map<LeaseId, number>();
  /** The last entry that has been examined, and the term in which that was done. */
  #examinedIndex = 0;
  #term = 0;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  has(lease: LeaseId): boolean {
    const { raft, log, progress } = this.#dependencies;
    const last = raft.furthestCommit;
    const applied = progress.applied.index;
    if (applied >= last) return false;
    this.#forget(applied);
    for (; this.#examinedIndex < last; this.#examinedIndex++) {
      const entry = log.at((this.#examinedIndex + 1) as LogIndex);
      if (entry === undefined) return true; // The entry is not in the in-memory log yet.
      if (entry.kind === "normal") this.#examine(entry.data, entry.index);
    }
    return this.#lastIndexByLease.has(lease);
  }

  #forget(applied: LogIndex): void {
    // Entries that an early commit of a previous term covered may have been replaced.
    if (this.#term !== this.#dependencies.raft.term) {
      this.#term = this.#dependencies.raft.term;
      this.#examinedIndex = 0;
      this.#lastIndexByLease.clear();
    }
    this.#examinedIndex = Math.max(this.#examinedIndex, applied);
    for (const [lease, index] of this.#lastIndexByLease) {
      if (index > applied) break;
      this.#lastIndexByLease.delete(lease);
    }
  }

  #examine(data: Uint8Array, index: LogIndex): void {
    const { field, start, end } = viewEntry(data);
    if (field !== EntryField.leaseRevoke && field !== EntryField.leaseGrant) return;
    const codec = field === EntryField.leaseRevoke ? LeaseRevokeRequest : LeaseGrantRequest;
    const lease = decodeLeniently<LeaseRevokeRequest>(codec, data.subarray(start, end)).ID as LeaseId;
    this.#lastIndexByLease.delete(lease);
    this.#lastIndexByLease.set(lease, index);
  }
}
