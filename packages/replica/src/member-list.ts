import { createHash } from "node:crypto";
import { assert, type MemberId, type Random } from "@quorate/common";
import { type ConfState, emptyConfState, type MemberChange } from "@quorate/raft";
import { ascending } from "@quorate/raft/internal";

export type MemberRecord = {
  /** The Raft ID in decimal: `peerIdOf(name)`, then 32 random bits that belong to the data directory. */
  readonly id: string;
  readonly name: string;
  readonly address: string;
  role: "voter" | "learner" | "removed";
  /**
   * The member's incarnation (it grows with each start), and the sequence number of its last applied proposal. Used to
   * detect duplicates.
   */
  epoch: number;
  sequence: number;
};

/**
 * The replicated member list, stored as `roster`. Records are never deleted, so entries name their proposer by
 * position.
 */
export type MemberList = MemberRecord[];

/**
 * With `resetsOutcomes`, the entry also restarts the hash of command results that members compare. `keepsDifference`
 * then leaves a reported divergence unresolved.
 */
export type MemberListChange = Readonly<
  | { kind: "add"; id: string; name: string; address: string; resetsOutcomes?: true; keepsDifference?: boolean }
  | { kind: "promote" | "remove"; id: string }
>;

/** The ID under which the peer network knows the member with this name. */
export function peerIdOf(name: string): MemberId {
  return BigInt(createHash("sha256").update(name).digest().readUInt32BE() || 1) as MemberId;
}

export function randomMemberId(name: string, random: Pick<Random, "integer">): MemberId {
  return ((peerIdOf(name) << 32n) | BigInt(random.integer(0, 0xffffffff))) as MemberId;
}

/** The `peerIdOf` of the member's name. */
export function peerOf(member: MemberId): MemberId {
  return (member >> 32n) as MemberId;
}

export function idOf({ id }: Pick<MemberRecord, "id">): MemberId {
  return BigInt(id) as MemberId;
}

export function currentMembers(roster: MemberList): MemberList {
  return roster.filter(({ role }) => role !== "removed");
}

export function votersIn(roster: MemberList): MemberList {
  return roster.filter(({ role }) => role === "voter");
}

/** The Raft configuration that corresponds to the member list. */
export function confStateOf(roster: MemberList): ConfState {
  const learners = roster.filter(({ role }) => role === "learner");
  return { ...emptyConfState, voters: ascending(votersIn(roster).map(idOf)), learners: ascending(learners.map(idOf)) };
}

/** Applies a committed change. @returns the change to pass to Raft, or the reason for rejecting it. */
export function changeMemberList(roster: MemberList, change: MemberListChange): MemberChange | string {
  const member = idOf(change);
  const record = roster.find(({ id }) => id === change.id);
  if (change.kind === "remove") {
    if (record === undefined || record.role === "removed") return { kind: "update", member };
    if (record.role === "voter" && votersIn(roster).length === 1) return `"${record.name}" is the last voter`;
    record.role = "removed";
    return { kind: "remove", member };
  }
  if (record?.role === "removed") return `"${record.name}" was removed; start it with an empty directory`;
  if (change.kind === "add") {
    if (record !== undefined) return { kind: "update", member };
    const { id, name, address } = change;
    const conflicting = currentMembers(roster).find((one) => peerOf(idOf(one)) === peerOf(member));
    if (conflicting !== undefined) return `the name "${name}" conflicts with the member "${conflicting.name}"`;
    roster.push({ id, name, address, role: "learner", epoch: 0, sequence: 0 });
    return { kind: "add-learner", member };
  }
  assert(record !== undefined, "a member is added before it is promoted");
  record.role = "voter";
  return { kind: "add-voter", member };
}
