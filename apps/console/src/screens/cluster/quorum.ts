import { leaderOf, type MemberHealth } from "../../member/health.js";

/** How a cluster stands, in the numbers that decide whether it can work. */
export type Quorum = Readonly<{
  voters: number;
  answering: number;
  /** So many have to work together for anything to be written. */
  majority: number;
  leader: string | undefined;
  /** Whether any member has reported its status. If none has, nothing is known about the leader. */
  hasStatus: boolean;
  /** With a witness, one of two voters can be a quorum. */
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
