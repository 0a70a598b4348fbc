import { SimulatedRandom } from "@quorate/testkit";
import { expect, it } from "vitest";
import { MachineRunner } from "./support/script-runner.js";

const seed = Number(process.env.SEED ?? 1);
const runs = Number(process.env.RUNS ?? 30);
const members = [1, 2, 3, 4, 5];

/** @returns the members that have become the leader after the faults began, in order. Member 1 leads before. */
function leadersAfter(faults: readonly string[], { before = [] as readonly string[], forMs = 12_000 } = {}): number[] {
  const runner = new MachineRunner();
  for (const line of ["start 5", "elect 1", ...before, "run 3000", ...faults]) runner.execute(line);
  return Array.from(runner.execute(`run ${forMs}`).matchAll(/m(\d) leads/g), ([, id]) => Number(id));
}

const leaderFaults = {
  "is cut off from two voters": ["link 1 4,5 cut"],
  "has slow links": ["link 1 3,4,5 delay=200"],
  "has links that are too slow to use": ["link 1 3,4,5 delay=700"],
  "has links that drop large packets": ["link 1 3,4,5 bytes-max=500"],
  "is starved": ["cpu 1 pause=400 every=500"],
};

it.each(Object.entries(leaderFaults))("a leader that %s stays only for a member that reaches no other", (_, faults) => {
  expect(leadersAfter(faults)).toHaveLength(1);
  expect(leadersAfter([...faults, "link 2 * cut"])).toHaveLength(1);
  expect(leadersAfter([...faults, "kill 2"])).toHaveLength(1);
  expect(leadersAfter([...faults, "link 2 3,4,5 cut"])).toEqual([]);
});

it.each(Object.entries(leaderFaults))("a leader that %s does not stay for a member that only sends", (_, faults) => {
  // A starved leader takes about 20 s to find that the link is cut.
  const forMs = faults === leaderFaults["is starved"] ? 30_000 : 5000;
  expect(leadersAfter([...faults, "link * 2 one-way cut"], { forMs })).toHaveLength(1);
});

it("waits for the links of a throttled member, which are graded as cut later", () => {
  const before = ["cpu 2 often-throttled"];
  expect(leadersAfter(["link 1 4,5 cut", "link 2 3,4,5 cut"], { before })).toEqual([]);
});

it(`cuts off no member that reaches the leader, whatever the other links are like, with SEED=${seed}`, () => {
  const random = new SimulatedRandom(seed);
  let moves = 0;
  for (let run = 0; run < runs; run++) {
    const links = members.flatMap((one) => members.filter((other) => other > one).map((other) => `${one} ${other}`));
    const faults = new Map(
      links.map((link) => [link, random.pick(["", "", "", "", "cut", "cut", "delay=200", "delay=700"])]),
    );
    const reachedBy = (one: number): number[] =>
      members.filter((other) => faults.get(`${Math.min(one, other)} ${Math.max(one, other)}`) !== "cut");
    // Raft itself replaces a leader that reaches no quorum.
    if (reachedBy(1).length < 3) continue;
    const lines = Array.from(faults, ([link, fault]) => `link ${link} ${fault}`.trim());
    for (const leader of leadersAfter(lines, { forMs: 8000 })) {
      expect(reachedBy(leader), lines.join("; ")).toEqual(expect.arrayContaining(reachedBy(1)));
      moves++;
    }
  }
  expect(moves).toBeGreaterThan(0);
});
