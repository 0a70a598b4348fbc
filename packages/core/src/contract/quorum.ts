// The only place in the server that counts a majority. It answers two questions, which must not be confused:
// whether members can commit and elect (a quorum), and whether most copies of the data agree.
import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto/internal";
import type { RaftNode } from "@quorate/raft";
import { reportedSoloVoter } from "./reported-witness.js";

/** All that decides which members are a quorum. Get it from one of the three functions below. */
export type Voters = Readonly<{
  ids: readonly MemberId[];
  /** In a cluster of two voters with a witness: the voter that is a quorum by itself. */
  soloVoter?: MemberId | undefined;
}>;

/** The voters as the running member's Raft counts them now. */
export function currentVoters(raft: Pick<RaftNode, "id" | "confState" | "isActingAlone">): Voters {
  return { ids: raft.confState.voters, soloVoter: raft.isActingAlone ? raft.id : undefined };
}

/** The voters of a member list, whatever the state of Raft is. */
export function listedVoters(members: readonly Readonly<{ id: MemberId; isLearner: boolean }>[]): Voters {
  return { ids: members.filter(({ isLearner }) => !isLearner).map(({ id }) => id) };
}

/** The voters of the cluster, according to the status reports of its members. */
export function reportedVoters(members: readonly MemberCondition[]): Voters {
  const ids = members.filter(({ learner }) => !learner).map(({ memberId }) => memberId as MemberId);
  return { ids, soloVoter: reportedSoloVoter(members)?.memberId as MemberId | undefined };
}

/** Whether these members can commit and elect without any other. Those that do not vote are ignored. */
export function isQuorum({ ids, soloVoter }: Voters, members: readonly bigint[]): boolean {
  if (soloVoter !== undefined && members.includes(soloVoter)) return true;
  return ids.filter((id) => members.includes(id)).length >= quorumSize(ids.length);
}

/** Whether the voters other than these are a quorum. */
export function isQuorumWithout(voters: Voters, absent: readonly bigint[]): boolean {
  const others = voters.ids.filter((id) => !absent.includes(id));
  return isQuorum(voters, others);
}

/** Whether a quorum remains, whichever single voter fails. */
export function toleratesFailure(voters: Voters): boolean {
  return voters.ids.every((id) => isQuorumWithout(voters, [id]));
}

/** The quorum of a configuration of which only the size is known, such as the one after a planned change. */
export function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Whether the agreeing copies of the data are a majority. This is unrelated to the quorum for commits.
 * @param copies how many exist, including those that could not be compared.
 */
export function isMajorityOfCopies(agreeing: number, copies: number): boolean {
  return agreeing > copies / 2;
}
