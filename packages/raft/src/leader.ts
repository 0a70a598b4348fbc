import { assert, type LogIndex, type MemberId, type Term } from "@quorate/common";
import { becomeFollower } from "./role-transitions.js";
import { advanceCommit } from "./commit.js";
import { votersOf } from "./conf-change.js";
import type { AppendRejection } from "./message.js";
import type { Progress, ProgressState } from "./progress.js";
import { jointVote } from "./quorum.js";
import { quorumVoters, type RaftState } from "./raft-state.js";
import { confirmReads } from "./read-index.js";
import { broadcastCommit, broadcastEarlyCommit, sendAppend, sendEntries } from "./replicate.js";
import type { Leader } from "./role.js";

/** Handles a response to AppendEntries. @see Raft paper, section 5.3. */
export function receiveAppendResponse(
  raft: RaftState,
  leader: Leader,
  from: MemberId,
  response: Readonly<{ index: LogIndex; rejection: AppendRejection | undefined }>,
): void {
  const progress = leader.progress.get(from);
  if (progress === undefined) return;
  progress.isActive = true;
  if (response.rejection === undefined)
    handleAppendAccepted(raft, leader, { member: from, progress, index: response.index });
  else handleAppendRejection(raft, leader, { member: from, progress, rejected: response.index, ...response.rejection });
}

/** Lowers the follower's next index after a rejection, skipping every index at which the logs cannot match. */
function handleAppendRejection(
  raft: RaftState,
  leader: Leader,
  response: Readonly<{
    member: MemberId;
    progress: Progress;
    rejected: LogIndex;
    hint: LogIndex;
    hintTerm: Term | undefined;
  }>,
): void {
  const { member, progress, rejected, hintTerm } = response;
  const before = progress.state;
  const hint =
    // `raft.compacted` supplies the terms of entries that are no longer in memory.
    hintTerm === undefined ? response.hint : raft.log.findConflict(response.hint, hintTerm, raft.compacted).index;
  if (!progress.maybeDecrementTo(rejected, hint)) return;
  raft.outbox.events.push({ kind: "append-rejected", term: raft.term, peer: member, rejected, hint });
  if (progress.state === "replicate") progress.becomeProbe();
  reportStateChange(raft, member, progress, before);
  sendAppend(raft, leader, member);
}

function handleAppendAccepted(
  raft: RaftState,
  leader: Leader,
  response: Readonly<{ member: MemberId; progress: Progress; index: LogIndex }>,
): void {
  const { member, progress, index } = response;
  const before = progress.state;
  if (!progress.acknowledge(index) && !(index === progress.match && before === "probe")) return;
  if (before === "probe") progress.becomeReplicate();
  else if (before === "replicate") progress.inflights.freeUpTo(index);
  else if (progress.match + 1 >= raft.log.firstIndex) {
    // The follower can continue from the leader's log, whether or not the snapshot arrived.
    progress.becomeProbe();
    progress.becomeReplicate();
  }
  reportStateChange(raft, member, progress, before);
  if (advanceCommit(raft, leader, member)) broadcastCommit(raft, leader);
  else {
    if (member !== raft.id && progress.canBumpCommit(raft.log.committed)) sendAppend(raft, leader, member);
    // A follower that forwarded a proposal may now be the only one that its quorum lacks. It then gets the commit index
    // in advance (an early commit).
    broadcastEarlyCommit(raft, leader);
  }
  if (member === raft.id) return;
  // The acknowledgement may have freed capacity for several appends, and no other event would send them.
  while (sendEntries(raft, leader, member)) {}
  if (member === leader.transferee && progress.match === raft.log.lastIndex) sendTimeoutNow(raft, member);
}

/** Tells the target of a leadership transfer to campaign now. */
export function sendTimeoutNow(raft: RaftState, to: MemberId): void {
  raft.outbox.send(raft.id, to, { kind: "timeout-now", term: raft.term });
}

function reportStateChange(raft: RaftState, peer: MemberId, progress: Progress, before: ProgressState): void {
  const { state } = progress;
  if (state !== before) raft.outbox.events.push({ kind: "peer-changed", term: raft.term, peer, state });
}

/** `read` is the number of the newest ReadIndex request that the response confirms, if any. */
export function receiveHeartbeatResponse(
  raft: RaftState,
  leader: Leader,
  from: MemberId,
  read: number | undefined,
): void {
  const progress = leader.progress.get(from);
  if (progress === undefined) return;
  progress.isActive = true;
  // Earlier appends may have been lost. Even with full inflights one empty append is sent, and its response frees them.
  progress.resume();
  if (progress.match < raft.log.lastIndex || progress.state === "probe") sendAppend(raft, leader, from);
  if (read !== undefined) confirmReads(raft, leader, from, read);
}

/** The transport reports that a message to `peer` may be lost. Probes the peer before replicating further. */
export function handleUnreachable(raft: RaftState, peer: MemberId): void {
  const progress = raft.role.kind === "leader" ? raft.role.progress.get(peer) : undefined;
  if (progress?.state !== "replicate") return;
  progress.becomeProbe();
  reportStateChange(raft, peer, progress, "replicate");
}

/**
 * The driver has loaded the compacted entries that `peer` needs, for example from its disk, so they can be sent now.
 */
export function handleEntriesLoaded(raft: RaftState, peer: MemberId): void {
  const { role } = raft;
  if (role.kind !== "leader" || !role.progress.has(peer)) return;
  while (sendEntries(raft, role, peer)) {}
}

/**
 * Records the outcome of a snapshot transfer. Appends pause until the peer's next response, which shows whether it has
 * applied the snapshot.
 */
export function handleSnapshotStatus(
  raft: RaftState,
  { peer, isDelivered, index }: Readonly<{ peer: MemberId; isDelivered: boolean; index?: LogIndex | undefined }>,
): void {
  const progress = raft.role.kind === "leader" ? raft.role.progress.get(peer) : undefined;
  if (progress?.state !== "snapshot") return;
  if (!isDelivered) progress.forgetSnapshot();
  else if (index !== undefined) progress.becomeSnapshot(index);
  progress.becomeProbe();
  progress.pause();
  reportStateChange(raft, peer, progress, "snapshot");
}

/** Steps down if no quorum has responded within an election timeout. @see thesis, section 6.2. */
export function checkQuorum(raft: RaftState, leader: Leader): void {
  const voters = votersOf(raft.confState);
  const isActive = (voter: MemberId): boolean => voter === raft.id || leader.progress.get(voter)?.isActive === true;
  const result = jointVote(quorumVoters(raft, leader), isActive);
  assert(voters.length > 0, "a leader has voters");
  for (const [member, progress] of leader.progress) if (member !== raft.id) progress.isActive = false;
  if (result === "won") return;
  raft.outbox.events.push({ kind: "quorum-lost", term: raft.term });
  becomeFollower(raft, raft.term, undefined);
}
