import type { LeaseId, LogIndex, Term } from "@quorate/common";
import type { LeaseEntry } from "./lessor.js";

/** What `LeaseExpiry` needs from a replicated log, such as Raft's. It calls these methods only on the leader. */
export interface LeaseLog {
  /** The last entry that this member has applied. */
  applied(): Readonly<{ index: LogIndex; term: Term }>;
  /** The highest index that any member may have applied. */
  commitIndex(): LogIndex;
  /**
   * The index of the last entry, once every earlier proposal has been appended or dropped.
   * @returns undefined while proposals are still held back.
   */
  lastIndex(): LogIndex | undefined;
  /**
   * Finds out whether this member was the only leader at some moment since the call, as ReadIndex does.
   * @param done must be called exactly once, with false if no quorum responds in time or the leader changes.
   */
  confirmLeadership(done: (isConfirmed: boolean) => void): void;
  /**
   * Proposes an entry. It may be dropped, but must not overtake an earlier proposal or be appended twice.
   * @returns a unique ID, if the caller will report the entry's commit to `LeaseExpiry.committed`.
   */
  propose(entry: LeaseEntry): number | undefined;

  /** True if no other leader can exist now, so that `renewNow` needs no confirmation. Default: false. */
  hasLeaderLease?(): boolean;
  /** False if no unapplied entry up to `commitIndex` grants or revokes this lease, so that its renewal need not wait for apply. Default: true. */
  mayGrantOrRevoke?(id: LeaseId): boolean;
  /**
   * True if no other member can take over. Such a leader renews leases even while it cannot persist or apply entries.
   * Default: false.
   */
  isOnlyVoter?(): boolean;
  /** False while the log must carry no checkpoints. Existing ones are still cleared. Default: true. */
  acceptsCheckpoints?(): boolean;
  /** Selects the overdue leases that can be revoked now. The others are offered again after the lessor's `retryMs`. Default: all. */
  revocable?(overdue: readonly LeaseId[]): readonly LeaseId[];
}
