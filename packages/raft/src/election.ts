import type { LogIndex, MemberId, Term } from "@quorate/common";
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "./role-transitions.js";
import { isMember, votersOf } from "./conf-change.js";
import type { EntryId } from "./entry.js";
import { jointVote } from "./quorum.js";
import { isPromotable, leaderOf, type RaftState } from "./raft-state.js";
import { broadcastAppend } from "./replicate.js";

/**
 * Handles an election timeout. A member that cannot apply entries (`stalledOn` is "apply") skips the first timeout, so
 * that a healthy member wins if one can. It campaigns at the next timeout, as a last resort, because it may have the
 * only log that can win.
 */
export function electionTimedOut(raft: RaftState): void {
  const hadLeader = leaderOf(raft) !== undefined;
  startElection(raft, false, { isLastResort: !hadLeader });
  // A follower that still knew its leader would ignore candidates for another election timeout.
  if (hadLeader && raft.stalledOn !== undefined && raft.role.kind === "follower") {
    becomeFollower(raft, raft.term, undefined);
  }
}

/**
 * Starts an election if this member is eligible. A leadership transfer skips the pre-vote, since the leader requested
 * it.
 */
export function startElection(
  raft: RaftState,
  isTransfer: boolean,
  { isLastResort = false, skipsPreVote = false } = {},
): void {
  if (raft.role.kind === "leader") return;
  const { term, outbox } = raft;
  // `stalledOn` says whether this member has stopped making progress in persisting or in applying entries.
  const isTooStalled = raft.stalledOn === "persist" || (raft.stalledOn === "apply" && !isLastResort);
  if (!isPromotable(raft)) {
    outbox.events.push({ kind: "campaign-skipped", term, reason: "not-promotable" });
  } else if (isTooStalled && votersOf(raft.confState).length > 1) {
    outbox.events.push({ kind: "campaign-skipped", term, reason: "stalled" });
  } else if (hasUnappliedConfChange(raft)) {
    outbox.events.push({ kind: "campaign-skipped", term, reason: "unapplied-conf-change" });
  } else if (raft.settings.isPreVoteOn && !isTransfer && !skipsPreVote) {
    campaign(raft, "pre-vote");
  } else {
    campaign(raft, isTransfer ? "transfer" : "vote");
  }
}

/** The most bytes of entries that are read at a time in the search for a conf change. */
const confChangeScanBytes = 1_048_576;

/**
 * A member with an unapplied committed conf change must not campaign: it would count votes by an outdated
 * configuration.
 */
function hasUnappliedConfChange(raft: RaftState): boolean {
  const { log } = raft;
  const end = log.committed + 1;
  let from: number = log.applied + 1;
  while (from < end) {
    const entries = log.slice(from as LogIndex, end as LogIndex, confChangeScanBytes);
    if (entries.some((entry) => entry.kind !== "normal")) return true;
    from += entries.length;
  }
  return false;
}

function campaign(raft: RaftState, kind: "pre-vote" | "vote" | "transfer"): void {
  if (kind === "pre-vote") becomePreCandidate(raft);
  else becomeCandidate(raft, kind === "transfer");
  const term = (kind === "pre-vote" ? raft.term + 1 : raft.term) as Term;
  const last = raft.log.lastId;
  const { outbox } = raft;
  for (const voter of votersOf(raft.confState)) {
    if (voter === raft.id) {
      // Like any other vote, the candidate's own vote counts only once it is persisted.
      // `after` keeps the vote's position among the messages that wait for the same write.
      const after = outbox.sendAfterPersist.length;
      outbox.selfAcks.push({ kind: kind === "pre-vote" ? "pre-vote" : "vote", term, after });
    } else if (kind === "pre-vote") {
      outbox.send(raft.id, voter, { kind: "pre-vote", term, last });
    } else {
      outbox.send(raft.id, voter, { kind: "vote", term, last, isTransfer: kind === "transfer" });
    }
  }
}

/**
 * Responds to a vote request of this term, or to a pre-vote request of a later one. Learners respond too, because the
 * candidate may know a newer configuration in which they are voters.
 * @see Raft paper, sections 5.2 and 5.4.1; thesis, section 9.6.
 */
export function handleVoteRequest(
  raft: RaftState,
  candidate: MemberId,
  request: Readonly<{ kind: "vote" | "pre-vote"; term: Term; last: EntryId }>,
): void {
  const isPreVote = request.kind === "pre-vote";
  const canVote =
    raft.vote === candidate ||
    (raft.vote === undefined && leaderOf(raft) === undefined) ||
    (isPreVote && request.term > raft.term);
  const isGranted = canVote && raft.log.isUpToDate(request.last);
  if (isGranted && !isPreVote) {
    raft.vote = candidate;
    raft.electionElapsedTicks = 0;
  }
  const kind = isPreVote ? "pre-vote-response" : "vote-response";
  const term = isGranted ? request.term : raft.term;
  raft.outbox.sendOncePersisted(raft.id, candidate, { kind, term, isGranted });
  const event = { kind: "vote-answered", term: raft.term, candidate, isGranted, isPreVote } as const;
  const rejection = canVote ? "log-behind" : raft.vote === undefined ? "leader-known" : "already-voted";
  raft.outbox.events.push(isGranted ? event : { ...event, refusal: rejection });
}

/** Records a vote for or against this member, including its own. Only the first vote of each voter counts. */
export function countVote(
  raft: RaftState,
  from: MemberId,
  vote: Readonly<{ isPreVote: boolean; isGranted: boolean }>,
): void {
  const { role } = raft;
  if (role.kind !== (vote.isPreVote ? "pre-candidate" : "candidate")) return;
  const { votes } = role;
  if (!votes.has(from)) votes.set(from, vote.isGranted);
  raft.outbox.events.push({ kind: "vote-counted", term: raft.term, from, ...vote });
  const result = jointVote(raft.confState, (voter) => votes.get(voter));
  if (result === "lost") becomeFollower(raft, raft.term, undefined);
  if (result !== "won") return;
  if (role.kind === "pre-candidate") campaign(raft, "vote");
  // The others may be a quorum without this member. It still waits until its own vote is stored:
  // otherwise it would lead with a stalled disk, and after a crash it could win the same term again.
  else if (votes.has(raft.id)) assumeLeadership(raft);
}

export function assumeLeadership(raft: RaftState): void {
  // A candidate that was removed from the cluster while the votes were in flight must not lead.
  if (!isMember(raft.confState, raft.id)) {
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  becomeLeader(raft);
  if (raft.role.kind === "leader") broadcastAppend(raft, raft.role);
}
