import { assert, type LogIndex, type MemberId } from "@quorate/common";
import { decodeConfChange, encodeConfChange, entryKindOf } from "./codec/conf-change-codec.js";
import { changeConfiguration, stepOfConfChange } from "./change-configuration.js";
import { type ConfChange, isJoint, isMember } from "./conf-change.js";
import { type Entry, type ProposedEntry, payloadBytes } from "./entry.js";
import type { Proposal } from "./raft-input.js";
import type { ConfChangeRefusal, ProposalDropReason, RaftFault } from "./raft-error.js";
import type { RaftState } from "./raft-state.js";
import { broadcastAppend } from "./replicate.js";
import type { Leader } from "./role.js";

const emptyData = new Uint8Array(0);

/** Proposes one entry of application data. */
export function proposeData(
  raft: RaftState,
  input: Readonly<{ data: Uint8Array; proposalId?: number | undefined }>,
): RaftFault | undefined {
  const { data, proposalId } = input;
  return propose(raft, { entries: [{ kind: "normal", data, proposalId }], from: undefined });
}

/** Proposes a configuration change. */
export function proposeConfChange(
  raft: RaftState,
  input: Readonly<{ change: ConfChange; proposalId?: number | undefined }>,
): RaftFault | undefined {
  const { change, proposalId } = input;
  const entry = { kind: entryKindOf(change), data: encodeConfChange(change), proposalId };
  return propose(raft, { entries: [entry], from: undefined });
}

/**
 * Proposes several entries of application data. Those that exceed the limit on uncommitted bytes are rejected
 * individually.
 */
export function proposeBatch(
  raft: RaftState,
  proposals: readonly Readonly<{ data: Uint8Array; proposalId?: number | undefined }>[],
): RaftFault | undefined {
  if (proposals.length === 0) return undefined;
  const entries: ProposedEntry[] = [];
  for (const { data, proposalId } of proposals) entries.push({ kind: "normal", data, proposalId });
  const { role } = raft;
  const fitting = role.kind === "leader" ? countFitting(raft, role, entries) : entries.length;
  if (fitting === entries.length) return propose(raft, { entries, from: undefined });
  if (fitting > 0) {
    const fault = propose(raft, { entries: entries.slice(0, fitting), from: undefined });
    if (fault !== undefined)
      return drop(raft, { entries: entries.slice(fitting), from: undefined }, dropReasonOf(fault));
  }
  return drop(raft, { entries: entries.slice(fitting), from: undefined }, "uncommitted-limit");
}

function dropReasonOf(fault: RaftFault): ProposalDropReason {
  return fault.code === "raft/proposal-dropped" ? fault.reason : "uncommitted-limit";
}

/** The number of entries, from the first one on, that fit within the limit on uncommitted bytes. */
function countFitting(raft: RaftState, leader: Leader, entries: readonly ProposedEntry[]): number {
  const max = raft.settings.uncommittedBytesMax;
  let bytes = leader.uncommittedBytes;
  for (let i = 0; i < entries.length; i++) {
    const { length } = (entries[i] as ProposedEntry).data;
    if (bytes > 0 && length > 0 && bytes + length > max) return i;
    bytes += length;
  }
  return entries.length;
}

/**
 * Appends a proposal on a leader, or forwards it on a follower.
 * @returns the error if the proposal is rejected. The next `Ready` lists it too.
 */
export function propose(raft: RaftState, proposal: Proposal): RaftFault | undefined {
  const { role } = raft;
  switch (role.kind) {
    case "leader":
      return proposeAsLeader(raft, role, proposal);
    case "follower":
      return forward(raft, role.leader, proposal);
    default:
      return drop(raft, proposal, "electing");
  }
}

function forward(raft: RaftState, leader: MemberId | undefined, proposal: Proposal): RaftFault | undefined {
  if (leader === undefined) return drop(raft, proposal, "no-leader");
  if (!raft.settings.isForwardingOn) return drop(raft, proposal, "forwarding-disabled");
  const entries = proposal.entries.map(({ kind, data }) => ({ kind, data }));
  raft.outbox.send(proposal.from ?? raft.id, leader, { kind: "propose", entries });
  return undefined;
}

/** Rejects each entry separately, so that every proposer is notified. */
function drop(raft: RaftState, proposal: Proposal, reason: ProposalDropReason): RaftFault | undefined {
  let fault: RaftFault | undefined;
  for (const { proposalId } of proposal.entries) {
    fault = raft.outbox.reject({ code: "raft/proposal-dropped", reason, proposalId, from: proposal.from });
  }
  return fault;
}

function proposeAsLeader(raft: RaftState, leader: Leader, proposal: Proposal): RaftFault | undefined {
  assert(proposal.entries.length > 0, "a proposal has at least one entry");
  if (!isMember(raft.confState, raft.id)) return drop(raft, proposal, "not-a-member");
  if (leader.transferee !== undefined) return drop(raft, proposal, "transferring");
  let rejection: RaftFault | undefined;
  let entries = proposal.entries;
  const pendingBefore = leader.pendingConfIndex;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i] as ProposedEntry;
    if (entry.kind === "normal") continue;
    const index = (raft.log.lastIndex + 1 + i) as LogIndex;
    const reason = confChangeRejectionReason(raft, leader, entry);
    if (reason === undefined) {
      leader.pendingConfIndex = index;
      if (leader.soloQuorum !== undefined && allowsQuorumWithoutSelf(raft, entry)) leader.soloQuorum = undefined;
      continue;
    }
    entries = entries.with(i, { kind: "normal", data: emptyData });
    const { proposalId } = entry;
    rejection = raft.outbox.reject({ code: "raft/conf-change-refused", reason, proposalId, from: proposal.from });
    raft.outbox.events.push({ kind: "conf-change-refused", index, reason });
  }
  if (!appendOwnEntries(raft, leader, entries)) {
    leader.pendingConfIndex = pendingBefore;
    return drop(raft, proposal, "uncommitted-limit");
  }
  // The forwarding follower will be sent the commit index of these entries in advance (see early-commit.ts).
  if (raft.settings.isCommitForetold && proposal.from !== undefined) {
    const progress = leader.progress.get(proposal.from);
    if (progress !== undefined) progress.lastForwardedIndex = raft.log.lastIndex;
  }
  broadcastAppend(raft, leader);
  return rejection;
}

/**
 * Whether the other voters could form a quorum without this member once they apply the change. It is then unsafe for
 * this leader to count as a quorum by itself (`soloQuorum`, see act-alone.ts).
 */
function allowsQuorumWithoutSelf({ id, confState: { voters } }: RaftState, entry: ProposedEntry): boolean {
  const change = decodeConfChange(entry.kind, entry.data);
  const parts = change.version === 1 ? [change.change] : change.changes;
  const added = parts.filter(({ kind, member }) => kind === "add-voter" && !voters.includes(member));
  if (voters.length + added.length > 2) return true;
  return parts.some(({ kind, member }) => member === id && (kind === "remove" || kind === "add-learner"));
}

/**
 * Returns the reason to keep a conf change out of the log, if any. Allowing only one change at a time prevents disjoint
 * majorities. With none pending, the change will be applied to the current configuration, so an invalid one can be
 * rejected now. Once committed, it would stop every member.
 * @see thesis, section 4.1.
 */
function confChangeRejectionReason(
  raft: RaftState,
  leader: Leader,
  entry: ProposedEntry,
): ConfChangeRefusal | undefined {
  if (!raft.settings.isConfChangeValidationOn) return undefined;
  if (leader.pendingConfIndex > raft.log.applied) return "another change may be unapplied";
  const change = decodeConfChange(entry.kind, entry.data);
  const hasChanges = change.version === 1 || change.changes.length > 0;
  if (isJoint(raft.confState) && hasChanges) return "must leave the joint configuration first";
  if (!isJoint(raft.confState) && !hasChanges) return "not joint";
  const result = changeConfiguration(raft.confState, stepOfConfChange(change));
  return result.kind === "refused" ? result.reason : undefined;
}

/**
 * Appends entries to the leader's log, and queues the leader's own acknowledgement for when they are persisted.
 * @returns false, without any change, if they exceed the limit on uncommitted bytes.
 */
export function appendOwnEntries(raft: RaftState, leader: Leader, proposed: readonly ProposedEntry[]): boolean {
  const bytes = payloadBytes(proposed);
  const { uncommittedBytes } = leader;
  // With no uncommitted bytes, a proposal of any size is accepted. Empty payloads are always accepted, because a leader
  // needs them to start its term and to leave a joint configuration.
  const isOver = uncommittedBytes > 0 && bytes > 0 && uncommittedBytes + bytes > raft.settings.uncommittedBytesMax;
  if (isOver) return false;
  leader.uncommittedBytes += bytes;
  const { term, log } = raft;
  let index: number = log.lastIndex;
  const entries = new Array<Entry>(proposed.length);
  for (let i = 0; i < proposed.length; i++) {
    const { kind, data } = proposed[i] as ProposedEntry;
    index++;
    entries[i] = { index: index as LogIndex, term, kind, data };
  }
  log.append(entries);
  raft.outbox.selfAcks.push({
    kind: "append",
    term,
    index: index as LogIndex,
    after: raft.outbox.sendAfterPersist.length,
  });
  return true;
}
