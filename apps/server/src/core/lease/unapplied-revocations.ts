import type { LeaseId, LogIndex } from "@quorate/common";
import { LeaseGrantRequest, LeaseRevokeRequest } from "@quorate/proto";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { decodeLeniently, EntryField, viewEntry } from "@quorate/state-machine";
import type { Progress } from "../contract/progress.js";

type Parts = Readonly<{
  raft: Pick<RaftNode, "furthestCommit" | "term">;
  log: Pick<MemoryLog, "at">;
  progress: Pick<Progress, "applied">;
}>;

/**
 * Finds the revocations and grants that another member may have applied and acknowledged before this leader
 * has applied them. Only a renewal of such a lease has to wait for apply. Entries are examined on
 * demand, each once, so writes pay nothing for it.
 */
export class UnappliedRevocations {
  readonly #parts: Parts;
  /** The index of the last revocation or grant of each lease, in ascending order. */
  readonly #found = new Map<LeaseId, number>();
  #examined = 0;
  #term = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  has(lease: LeaseId): boolean {
    const { raft, log, progress } = this.#parts;
    const last = raft.furthestCommit;
    const applied = progress.applied.index;
    if (applied >= last) return false;
    this.#forget(applied);
    for (; this.#examined < last; this.#examined++) {
      const entry = log.at((this.#examined + 1) as LogIndex);
      if (entry === undefined) return true; // The entry is not in the in-memory log yet.
      if (entry.kind === "normal") this.#examine(entry.data, entry.index);
    }
    return this.#found.has(lease);
  }

  #forget(applied: LogIndex): void {
    // Entries that an early commit of a previous term covered may have been replaced.
    if (this.#term !== this.#parts.raft.term) {
      this.#term = this.#parts.raft.term;
      this.#examined = 0;
      this.#found.clear();
    }
    this.#examined = Math.max(this.#examined, applied);
    for (const [lease, index] of this.#found) {
      if (index > applied) break;
      this.#found.delete(lease);
    }
  }

  #examine(data: Uint8Array, index: LogIndex): void {
    const { field, start, end } = viewEntry(data);
    if (field !== EntryField.leaseRevoke && field !== EntryField.leaseGrant) return;
    const codec = field === EntryField.leaseRevoke ? LeaseRevokeRequest : LeaseGrantRequest;
    const lease = decodeLeniently<LeaseRevokeRequest>(codec, data.subarray(start, end)).ID as LeaseId;
    this.#found.delete(lease);
    this.#found.set(lease, index);
  }
}
