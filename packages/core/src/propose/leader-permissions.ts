import type { LogIndex } from "@quorate/common";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, isAuthField, viewEntry } from "@quorate/state-machine";

type Dependencies = Readonly<{ raft: Pick<RaftNode, "term">; log: Pick<MemoryLog, "at" | "lastIndex"> }>;

/**
 * Lets a leader decide whether a permission check that was made without a ReadIndex is still valid. The leader's log
 * has every committed change of permissions, unless it has been deposed, and then the new entry can never commit.
 * Entries are examined on demand, so other writes pay nothing for it.
 * @see contributing/decisions/0024-permission-checks.md
 */
export class LeaderPermissions {
  readonly #dependencies: Dependencies;
  #term = 0;
  /** No entry after `#from` and up to `#to` changes permissions. */
  #from = 0;
  #to = 0;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /** Only for a leader. @returns false if a later entry of its log changes permissions, or is no longer in memory. */
  isUnchangedSince(index: LogIndex): boolean {
    const { raft, log } = this.#dependencies;
    // Entries that were examined in an earlier term may have been replaced.
    if (this.#term !== raft.term || index > this.#to) [this.#term, this.#from, this.#to] = [raft.term, index, index];
    for (; this.#from > index; this.#from--) if (this.#mayChangePermissions(this.#from)) return false;
    // The commit index is no bound, because a follower can acknowledge a change before the leader knows of its commit.
    for (; this.#to < log.lastIndex; this.#to++) if (this.#mayChangePermissions(this.#to + 1)) return false;
    return true;
  }

  #mayChangePermissions(index: number): boolean {
    const entry = this.#dependencies.log.at(index as LogIndex);
    if (entry === undefined) return true;
    if (entry.kind !== "normal") return false;
    const { field } = viewEntry(entry.data);
    return isAuthField(field) && field !== EntryField.authenticate;
  }
}
