// In a cluster of two voters, the loss of either one stops all progress. An arbiter outside Raft (the server's witness)
// can permit the survivor to "act alone": to count as a quorum by itself for the rest of one term.
import type { Term } from "@quorate/common";
import { advanceCommit } from "./commit.js";
import { isVoter } from "./conf-change.js";
import { assumeLeadership } from "./election.js";
import type { RaftState } from "./raft-state.js";
import { confirmReads } from "./read-index.js";
import { broadcastCommit } from "./replicate.js";

/**
 * Makes this member a quorum by itself in `term`. The application guarantees that this member has every committed
 * entry, and that no other member can be elected without its vote. Entries are still sent to all members, but commit as
 * soon as they are persisted locally.
 */
export function actAlone(raft: RaftState, term: Term): void {
  const { role } = raft;
  if (term !== raft.term || !isOwnVoteStored(raft) || !isVoter(raft.confState, raft.id)) return;
  if (role.kind === "candidate") assumeLeadership(raft);
  const leader = raft.role;
  if (leader.kind !== "leader") return;
  leader.soloQuorum = { voters: [raft.id], votersOutgoing: [] };
  if (advanceCommit(raft, leader, undefined)) broadcastCommit(raft, leader);
  // The newest read that still waits for a quorum. Confirming it also confirms all earlier ones.
  const waiting = leader.reads.newestUnconfirmed;
  if (waiting !== undefined) confirmReads(raft, leader, raft.id, waiting);
}

/**
 * Whether this member has persisted its own vote in this term. A pre-candidate does not count, because it may have led
 * its term before.
 */
export function isOwnVoteStored({ role, id }: RaftState): boolean {
  return role.kind === "leader" || (role.kind === "candidate" && role.votes.has(id));
}
