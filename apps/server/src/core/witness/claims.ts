// Decides when one of two voters may act as a quorum alone. It is pure: the caller reads and creates the records.
// Decision 0078 has the safety argument, and test/core/witness searches the states.
import type { MemberId } from "@quorate/common";

export type Position = Readonly<{ term: number; index: number }>;

/** Records are numbered and immutable. Only one creation of each number succeeds. */
export type WitnessRecord = Readonly<{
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
  /** A leader may still serve reads on the strength of this member's last acknowledgement. */
  isBoundByLease: boolean;
  stored: Position;
  /** These two are as of the last applied entry. */
  voters: readonly MemberId[];
  witness: string | undefined;
  /** The changes of the voters or the witness that are in its log and not applied. */
  pending: Readonly<{ count: number; removesSelf: boolean }>;
  /** Of a leader: its commit index, and the last entry that both voters have stored. */
  commit: number;
  shared: Position;
}>;

export type ClaimState = Readonly<
  | { stage: "together" }
  /** It has begun a new term, and will create the record once that is on disk. */
  | { stage: "campaigning"; record: WitnessRecord }
  | { stage: "creating"; record: WitnessRecord }
  | { stage: "alone"; term: number; witness: string }
>;

export type ClaimInput = Readonly<
  /** `claim` names only this member, `release` both voters, and `detach` nobody. `latest` may be stale. */
  | { kind: "claim" | "release" | "detach"; latest: WitnessRecord }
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

/** The state at each start. A claim is never read back from the witness, because a release may still be on its way. */
export const together: ClaimState = { stage: "together" };

/** Whether this member's own vote, disk and word are a quorum. */
export function actsAlone(state: ClaimState, { self, role, term, voters, witness, pending }: ClaimFacts): boolean {
  // Once the peer has applied this member's removal or a second change, it may be a quorum without this member.
  if (pending.count > 1 || pending.removesSelf || !voters.includes(self)) return false;
  return state.stage === "alone" && state.term === term && state.witness === witness && role !== "follower";
}

export function stepClaims(state: ClaimState, input: ClaimInput, facts: ClaimFacts): ClaimStep {
  switch (input.kind) {
    case "claim":
    case "release":
    case "detach": {
      const isIdle = state.stage === "together" || (state.stage === "alone" && !actsAlone(state, facts));
      return (
        (isIdle && isCurrent(input.latest, facts) ? begin(input.kind, input.latest, facts) : undefined) ?? { state }
      );
    }
    case "vote-stored": {
      if (state.stage !== "campaigning" || !facts.isVoteStored) return { state };
      return facts.role !== "follower" && facts.term === state.record.term ? create(state.record) : { state: together };
    }
    case "created": {
      if (state.stage !== "creating" || state.record !== input.record) return { state };
      const { members, term, witness } = state.record;
      return { state: members.length === 1 ? { stage: "alone", term, witness } : together };
    }
    case "failed":
      return { state: state.stage === "creating" && state.record === input.record ? together : state };
    case "rejoin":
      return { state: state.stage === "alone" ? together : state };
  }
}

/** The term is compared before a campaign raises it, or a restored member would pass. */
function isCurrent(latest: WitnessRecord, { self, term, voters, witness }: ClaimFacts): boolean {
  return latest.witness === witness && latest.term <= term && voters.length === 2 && voters.includes(self);
}

function begin(goal: "claim" | "release" | "detach", latest: WitnessRecord, facts: ClaimFacts): ClaimStep | undefined {
  const { self, role, term, stored, shared, voters } = facts;
  const next = { witness: latest.witness, number: latest.number + 1, term };
  if (goal === "claim") {
    if (!mayClaim(latest, facts)) return undefined;
    const record = { ...next, position: stored, members: [self] };
    if (role === "leader") return create(record);
    return { state: { stage: "campaigning", record: { ...record, term: term + 1 } }, action: { kind: "campaign" } };
  }
  // A record that names nobody is final.
  if (role !== "leader" || latest.members.length === 0) return undefined;
  if (goal === "detach") return create({ ...next, position: stored, members: [] });
  // A new leader's commit index may be behind. All that earlier leaders have committed precedes its own entries.
  const hasPeerAll = shared.term === term && shared.index >= facts.commit;
  return hasPeerAll ? create({ ...next, position: shared, members: voters }) : undefined;
}

function mayClaim({ members, position }: WitnessRecord, facts: ClaimFacts): boolean {
  const { self, role, stored, pending, isBoundByLease } = facts;
  const isBehind = stored.term < position.term || (stored.term === position.term && stored.index < position.index);
  if (!members.includes(self) || isBehind) return false;
  // The peer may have applied a pending change, and need neither this member nor this witness any more. A leader has to be
  // able to commit its own last change, though, such as the removal of a dead peer.
  if (role === "leader") return pending.count <= 1;
  return pending.count === 0 && !isBoundByLease;
}

function create(record: WitnessRecord): ClaimStep {
  return { state: { stage: "creating", record }, action: { kind: "create", record } };
}
