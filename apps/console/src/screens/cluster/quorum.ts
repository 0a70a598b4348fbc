import { leaderOf, type MemberHealth } from "../../member/health.js";

/** The cluster's quorum state, as seen from this browser. */
export type Quorum = Readonly<{
  voters: number;
  responding: number;
  /** The number of voters that form a quorum. */
  majority: number;
  leader: string | undefined;
  /** Whether any member has reported its status. If none has, nothing is known about the leader. */
  hasStatus: boolean;
  /** Whether the cluster has a witness. */
  hasWitness: boolean;
  /** Further failures that the cluster tolerates; negative if this browser reaches no quorum. */
  spare: number;
}>;

export function quorumOf(members: readonly MemberHealth[]): Quorum {
  const voters = members.filter(({ member }) => !member.isLearner);
  const responding = voters.filter(({ isResponding }) => isResponding);
  const majority = majorityOf(voters.length);
  const hasWitness = voters.length === 2 && responding.some(({ isRedundant }) => isRedundant !== undefined);
  const isRedundant = responding.length === 2 && responding.every((one) => one.isRedundant === true);
  return {
    voters: voters.length,
    responding: responding.length,
    majority,
    leader: leaderOf(members),
    hasStatus: members.some(({ status }) => status !== undefined),
    hasWitness,
    spare: hasWitness ? Number(isRedundant) : responding.length - majority,
  };
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
