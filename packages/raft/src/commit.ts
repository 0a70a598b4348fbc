import type { LogIndex, MemberId } from "@quorate/common";
import { jointCommitted } from "./quorum.js";
import { quorumVoters, type RaftState } from "./raft-state.js";
import { releaseWaitingReads } from "./read-index.js";
import type { Leader } from "./role.js";

/**
 * Advances the leader's commit index to the highest index that a quorum has, if that entry is of the current term. An
 * entry of an older term could still be overwritten, however many members have it.
 * @param by the member whose acknowledgement caused this call.
 * @returns true if the index advanced. The caller then notifies the followers.
 * @see Raft paper, section 5.4.2 and figure 8.
 */
export function advanceCommit(raft: RaftState, leader: Leader, by: MemberId | undefined): boolean {
  // The highest index that a majority has stored, in both halves if the configuration is joint.
  const index = jointCommitted(quorumVoters(raft, leader), leader.matchOf) as LogIndex;
  if (index <= raft.log.committed || raft.log.term(index) !== raft.term) return false;
  raft.log.commitTo(index);
  raft.outbox.events.push({ kind: "commit-advanced", term: raft.term, commit: index, by });
  releaseWaitingReads(raft, leader);
  return true;
}
