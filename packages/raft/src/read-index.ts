// ReadIndex serves linearizable reads without writing to the log. The leader records its commit index, confirms with a
// quorum that it still leads, and returns that index. The requester serves the read once it has applied the index.
import type { LogIndex, MemberId } from "@quorate/common";
import { jointVote } from "./quorum.js";
import { isVoter } from "./conf-change.js";
import { readIndexOf } from "./early-commit.js";
import type { RaftFault } from "./raft-error.js";
import { hasCommittedInTerm, quorumVoters, type RaftState } from "./raft-state.js";
import type { ReadRequest } from "./read-queue.js";
import { broadcastHeartbeat } from "./replicate.js";
import type { Leader } from "./role.js";

/** Handles a local ReadIndex request. A follower forwards it to the leader. */
export function requestRead(raft: RaftState, context: Uint8Array): RaftFault | undefined {
  const { role } = raft;
  if (role.kind === "leader") return readAsLeader(raft, role, { from: raft.id, context });
  if (role.kind !== "follower") return raft.outbox.reject({ code: "raft/read-dropped", reason: "electing", context });
  if (role.leader === undefined) {
    return raft.outbox.reject({ code: "raft/read-dropped", reason: "no-leader", context });
  }
  raft.outbox.send(raft.id, role.leader, { kind: "read-index", context, askedIn: raft.term });
  return undefined;
}

/** Handles a forwarded ReadIndex request. A member that knows no leader drops it, and the requester retries. */
export function receiveReadRequest(raft: RaftState, request: ReadRequest): void {
  const { role } = raft;
  if (role.kind === "leader") readAsLeader(raft, role, request);
  else if (role.kind === "follower" && role.leader !== undefined) {
    const { from, context, requestTerm } = request;
    raft.outbox.send(from, role.leader, { kind: "read-index", context, askedIn: requestTerm });
  }
}

/**
 * A leader does not know the cluster's commit index before the first commit of its term, so the request waits until
 * then. This applies to a single voter too, whose stored commit index may be lower than what it acknowledged before a
 * crash. The current commit index is then returned as soon as a quorum has confirmed the leadership.
 * @see thesis, section 6.4.
 */
function readAsLeader(raft: RaftState, leader: Leader, request: ReadRequest): RaftFault | undefined {
  if (leader.reads.length >= raft.settings.readsMax) {
    if (request.from !== raft.id) return undefined;
    return raft.outbox.reject({ code: "raft/read-dropped", reason: "too-many-reads", context: request.context });
  }
  if (hasCommittedInTerm(raft)) startRead(raft, leader, request);
  else leader.reads.wait(request);
  return undefined;
}

/** Returns the read index at once if this leader is a quorum by itself. */
export function findSingleVoterReadIndex(raft: RaftState): LogIndex | undefined {
  const isKnown =
    raft.role.kind === "leader" &&
    isQuorumWithRequester(raft, raft.role, { from: raft.id }) &&
    hasCommittedInTerm(raft);
  return isKnown ? readIndexOf(raft) : undefined;
}

function startRead(raft: RaftState, leader: Leader, request: ReadRequest): void {
  if (raft.settings.reads === "lease-based" || isQuorumWithRequester(raft, leader, request)) {
    respondToRead(raft, request, readIndexOf(raft));
    return;
  }
  leader.reads.add(request, readIndexOf(raft), raft.id);
  broadcastHeartbeat(
    raft,
    leader,
    raft.settings.readConfirmations === "few" ? fastestQuorum(raft, leader) : raft.members,
  );
}

/** The voters that did not respond late last time, if they form a quorum with this leader. Otherwise all members. */
function fastestQuorum(raft: RaftState, leader: Leader): readonly MemberId[] {
  const isFast = (member: MemberId): boolean => !leader.reads.isLate(member) && isVoter(raft.confState, member);
  const result = jointVote(raft.confState, (voter) => voter === raft.id || isFast(voter) || undefined);
  return result === "won" ? raft.members.filter(isFast) : raft.members;
}

/**
 * Sends a heartbeat to all members if a read that only `fastestQuorum` was asked to confirm has been waiting since the
 * previous call.
 */
export function confirmStuckReads(raft: RaftState): void {
  const { role } = raft;
  if (role.kind === "leader" && role.reads.isStuck()) broadcastHeartbeat(raft, role);
}

/**
 * Whether this leader and the requester form a quorum, as in a cluster of three. No heartbeat round is needed then. The
 * requester was in this term when it sent the request, and a later leader needs the vote of one of the two. That leader
 * was therefore elected after the read began, so its writes are concurrent and the read need not see them.
 */
function isQuorumWithRequester(
  raft: RaftState,
  leader: Leader,
  { from, requestTerm }: Omit<ReadRequest, "context">,
): boolean {
  const confirmsLeader = (voter: MemberId): boolean =>
    voter === raft.id || (voter === from && requestTerm === raft.term);
  return jointVote(quorumVoters(raft, leader), (voter) => confirmsLeader(voter) || undefined) === "won";
}

/** Starts the requests that were waiting for the first commit of this term. */
export function releaseWaitingReads(raft: RaftState, leader: Leader): void {
  if (leader.reads.length === 0 || !hasCommittedInTerm(raft)) return;
  for (const request of leader.reads.takeWaiting()) startRead(raft, leader, request);
}

/** A member has confirmed that this leader leads, for all reads up to `readNumber`. */
export function confirmReads(raft: RaftState, leader: Leader, from: MemberId, readNumber: number): void {
  for (const { request, index } of leader.reads.acknowledge(from, readNumber, quorumVoters(raft, leader))) {
    respondToRead(raft, request, index);
  }
}

function respondToRead(raft: RaftState, request: ReadRequest, index: LogIndex): void {
  const { from, context } = request;
  if (from === raft.id) raft.outbox.readStates.push({ index, context });
  else raft.outbox.send(raft.id, from, { kind: "read-index-response", term: raft.term, index, context });
}
