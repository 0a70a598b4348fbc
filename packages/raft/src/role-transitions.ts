import { assert, type LogIndex, type MemberId, type Term } from "@quorate/common";
import { appendOwnEntries } from "./propose.js";
import { createLeader, leaderOf, type RaftState } from "./raft-state.js";
import type { Role } from "./role.js";

/** Enters `term`, clearing the vote if the term is new, and restarts the election timer with a new random timeout. */
function reset(raft: RaftState, term: Term): void {
  if (raft.term !== term) {
    raft.term = term;
    raft.vote = undefined;
  }
  raft.electionElapsedTicks = 0;
  drawElectionTimeout(raft);
}

/** @see Raft paper, section 5.2: randomised timeouts make split votes rare. */
export function drawElectionTimeout(raft: RaftState): void {
  const { electionTicks } = raft.settings;
  raft.electionTimeoutTicks = raft.random.integer(electionTicks, 2 * electionTicks - 1);
}

/** Changes the role and reports a change of the leader that comes with it. */
function setRole(raft: RaftState, role: Role): void {
  const before = leaderOf(raft);
  if (raft.role.kind === "leader" && raft.role.transferee !== undefined) {
    const to = raft.role.transferee;
    raft.outbox.events.push({ kind: "transfer-ended", term: raft.term, to, reason: "lost-leadership" });
  }
  raft.role = role;
  // The commit indexes that a leader has sent in advance (see early-commit.ts) matter only while it leads.
  raft.earlyCommitIndex = 0 as LogIndex;
  const leader = leaderOf(raft);
  if (leader !== before) raft.outbox.events.push({ kind: "leader-changed", term: raft.term, leader });
}

/** Follows `leader` in `term`. The vote survives when the term does. */
export function becomeFollower(raft: RaftState, term: Term, leader: MemberId | undefined): void {
  reset(raft, term);
  setRole(raft, { kind: "follower", leader });
  raft.outbox.events.push({ kind: "became-follower", term, leader });
}

/** A follower has heard from the leader of its term. */
export function acceptLeader(raft: RaftState, leader: MemberId): void {
  if (raft.role.kind === "follower" && raft.role.leader !== leader) setRole(raft, { kind: "follower", leader });
}

/** A follower forgets its leader, if it has one, and may vote for another at once. Term, vote and timers stay. */
export function forgetLeader(raft: RaftState): void {
  // With lease-based reads, the leader relies on its followers not to vote while its lease lasts.
  if (raft.role.kind !== "follower" || raft.role.leader === undefined || raft.settings.reads === "lease-based") return;
  raft.outbox.events.push({ kind: "leader-forgotten", term: raft.term, leader: raft.role.leader });
  setRole(raft, { kind: "follower", leader: undefined });
}

/**
 * Keeps the term, vote and timers, so that a failed pre-vote does not disrupt the cluster. @see thesis, section 9.6.
 */
export function becomePreCandidate(raft: RaftState): void {
  assert(raft.role.kind !== "leader", "a leader does not campaign");
  setRole(raft, { kind: "pre-candidate", votes: new Map() });
  raft.outbox.events.push({ kind: "became-pre-candidate", term: raft.term });
}

export function becomeCandidate(raft: RaftState, isTransfer: boolean): void {
  assert(raft.role.kind !== "leader", "a leader does not campaign");
  reset(raft, (raft.term + 1) as Term);
  raft.vote = raft.id;
  setRole(raft, { kind: "candidate", votes: new Map() });
  raft.outbox.events.push({ kind: "became-candidate", term: raft.term, isTransfer });
}

/**
 * Becomes the leader of the current term and appends an empty entry, whose commit also commits those of older terms.
 * @see Raft paper, sections 5.4.2 and 8.
 */
export function becomeLeader(raft: RaftState): void {
  assert(raft.role.kind === "candidate", "only a candidate becomes leader");
  reset(raft, raft.term);
  const leader = createLeader(raft);
  setRole(raft, leader);
  raft.outbox.events.push({ kind: "became-leader", term: raft.term });
  const isAppended = appendOwnEntries(raft, leader, [{ kind: "normal", data: new Uint8Array(0) }]);
  assert(isAppended, "an empty entry is never refused");
}
