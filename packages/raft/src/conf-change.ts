import type { LogIndex, MemberId, Term } from "@quorate/common";

/**
 * The membership of the cluster. In a joint configuration `votersOutgoing` is not empty, and a decision needs a
 * majority of both halves, `voters` and `votersOutgoing`. This package keeps every list in ascending order.
 * @see Ongaro, Consensus: Bridging Theory and Practice, chapter 4.
 */
export type ConfState = Readonly<{
  voters: readonly MemberId[];
  votersOutgoing: readonly MemberId[];
  learners: readonly MemberId[];
  /** Voters of the outgoing half that become learners when the joint configuration is left. */
  learnersNext: readonly MemberId[];
  /** The leader itself proposes to leave the joint configuration as soon as entering it has been applied. */
  autoLeave: boolean;
}>;

/** A change of one member. Raft ignores "update", which carries new member attributes for the application. */
export type MemberChange = Readonly<{ kind: "add-voter" | "add-learner" | "remove" | "update"; member: MemberId }>;

/**
 * Whether a change uses a joint configuration, and how that is left.
 * - "auto": joint only for more than one operation; left automatically.
 * - "implicit": always joint; left automatically.
 * - "explicit": always joint; left when the application proposes an empty change.
 */
export type ConfChangeTransition = "auto" | "implicit" | "explicit";

/** A proposed configuration change. `context` is opaque application data that is stored in the entry. */
export type ConfChange =
  | Readonly<{ version: 1; change: MemberChange; context: Uint8Array }>
  | Readonly<{
      version: 2;
      transition: ConfChangeTransition;
      /** With transition "auto" and no changes it asks to leave the joint configuration. */
      changes: readonly MemberChange[];
      context: Uint8Array;
    }>;

/** The last entry that a snapshot covers, and the configuration as of that entry. */
export type SnapshotMetadata = Readonly<{ index: LogIndex; term: Term; confState: ConfState }>;

/**
 * A copy of the state machine that replaces all entries up to `index`. `data` is opaque to Raft: it may be the state
 * itself or a reference to it.
 */
export type Snapshot = SnapshotMetadata & Readonly<{ data: Uint8Array }>;

/** The configuration of a member that has not heard from any cluster yet. */
export const emptyConfState: ConfState = Object.freeze({
  voters: Object.freeze([]),
  votersOutgoing: Object.freeze([]),
  learners: Object.freeze([]),
  learnersNext: Object.freeze([]),
  autoLeave: false,
});

/** True while decisions need a majority of two halves. */
export function isJoint(confState: ConfState): boolean {
  return confState.votersOutgoing.length > 0;
}

/** True when the member votes in either half. */
export function isVoter(confState: ConfState, member: MemberId): boolean {
  return confState.voters.includes(member) || confState.votersOutgoing.includes(member);
}

/** True for voters of either half and for learners. */
export function isMember(confState: ConfState, member: MemberId): boolean {
  return isVoter(confState, member) || confState.learners.includes(member);
}

/** All voters and learners, in ascending order. */
export function membersOf(confState: ConfState): readonly MemberId[] {
  return ascending([...confState.voters, ...confState.votersOutgoing, ...confState.learners]);
}

/** Voters of both halves, ascending. */
export function votersOf(confState: ConfState): readonly MemberId[] {
  if (confState.votersOutgoing.length === 0) return confState.voters;
  return ascending([...confState.voters, ...confState.votersOutgoing]);
}

/** The ids once each, smallest first. */
export function ascending(members: Iterable<MemberId>): readonly MemberId[] {
  return [...new Set(members)].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}
