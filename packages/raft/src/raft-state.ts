import type { LogIndex, MemberId, Term } from "@quorate/common";
import { type ConfState, isVoter, membersOf } from "./conf-change.js";
import type { InflightLimits } from "./inflights.js";
import type { CompactedEntries } from "./log-source.js";
import { Outbox } from "./outbox.js";
import { Progress } from "./progress.js";
import type { VoterHalves } from "./quorum.js";
import { RaftLog } from "./raft-log.js";
import type { RaftPorts, RaftSettings } from "./raft-options.js";
import { ReadQueue } from "./read-queue.js";
import type { Leader, Role } from "./role.js";

/** The complete Raft state of a member. It is internal to this package, whose functions modify it in place. */
export type RaftState = {
  readonly id: MemberId;
  settings: RaftSettings;
  readonly random: RaftPorts["random"];
  readonly log: RaftLog;
  /** The source of entries that are no longer in `log`, which a leader tries before it sends a snapshot. */
  compacted: CompactedEntries | undefined;
  readonly outbox: Outbox;
  readonly inflightLimits: InflightLimits;
  term: Term;
  vote: MemberId | undefined;
  role: Role;
  confState: ConfState;
  /** Caches `membersOf(confState)`. Broadcasts use this order. */
  members: readonly MemberId[];
  electionElapsedTicks: number;
  /**
   * On a leader, the highest commit index that it has sent in an append. Reads must wait for it. It can exceed
   * `log.committed`, because a follower may be sent a commit index in advance (see early-commit.ts).
   */
  earlyCommitIndex: LogIndex;
  /** The randomised timeout. */
  electionTimeoutTicks: number;
  /** The operation that the driver has reported as stalled. "persist" implies that apply is stalled too. */
  stalledOn: "persist" | "apply" | undefined;
};

/** Creates the state of a follower in term 0, without a leader or a vote. */
export function createState(settings: RaftSettings, ports: RaftPorts, confState: ConfState): RaftState {
  const log = new RaftLog(ports.log, settings);
  return {
    id: settings.id,
    settings,
    random: ports.random,
    log,
    compacted: undefined,
    outbox: new Outbox(),
    inflightLimits: { messagesMax: settings.inflightMessagesMax, bytesMax: settings.inflightBytesMax },
    term: 0 as Term,
    vote: undefined,
    role: { kind: "follower", leader: undefined },
    confState,
    members: membersOf(confState),
    electionElapsedTicks: 0,
    earlyCommitIndex: 0 as LogIndex,
    electionTimeoutTicks: settings.electionTicks,
    stalledOn: undefined,
  };
}

/** The leader as this member knows it. A leader knows itself. */
export function leaderOf(raft: RaftState): MemberId | undefined {
  switch (raft.role.kind) {
    case "leader":
      return raft.id;
    case "follower":
      return raft.role.leader;
    default:
      return undefined;
  }
}

/** The voters of which a leader needs a majority: only itself while it is permitted to act alone (see act-alone.ts). */
export function quorumVoters(raft: RaftState, leader: Leader): VoterHalves {
  return leader.soloQuorum ?? raft.confState;
}

/**
 * A leader knows the cluster's commit index only after it has committed an entry of its own term. @see Raft paper,
 * section 8.
 */
export function hasCommittedInTerm(raft: RaftState): boolean {
  return raft.log.term(raft.log.committed) === raft.term;
}

/** May campaign: a voter whose received snapshot, if any, is stored. */
export function isPromotable(raft: RaftState): boolean {
  return isVoter(raft.confState, raft.id) && raft.log.unstable.snapshot === undefined;
}

/** The state of a new leader: nothing is known about the others' logs. */
export function createLeader(raft: RaftState): Leader {
  const progress = new Map<MemberId, Progress>();
  const lastIndex = raft.log.lastIndex;
  const next = (lastIndex + 1) as LogIndex;
  for (const member of raft.members) {
    const isSelf = member === raft.id;
    const match = isSelf ? lastIndex : (0 as LogIndex);
    progress.set(member, new Progress({ match, next, isActive: isSelf }, raft.inflightLimits));
  }
  progress.get(raft.id)?.becomeReplicate();
  return {
    kind: "leader",
    progress,
    matchOf: (voter) => progress.get(voter)?.match ?? (0 as LogIndex),
    reads: new ReadQueue(),
    soloQuorum: undefined,
    heartbeatElapsedTicks: 0,
    transferee: undefined,
    pendingConfIndex: lastIndex,
    uncommittedBytes: 0,
  };
}

/**
 * Updates the leader's progress map after a configuration change. A new or re-added member is probed from the end of
 * the log. It starts as active, so that it can get a snapshot as soon as it responds.
 */
export function updateProgress(raft: RaftState, leader: Leader, newMembers: readonly MemberId[]): void {
  for (const member of [...leader.progress.keys()]) {
    if (!raft.members.includes(member)) leader.progress.delete(member);
  }
  const next = Math.max(raft.log.lastIndex, 1) as LogIndex;
  for (const member of newMembers) {
    if (!raft.members.includes(member)) continue;
    leader.progress.set(member, new Progress({ match: 0 as LogIndex, next, isActive: true }, raft.inflightLimits));
  }
}
