import type { LogIndex, MemberId } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { acceptLeader, becomeFollower } from "./role-transitions.js";
import { isMember } from "./conf-change.js";
import { handleVoteRequest, countVote, startElection } from "./election.js";
import { receiveAppend, receiveHeartbeat, receiveSnapshot } from "./follower.js";
import { receiveAppendResponse, receiveHeartbeatResponse } from "./leader.js";
import type { RaftMessage } from "./message.js";
import { propose } from "./propose.js";
import type { RaftFault } from "./raft-error.js";
import { leaderOf, type RaftState } from "./raft-state.js";
import { receiveReadRequest } from "./read-index.js";
import { receiveTransfer } from "./transfer.js";

type MessageWithTerm = Extract<RaftMessage, { term: unknown }>;
type LeaderMessage = Extract<RaftMessage, { kind: "append" | "heartbeat" | "snapshot" }>;

/**
 * Handles a message from another member. Requests from senders outside the configuration are accepted, because the
 * local configuration may be empty (on a new member) or outdated.
 */
export function receiveMessage(raft: RaftState, from: MemberId, message: RaftMessage): RaftFault | undefined {
  if (from === raft.id && !mayBeForwardedBack(message)) {
    return raft.outbox.reject({ code: "raft/step-local", message: message.kind });
  }
  if (isResponse(message) && !isMember(raft.confState, from)) {
    return raft.outbox.reject({ code: "raft/step-unknown-peer", from, message: message.kind });
  }
  return dispatch(raft, from, message);
}

/** A forwarded request can return to its origin, if that member has become the leader in the meantime. */
function mayBeForwardedBack(message: RaftMessage): boolean {
  return message.kind === "propose" || message.kind === "read-index";
}

function isResponse(message: RaftMessage): boolean {
  switch (message.kind) {
    case "append-response":
    case "vote-response":
    case "pre-vote-response":
    case "heartbeat-response":
    case "read-index-response":
      return true;
    default:
      return false;
  }
}

/** Checks the term of a message, if it has one, and passes the message to its handler. */
export function dispatch(raft: RaftState, from: MemberId, message: RaftMessage): RaftFault | undefined {
  switch (message.kind) {
    case "propose":
      return propose(raft, { entries: message.entries, from });
    case "read-index":
      receiveReadRequest(raft, { from, context: message.context, requestTerm: message.askedIn });
      return undefined;
    default:
      if (reconcileTerm(raft, from, message)) receiveMessageWithTerm(raft, from, message);
      return undefined;
  }
}

/**
 * Compares the terms, and becomes a follower if the message's term requires it. @returns false to drop the message.
 * @see Raft paper, section 5.1.
 */
function reconcileTerm(raft: RaftState, from: MemberId, message: MessageWithTerm): boolean {
  if (message.term === raft.term) return true;
  if (message.term < raft.term) {
    respondToLowerTerm(raft, from, message);
    return false;
  }
  switch (message.kind) {
    case "vote":
      if (!message.isTransfer && ignoresCandidates(raft, from, message)) return false;
      becomeFollower(raft, message.term, undefined);
      return true;
    case "pre-vote":
      return !ignoresCandidates(raft, from, message);
    case "append":
    case "heartbeat":
    case "snapshot":
      becomeFollower(raft, message.term, from);
      return true;
    case "pre-vote-response":
      // A granted pre-vote carries the term that this member would enter. A rejection carries the voter's actual term.
      if (!message.isGranted) becomeFollower(raft, message.term, undefined);
      return true;
    default:
      becomeFollower(raft, message.term, undefined);
      return true;
  }
}

/**
 * Ignores vote requests while the leader is known to be alive. Otherwise a member that was partitioned, or removed
 * without learning of it, would disrupt the cluster with its higher term.
 * @see thesis, sections 4.2.3 and 6.4.1.
 */
function ignoresCandidates(raft: RaftState, candidate: MemberId, message: MessageWithTerm): boolean {
  const isLeaseHeld =
    raft.settings.isCheckQuorumOn &&
    leaderOf(raft) !== undefined &&
    raft.electionElapsedTicks < raft.settings.electionTicks;
  if (!isLeaseHeld) return false;
  raft.outbox.events.push({ kind: "vote-ignored", term: raft.term, candidate, requestTerm: message.term });
  return true;
}

function respondToLowerTerm(raft: RaftState, from: MemberId, message: MessageWithTerm): void {
  const { term, outbox, settings } = raft;
  switch (message.kind) {
    case "append":
    case "heartbeat":
      // This member may have raised its term while partitioned. With check-quorum or pre-vote, its vote requests do not
      // raise the others' terms, and it ignores the leader because of the lower term. This response ends the deadlock:
      // the leader sees the higher term and steps down, and a new election follows.
      if (!settings.isCheckQuorumOn && !settings.isPreVoteOn) return;
      outbox.sendOncePersisted(raft.id, from, {
        kind: "append-response",
        term,
        index: 0 as LogIndex,
        rejection: undefined,
      });
      return;
    case "pre-vote":
      outbox.sendOncePersisted(raft.id, from, { kind: "pre-vote-response", term, isGranted: false });
      return;
    default:
      return;
  }
}

function receiveMessageWithTerm(raft: RaftState, from: MemberId, message: MessageWithTerm): void {
  switch (message.kind) {
    case "append":
    case "heartbeat":
    case "snapshot":
      receiveFromLeader(raft, from, message);
      return;
    case "vote":
    case "pre-vote":
      handleVoteRequest(raft, from, message);
      return;
    case "vote-response":
    case "pre-vote-response": {
      const isPreVote = message.kind === "pre-vote-response";
      countVote(raft, from, { isPreVote, isGranted: message.isGranted });
      return;
    }
    case "append-response":
      if (raft.role.kind === "leader") receiveAppendResponse(raft, raft.role, from, message);
      return;
    case "heartbeat-response":
      if (raft.role.kind === "leader") receiveHeartbeatResponse(raft, raft.role, from, message.read);
      return;
    case "timeout-now":
      if (raft.role.kind === "follower") startElection(raft, true);
      return;
    case "transfer":
      receiveTransfer(raft, message.transferee);
      return;
    case "read-index-response":
      if (raft.role.kind !== "follower") return;
      raft.outbox.readStates.push({ index: message.index, context: message.context });
      return;
    default:
      assertNever(message, "message");
  }
}

function receiveFromLeader(raft: RaftState, from: MemberId, message: LeaderMessage): void {
  if (raft.role.kind === "leader") return;
  const { role } = raft;
  if (role.kind !== "follower") {
    becomeFollower(raft, raft.term, from);
  } else {
    raft.electionElapsedTicks = 0;
    acceptLeader(raft, from);
  }
  switch (message.kind) {
    case "append":
      receiveAppend(raft, from, message);
      return;
    case "heartbeat":
      receiveHeartbeat(raft, from, message);
      return;
    case "snapshot":
      receiveSnapshot(raft, from, message.snapshot);
      return;
    default:
      assertNever(message, "message of a leader");
  }
}
