import { describe, expect, it } from "vitest";
import { type ClusterState, judgeStop, type MemberState } from "../../src/commands/member/stop-verdict.js";

/** Member 0 stops. A set of members, or of pairs, is a bit mask. */
type World = Readonly<{ voters: number; leader: number; faulty: number; cut: number }>;

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const has = (mask: number, bit: number): boolean => ((mask >> bit) & 1) === 1;
const pairOf = (a: number, b: number): number => (Math.max(a, b) * (Math.max(a, b) - 1)) / 2 + Math.min(a, b);

function* worlds(voters: number): Generator<World> {
  for (const leader of upTo(Math.min(2, voters)))
    for (const faulty of upTo(2 ** voters))
      for (const cut of upTo(2 ** ((voters * (voters - 1)) / 2))) yield { voters, leader, faulty, cut };
}

function ordersOf(members: readonly number[]): number[][] {
  if (members.length === 0) return [[]];
  return members.flatMap((first) => ordersOf(members.filter((one) => one !== first)).map((rest) => [first, ...rest]));
}

/**
 * Raft's rules, independently of the command: a leader commits with the members that it reaches, and a candidate gets
 * the votes of those whose logs are no longer than its own. Any order of the logs' lengths is possible.
 */
function keepsCommitting({ voters, leader, faulty, cut }: World): boolean {
  const left = upTo(voters).filter((one) => one !== 0 && !has(faulty, one));
  const wins = (member: number, among: readonly number[]): boolean =>
    2 * among.filter((other) => other === member || !has(cut, pairOf(member, other))).length > voters;
  if (left.includes(leader) && wins(leader, left)) return true;
  return ordersOf(left).every((order) => order.some((candidate, at) => wins(candidate, order.slice(0, at + 1))));
}

/** Adds a healthy learner with working links, which must never count. */
function stateOf({ voters, leader, faulty, cut }: World, fault: "faulty" | "unknown" = "faulty"): ClusterState {
  return {
    members: upTo(voters + 1).map((at) => ({
      id: BigInt(at),
      name: `m${at}`,
      isLearner: at === voters,
      problem: has(faulty, at) ? "lags" : undefined,
    })),
    leader: BigInt(leader),
    isChangingMembers: false,
    linkBetween: (one, other) => (has(cut, pairOf(Number(one), Number(other))) ? fault : "works"),
    witness: undefined,
  };
}

const canStop = (state: ClusterState, at = 0): boolean => judgeStop(state, state.members[at] as MemberState).canStop;

describe("judgeStop", () => {
  it.each([1, 2, 3, 4, 5])("agrees with a model of Raft in every state of %i voters", (voters) => {
    const wrong = [...worlds(voters)].filter((world) => canStop(stateOf(world)) !== keepsCommitting(world));
    expect(wrong.filter((world) => canStop(stateOf(world))).slice(0, 3)).toEqual([]);
    // With five voters, an election can succeed without three members that all reach each other. The command does not rely on that.
    if (voters < 5) expect(wrong).toEqual([]);
    else expect(wrong.filter(({ cut }) => (cut & (cut - 1)) === 0)).toEqual([]);
  });

  it("treats an unknown link as a faulty one", () => {
    for (const world of worlds(3)) expect(canStop(stateOf(world, "unknown"))).toBe(keepsCommitting(world));
  });

  it("lets a learner stop, but nobody while there is no leader", () => {
    const state = stateOf({ voters: 3, leader: 0, faulty: 0b100, cut: 0 });
    expect([canStop(state, 1), canStop(state, 3)]).toEqual([false, true]);
    expect([2, 3].map((at) => canStop({ ...state, leader: undefined }, at))).toEqual([false, false]);
  });

  it("lets one of two voters stop only if the other is a quorum, or can become one at the witness", () => {
    for (const world of worlds(2))
      for (const alone of [undefined, 0n, 1n])
        for (const problem of [undefined, "The witness is unreachable."]) {
          const survives = !has(world.faulty, 1) && (alone === 1n || (alone === undefined && problem === undefined));
          expect(canStop({ ...stateOf(world), witness: { alone, problem } })).toBe(survives);
        }
  });
});
