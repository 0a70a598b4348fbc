import type { MemberId } from "@quorate/common";
import { MemberCondition } from "@quorate/proto/internal";
import { expect, test } from "vitest";
import {
  isMajorityOfCopies,
  isQuorum,
  isQuorumWithout,
  listedVoters,
  quorumSize,
  reportedVoters,
  toleratesFailure,
} from "../../src/contract/quorum.js";

const first = (count: number): MemberId[] => Array.from({ length: count }, (_, at) => BigInt(at + 1) as MemberId);

test.each([
  [1, 1, false],
  [2, 2, false],
  [3, 2, true],
  [4, 3, true],
  [5, 3, true],
])("of %i voters, %i are a quorum", (count, needed, isTolerant) => {
  const voters = { ids: first(count) };
  expect(quorumSize(count)).toBe(needed);
  expect([needed - 1, needed].map((present) => isQuorum(voters, first(present)))).toEqual([false, true]);
  expect([0, 1].map((more) => isQuorumWithout(voters, first(count - needed + more)))).toEqual([true, false]);
  expect(toleratesFailure(voters)).toBe(isTolerant);
});

test("learners, strangers and repetitions do not count", () => {
  const members = first(4).map((id) => ({ id, isLearner: id === 4n }));
  const conditions = members.map(({ id, isLearner }) => MemberCondition.create({ memberId: id, learner: isLearner }));
  for (const voters of [listedVoters(members), reportedVoters(conditions)]) {
    expect(isQuorum(voters, [1n, 1n, 4n, 9n])).toBe(false);
    expect(isQuorumWithout(voters, [1n, 1n, 4n, 9n])).toBe(true);
  }
});

test("half of the copies do not outvote the other half", () => {
  expect([isMajorityOfCopies(1, 2), isMajorityOfCopies(2, 4)]).toEqual([false, false]);
  expect([isMajorityOfCopies(1, 1), isMajorityOfCopies(2, 3)]).toEqual([true, true]);
});
