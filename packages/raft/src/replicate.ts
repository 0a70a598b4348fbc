// The leader's side of log replication: appends, snapshots and heartbeats.
//
// With early commit (the option `isCommitForetold`), a follower that forwarded a proposal is sent in advance the commit
// index that will hold once that follower has persisted the entries. See early-commit.ts.
import { assert, type LogIndex, type MemberId } from "@quorate/common";
import { type Entry, payloadBytes } from "./entry.js";
import { commitIndexFor } from "./early-commit.js";
import type { Progress } from "./progress.js";
import type { RaftState } from "./raft-state.js";
import type { Leader } from "./role.js";

const noEntries: readonly Entry[] = [];

/** Sends an append to every follower that is not paused. An empty one still carries the commit index. */
export function broadcastAppend(raft: RaftState, leader: Leader): void {
  for (const member of raft.members) {
    if (member !== raft.id) sendAppend(raft, leader, member);
  }
}

/** Sends the new commit index to all followers, except those that already got it as an early commit. */
export function broadcastCommit(raft: RaftState, leader: Leader): void {
  if (!raft.settings.isCommitForetold) return broadcastAppend(raft, leader);
  for (const member of raft.members) {
    if (member === raft.id) continue;
    const hasCommitIndex = (leader.progress.get(member)?.sentCommit ?? 0) >= raft.log.committed;
    if (hasCommitIndex) sendEntries(raft, leader, member);
    else sendAppend(raft, leader, member);
  }
}

/** Sends early commits to the followers that wait for proposals that they forwarded. */
export function broadcastEarlyCommit(raft: RaftState, leader: Leader): void {
  for (const member of raft.members) {
    const progress = leader.progress.get(member);
    if (progress === undefined || progress.lastForwardedIndex <= raft.log.committed) continue;
    if (progress.canBumpCommit(commitIndexFor(raft, leader, member))) sendAppend(raft, leader, member);
  }
}

/** Sends an append, even an empty one. @returns false if nothing can be sent to the member now. */
export function sendAppend(raft: RaftState, leader: Leader, to: MemberId): boolean {
  return maybeSendAppend(raft, leader, to, true);
}

/** Sends an append only if it has entries. @returns false if nothing was sent. */
export function sendEntries(raft: RaftState, leader: Leader, to: MemberId): boolean {
  return maybeSendAppend(raft, leader, to, false);
}

/** @see Raft paper, section 5.3; thesis, section 10.2.1 on pipelining and on sending before the own write is done. */
function maybeSendAppend(raft: RaftState, leader: Leader, to: MemberId, mayBeEmpty: boolean): boolean {
  const progress = leader.progress.get(to);
  assert(progress !== undefined, "appends go to members");
  if (progress.isPaused) return false;
  const index = (progress.next - 1) as LogIndex;
  const term = raft.log.term(index) ?? raft.compacted?.term(index);
  if (term === undefined) return sendSnapshot(raft, to, progress);
  const entries = nextEntries(raft, to, progress);
  if (entries === undefined) return sendSnapshot(raft, to, progress);
  if (entries === "loading") return false;
  if (entries.length === 0 && !mayBeEmpty) return false;
  const commit = commitIndexFor(raft, leader, to);
  raft.outbox.send(raft.id, to, { kind: "append", term: raft.term, previous: { index, term }, entries, commit });
  progress.recordSentAppend({ entries: entries.length, bytes: payloadBytes(entries), commit });
  // The follower may apply up to `commit` before the leader has committed it, so reads must wait for that index.
  if (commit > raft.earlyCommitIndex) raft.earlyCommitIndex = commit;
  return true;
}

/** The next entries that flow control allows. Undefined if they are compacted and the member needs a snapshot. */
function nextEntries(raft: RaftState, to: MemberId, progress: Progress): readonly Entry[] | "loading" | undefined {
  const { log, compacted, settings } = raft;
  if (progress.state === "replicate" && progress.inflights.isFull) return noEntries;
  if (progress.isProbeInFlight && settings.sendsProbeEntriesOnce === true) return noEntries;
  if (progress.next < log.firstIndex) return compacted?.entries(to, progress.next, settings.messageBytesMax);
  return log.entriesToSend(progress.next, settings.messageBytesMax);
}

/** Sends a snapshot, but only to a recently active member, because snapshots are expensive. */
function sendSnapshot(raft: RaftState, to: MemberId, progress: Progress): boolean {
  if (!progress.isActive) return false;
  const snapshot = raft.log.snapshotToSend();
  if (snapshot === undefined) return false;
  assert(snapshot.index > 0, "a snapshot to send is not empty");
  progress.becomeSnapshot(snapshot.index);
  raft.outbox.send(raft.id, to, { kind: "snapshot", term: raft.term, snapshot });
  const { term, outbox } = raft;
  outbox.events.push({ kind: "snapshot-sent", term, peer: to, index: snapshot.index });
  return true;
}

/** Sends a heartbeat to `members`, by default all. It carries the number of the newest unconfirmed read. */
export function broadcastHeartbeat(raft: RaftState, leader: Leader, members = raft.members): void {
  const read = leader.reads.newestUnconfirmed;
  if (members === raft.members) leader.reads.markSentToAll();
  for (const member of members) {
    if (member === raft.id) continue;
    const progress = leader.progress.get(member);
    assert(progress !== undefined, "every member has a progress");
    // Cap the commit index at `match`, because the follower's entries beyond it may differ from the leader's.
    const commit = Math.min(progress.match, raft.log.committed) as LogIndex;
    raft.outbox.send(raft.id, member, { kind: "heartbeat", term: raft.term, commit, read });
    progress.recordSentHeartbeat(commit);
  }
}
