import { leaderOf, type MemberHealth } from "../../member/health.js";

/** The cluster's quorum state, as seen from this browser. */
export type Quorum = Readonly<{
  voters: number;
  answering: number;
  /** The number of voters that form a quorum. */
  majority: number;
  leader: string | undefined;
  /** Whether any member has reported its status. If none has, nothing is known about the leader. */
  hasStatus: boolean;
  /**
   * Whether the cluster has a witness: external storage that acts as a tiebreaker, so that one of two voters can
   * continue alone.
   */
  hasWitness: boolean;
  /** Further failures that the cluster tolerates; negative if this browser reaches no quorum. */
  spare: number;
}>;

export function quorumOf(members: readonly MemberHealth[]): Quorum {
  const voters = members.filter(({ member }) => !member.isLearner);
  const answering = voters.filter(({ isAnswering }) => isAnswering);
  const majority = majorityOf(voters.length);
  const hasWitness = voters.length === 2 && answering.some(({ isRedundant }) => isRedundant !== undefined);
  const isRedundant = answering.length === 2 && answering.every((one) => one.isRedundant === true);
  return {
    voters: voters.length,
    answering: answering.length,
    majority,
    leader: leaderOf(members),
    hasStatus: members.some(({ status }) => status !== undefined),
    hasWitness,
    spare: hasWitness ? Number(isRedundant) : answering.length - majority,
  };
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
