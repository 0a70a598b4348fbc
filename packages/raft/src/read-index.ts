import type { LogIndex, MemberId } from "@quorate/common";
import { jointVote } from "./quorum.js";
import { isVoter } from "./conf-change.js";
import { readIndexOf } from "./foretell.js";
import type { RaftFault } from "./raft-error.js";
import { hasCommittedInTerm, quorumVoters, type RaftState } from "./raft-state.js";
import type { ReadRequest } from "./read-queue.js";
import { broadcastHeartbeat } from "./replicate.js";
import type { Leader } from "./role.js";

/** A read of this member's host: answered here, or asked of the leader. */
export function requestRead(raft: RaftState, context: Uint8Array): RaftFault | undefined {
  const { role } = raft;
  if (role.kind === "leader") return readAsLeader(raft, role, { from: raft.id, context });
  if (role.kind !== "follower") return raft.outbox.refuse({ code: "raft/read-dropped", reason: "electing", context });
  if (role.leader === undefined) {
    return raft.outbox.refuse({ code: "raft/read-dropped", reason: "no-leader", context });
  }
  raft.outbox.send(raft.id, role.leader, { kind: "read-index", context, askedIn: raft.term });
  return undefined;
}

/** A read that another member passed on. Whoever cannot help stays silent: the one who asked will ask again. */
export function receiveReadRequest(raft: RaftState, request: ReadRequest): void {
  const { role } = raft;
  if (role.kind === "leader") readAsLeader(raft, role, request);
  else if (role.kind === "follower" && role.leader !== undefined) {
    const { from, context, askedIn } = request;
    raft.outbox.send(from, role.leader, { kind: "read-index", context, askedIn });
  }
}

/**
 * 1. Before the first commit of its term a leader does not know how far the cluster has committed, so the request waits; this holds
 * for a single voter too, whose stored commit index may lie behind what it acknowledged before a crash.
 * 2. Then the commit index of now is the answer, as soon as a quorum has confirmed that this leader still leads.
 * @see thesis, section 6.4.
 */
function readAsLeader(raft: RaftState, leader: Leader, request: ReadRequest): RaftFault | undefined {
  if (leader.reads.length >= raft.settings.readsMax) {
    if (request.from !== raft.id) return undefined;
    return raft.outbox.refuse({ code: "raft/read-dropped", reason: "too-many-reads", context: request.context });
  }
  if (hasCommittedInTerm(raft)) read(raft, leader, request);
  else leader.reads.wait(request);
  return undefined;
}

/** The answer of now, where this leader is a quorum by itself and needs to ask nobody. */
export function findLoneReadIndex(raft: RaftState): LogIndex | undefined {
  const isKnown =
    raft.role.kind === "leader" && isConfirmedByAsking(raft, raft.role, { from: raft.id }) && hasCommittedInTerm(raft);
  return isKnown ? readIndexOf(raft) : undefined;
}

function read(raft: RaftState, leader: Leader, request: ReadRequest): void {
  if (raft.settings.reads === "lease-based" || isConfirmedByAsking(raft, leader, request)) {
    answerRead(raft, request, readIndexOf(raft));
    return;
  }
  leader.reads.add(request, readIndexOf(raft), raft.id);
  broadcastHeartbeat(
    raft,
    leader,
    raft.settings.readConfirmations === "few" ? quickMembers(raft, leader) : raft.members,
  );
}

/** The members whose answers were needed last time, if they and this leader are a quorum; else all. */
function quickMembers(raft: RaftState, leader: Leader): readonly MemberId[] {
  const isQuick = (member: MemberId): boolean => !leader.reads.isLate(member) && isVoter(raft.confState, member);
  const result = jointVote(raft.confState, (voter) => voter === raft.id || isQuick(voter) || undefined);
  return result === "won" ? raft.members.filter(isQuick) : raft.members;
}

/** Somebody who was asked does not answer: all are. */
export function confirmStuckReads(raft: RaftState): void {
  const { role } = raft;
  if (role.kind === "leader" && role.reads.isStuck()) broadcastHeartbeat(raft, role);
}

/**
 * Whether this leader and the member that asks are a quorum, as they are among three. When it asked, that member was in this term: whoever
 * leads in a later one was elected after that, or without both of them, which is no quorum. What such a leader commits is written
 * while the read is under way, so the read need not see it.
 */
function isConfirmedByAsking(
  raft: RaftState,
  leader: Leader,
  { from, askedIn }: Omit<ReadRequest, "context">,
): boolean {
  const isSure = (voter: MemberId): boolean => voter === raft.id || (voter === from && askedIn === raft.term);
  return jointVote(quorumVoters(raft, leader), (voter) => isSure(voter) || undefined) === "won";
}

/** The commit index has moved in this term: the requests that waited for it go on as if they came now. */
export function releaseWaitingReads(raft: RaftState, leader: Leader): void {
  if (leader.reads.length === 0 || !hasCommittedInTerm(raft)) return;
  for (const request of leader.reads.takeWaiting()) read(raft, leader, request);
}

/** A member has confirmed that this leader leads, for all reads up to `number`. */
export function confirmReads(raft: RaftState, leader: Leader, from: MemberId, number: number): void {
  for (const { request, index } of leader.reads.acknowledge(from, number, quorumVoters(raft, leader))) {
    answerRead(raft, request, index);
  }
}

function answerRead(raft: RaftState, request: ReadRequest, index: LogIndex): void {
  const { from, context } = request;
  if (from === raft.id) raft.outbox.readStates.push({ index, context });
  else raft.outbox.send(raft.id, from, { kind: "read-index-response", term: raft.term, index, context });
}
