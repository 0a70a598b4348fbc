// After an update of a learner's peer URLs, etcd before 3.5.31 and 3.6.12 lists it as a voter. It stays a learner in Raft.
import type { MemberId } from "@quorate/common";
import { type EtcdDatabase, metaNames } from "../etcd-database.js";
import type { Membership } from "./membership.js";

/** The members as Raft has them, and the learners that etcd may list otherwise. */
export type EtcdMembers = Readonly<{
  membership: Membership;
  /** The learners that etcd has stored as voters. */
  mislisted: readonly MemberId[];
  /**
   * The learners whose peer URLs a replayed entry has updated. Whether etcd lists them as voters depends on its
   * release.
   */
  updated: readonly MemberId[];
}>;

/** Raft's configuration. */
export type VotersAndLearners = Readonly<{ voters: readonly MemberId[]; learners: readonly MemberId[] }>;

/** The configuration that etcd keeps in its database from 3.5 on. */
export function readVotersAndLearners(database: EtcdDatabase): VotersAndLearners | undefined {
  const entry = [...database.entries("meta")].find(([key]) => Buffer.from(key).toString() === metaNames.confState);
  if (entry === undefined) return undefined;
  const json = Buffer.from(entry[1]).toString();
  // JSON.parse would round the IDs.
  const ids = (pattern: RegExp): MemberId[] =>
    (pattern.exec(json)?.[1]?.split(",") ?? []).map((id) => BigInt(id) as MemberId);
  return { voters: ids(/"voters":\[([\d,]+)\]/), learners: ids(/"learners":\[([\d,]+)\]/) };
}

/** Whether exactly these members have these roles. */
export function hasRoles({ members }: Membership, { voters, learners }: VotersAndLearners): boolean {
  const isAsGiven = members.every(({ id, isLearner }) => (isLearner ? learners : voters).includes(id));
  return isAsGiven && members.length === voters.length + learners.length;
}

/** Corrects a stored list of members by Raft's learners. */
export function withLearners(listed: Membership, learners: readonly MemberId[]): EtcdMembers {
  const mislisted = listed.members
    .filter(({ id, isLearner }) => !isLearner && learners.includes(id))
    .map(({ id }) => id);
  const members = listed.members.map((one) => (mislisted.includes(one.id) ? { ...one, isLearner: true } : one));
  return { membership: { ...listed, members }, mislisted, updated: [] };
}
