import type { LogIndex, Term } from "@quorate/common";
import type { Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, isAuthField, viewEntry } from "@quorate/state-machine";
import type { Progress } from "../contract/progress.js";

type Parts = Readonly<{
  raft: Pick<RaftNode, "isLeader" | "term">;
  log: Pick<MemoryLog, "at" | "lastIndex">;
  progress: Pick<Progress, "applied">;
}>;

/**
 * Tells when a leader needs no read index to check a request that it appends itself. Its log has every committed
 * change of permissions, unless it has been replaced, and then the new entry can never be committed.
 * Entries are examined on demand, each once, so other writes pay nothing for it.
 * @see docs/decisions/0024-rights-are-asked-for-in-one-place.md
 */
export class LeaderPermissions {
  readonly #parts: Parts;
  #term = 0;
  /** No unapplied entry up to this index changes permissions. */
  #examined = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The term in which this member leads, if it has applied every change of permissions in its log. */
  currentInTerm(): Term | undefined {
    const { raft, log, progress } = this.#parts;
    if (!raft.isLeader || progress.applied.term !== raft.term) return undefined;
    // Entries that were examined in an earlier term may have been replaced.
    if (this.#term !== raft.term) this.#examined = 0;
    this.#term = raft.term;
    this.#examined = Math.max(this.#examined, progress.applied.index);
    // The commit index is no bound, because a follower can acknowledge a change before the leader knows of its commit.
    for (; this.#examined < log.lastIndex; this.#examined++) {
      const entry = log.at((this.#examined + 1) as LogIndex);
      if (entry === undefined || mayChangePermissions(entry)) return undefined;
    }
    return raft.term;
  }
}

function mayChangePermissions({ kind, data }: Entry): boolean {
  if (kind !== "normal") return false;
  const { field } = viewEntry(data);
  return isAuthField(field) && field !== EntryField.authenticate;
}
