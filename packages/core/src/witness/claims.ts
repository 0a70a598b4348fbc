// Two voters cannot survive the loss of either under Raft alone. A witness, an external store with atomic creation of
// objects, lets one of them continue. It holds a sequence of numbered records, and each names the members that have
// every committed entry. A member that the latest record names may *claim*: create the next record with only its own
// name, after which it is a quorum by itself. A *release* names both voters again. Only one creation of a number
// succeeds, so the two can never both claim after the same record.
//
// - A member may claim if the latest record has no later term or position than its own. A follower first stores a new
//   term, and waits until the leader's lease has ended.
// - It then acts alone, with its own disk, until its term ends, it restarts or it begins a release. After that it needs
//   a new record, because a release that has timed out may still land.
// - A leader releases once it has stopped acting alone, and the peer has all committed entries and one of its term.
// - A final record names nobody. It marks a witness that has been removed, and no record follows it.
//
// A member that may claim holds every committed entry, because a commit needs both disks or that of the only member
// named. Early commits always count both disks. A member that acts alone can be replaced only with its own vote, so its
// reads need no clock.
//
// This file is the pure state machine of that protocol; its caller reads and creates the records. test/witness explores
// its states, and contributing/decisions/0078-witness-claims.md has the rules for changes of the voters.
import type { MemberId } from "@quorate/common";

export type Position = Readonly<{ term: number; index: number }>;

/** Records are numbered and immutable. Only one creation of each number succeeds. */
export type WitnessRecord = Readonly<{
  /** The ID of the witness. */
  witness: string;
  number: number;
  term: number;
  /** Each of the members has stored the log up to here. */
  position: Position;
  /** The members that hold every committed entry, and may therefore claim. */
  members: readonly MemberId[];
}>;

/** What a member knows when it takes a step. */
export type ClaimFacts = Readonly<{
  self: MemberId;
  role: "follower" | "candidate" | "leader";
  term: number;
  /** Its term and its vote are on disk. */
  isVoteStored: boolean;
  /** A leader may still serve reads under a lease that this member has confirmed. */
  isBoundByLease: boolean;
  /** The last entry on this member's disk. */
  stored: Position;
  /** These two are as of the last applied entry. */
  voters: readonly MemberId[];
  witness: string | undefined;
  /** The changes of the voters or the witness that are in its log and not applied, and whether one removes it or adds a third voter. */
  pending: Readonly<{ count: number; outvotesSelf: boolean }>;
  /** On a leader: its commit index, and the last entry that both voters have stored. */
  commit: number;
  storedByBoth: Position;
}>;

export type ClaimState = Readonly<
  | { stage: "together" }
  /** It has begun a new term, and will create the record once that is on disk and the old leader's lease has ended. */
  | { stage: "campaigning"; record: WitnessRecord }
  | { stage: "creating"; record: WitnessRecord }
  | { stage: "alone"; term: number; witness: string }
>;

export type ClaimInput = Readonly<
  /** `claim` names only this member, and `release` both voters. `latest` may be stale. */
  | { kind: "claim" | "release"; latest: WitnessRecord }
  /** The peer has nearly caught up. A release has to wait for the rest. */
  | { kind: "rejoin" }
  | { kind: "vote-stored" }
  /** `record` is the action's own object. After `failed`, it may exist, or may still appear. */
  | { kind: "created" | "failed"; record: WitnessRecord }
>;

export type ClaimStep = Readonly<{
  state: ClaimState;
  action?: Readonly<{ kind: "campaign" } | { kind: "create"; record: WitnessRecord }>;
}>;

export type ClaimObstacle = "not-current" | "behind-record" | "pending-change";

/**
 * The intent of `ClaimPolicy`. `rest` does nothing, `watch` reads the witness often, and `may-release` releases only
 * before a stop.
 */
export type ClaimIntent = "rest" | "watch" | "claim" | "may-release" | "release";

/**
 * The state at each start: a quorum needs both voters. A claim is never restored from the witness, because a release
 * may still be in flight.
 */
export const sharedQuorumState: ClaimState = { stage: "together" };

/** Whether this member is a quorum by itself, for elections, commits and reads. */
export function actsAlone(state: ClaimState, { self, role, term, voters, witness, pending }: ClaimFacts): boolean {
  // Once the peer has applied such a change, or a second one, there may be a quorum without this member.
  if (pending.count > 1 || pending.outvotesSelf || !voters.includes(self)) return false;
  return state.stage === "alone" && state.term === term && state.witness === witness && role !== "follower";
}

export function stepClaims(state: ClaimState, input: ClaimInput, facts: ClaimFacts): ClaimStep {
  switch (input.kind) {
    case "claim":
    case "release": {
      const isIdle = state.stage === "together" || (state.stage === "alone" && !actsAlone(state, facts));
      return (
        (isIdle && isCurrent(input.latest, facts) ? begin(input.kind, input.latest, facts) : undefined) ?? { state }
      );
    }
    case "vote-stored": {
      if (state.stage !== "campaigning" || !facts.isVoteStored || facts.isBoundByLease) return { state };
      return facts.role !== "follower" && facts.term === state.record.term
        ? create(state.record)
        : { state: sharedQuorumState };
    }
    case "created": {
      if (state.stage !== "creating" || state.record !== input.record) return { state };
      const { members, term, witness } = state.record;
      return { state: members.length === 1 ? { stage: "alone", term, witness } : sharedQuorumState };
    }
    case "failed":
      return { state: state.stage === "creating" && state.record === input.record ? sharedQuorumState : state };
    case "rejoin":
      return { state: state.stage === "alone" ? sharedQuorumState : state };
  }
}

/**
 * The term is compared before a campaign raises it. Otherwise a member that was restored from an old backup would pass.
 */
function isCurrent(latest: WitnessRecord, { self, term, voters, witness }: ClaimFacts): boolean {
  return latest.witness === witness && latest.term <= term && voters.length === 2 && voters.includes(self);
}

function begin(goal: "claim" | "release", latest: WitnessRecord, facts: ClaimFacts): ClaimStep | undefined {
  const { self, role, term, stored, storedByBoth, voters } = facts;
  const next = { witness: latest.witness, number: latest.number + 1, term };
  if (goal === "claim") {
    if (findObstacle(latest, facts) !== undefined) return undefined;
    const record = { ...next, position: stored, members: [self] };
    if (role === "leader") return create(record);
    return { state: { stage: "campaigning", record: { ...record, term: term + 1 } }, action: { kind: "campaign" } };
  }
  // A record without members is final.
  if (role !== "leader" || latest.members.length === 0) return undefined;
  // A new leader's commit index may be behind. All that earlier leaders have committed precedes its own entries.
  const hasPeerAll = storedByBoth.term === term && storedByBoth.index >= facts.commit;
  return hasPeerAll ? create({ ...next, position: storedByBoth, members: voters }) : undefined;
}

/** Why this member cannot claim after this record. */
export function findObstacle({ members, term, position }: WitnessRecord, facts: ClaimFacts): ClaimObstacle | undefined {
  const { self, role, stored, pending } = facts;
  if (!members.includes(self)) return "not-current";
  const isBehind = stored.term < position.term || (stored.term === position.term && stored.index < position.index);
  if (isBehind || term > facts.term) return "behind-record";
  // The peer may have applied a pending change, and need neither this member nor this witness any more. A leader, or the
  // only member named, has to be able to commit its own last change, though, such as the removal of a dead peer.
  const changesMax = role === "leader" || members.length === 1 ? 1 : 0;
  return pending.outvotesSelf || pending.count > changesMax ? "pending-change" : undefined;
}

/** The record that follows the removal of a witness. Any member may create it, because it only prevents claims. */
export function finalRecord(latest: WitnessRecord): WitnessRecord | undefined {
  return latest.members.length === 0 ? undefined : { ...latest, number: latest.number + 1, members: [] };
}

function create(record: WitnessRecord): ClaimStep {
  return { state: { stage: "creating", record }, action: { kind: "create", record } };
}
