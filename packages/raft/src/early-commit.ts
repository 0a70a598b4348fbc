// Early commit saves one round trip for a forwarded proposal. Normally the follower acknowledges the entry and then
// waits for the new commit index. If that follower's acknowledgement is the only one that a quorum still lacks, the
// leader sends the higher commit index in advance. This is safe because a follower applies only entries that it has
// persisted, and at that point the entry is on a quorum. The message is an ordinary append.
//
// - The follower may respond to its client before the leader learns of the commit. ReadIndex and lease requests must
//   therefore cover every index that was announced early.
// - An announced entry is lost if the follower fails before persisting it, and the leader fails too. A read that waits
//   for such an index repeats its ReadIndex request, and uses the later result.
// - Only entries of the leader's term count, and only after one of them has been committed.
// - A configuration change, and any entry after it, is not announced early. The client could request the next change
//   before the leader has applied this one, and would be refused.
// - A follower's commit index can be ahead of the true one. Its WAL stores the entries first, so a restart finds both
//   or neither.
import type { LogIndex, MemberId } from "@quorate/common";
import { jointCommitted } from "./quorum.js";
import { hasCommittedInTerm, type RaftState } from "./raft-state.js";
import type { Leader } from "./role.js";

/**
 * Returns the commit index to send to `member`. If the member waits for a proposal that it forwarded, this is the index
 * that will be committed once the member has persisted all entries sent to it.
 *
 * Entries of older terms cannot be committed by counting replicas, so an entry of this term must be committed first.
 * @see Raft paper, section 5.4.2.
 */
export function commitIndexFor(raft: RaftState, leader: Leader, member: MemberId): LogIndex {
  const { committed } = raft.log;
  const progress = leader.progress.get(member);
  if (progress === undefined || progress.lastForwardedIndex <= committed || progress.state !== "replicate")
    return committed;
  if (!hasCommittedInTerm(raft)) return committed;
  const sent = (progress.next - 1) as LogIndex;
  // The leader rejects a conf change until it has applied the previous one, so a conf change is never committed early.
  const last = leader.pendingConfIndex > committed ? Math.min(sent, leader.pendingConfIndex - 1) : sent;
  // Each voter's match index as it will be once `member` has persisted what was sent to it.
  const reachedBy = (voter: MemberId): LogIndex => (voter === member ? sent : leader.matchOf(voter));
  return Math.max(Math.min(jointCommitted(raft.confState, reachedBy), last), committed) as LogIndex;
}

/** The index that a linearizable read must wait for. It includes early commits, which a follower may have applied. */
export function readIndexOf({ log, earlyCommitIndex: earlyCommit }: RaftState): LogIndex {
  return Math.max(log.committed, earlyCommit) as LogIndex;
}
