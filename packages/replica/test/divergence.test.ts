import { describe, expect, it } from "vitest";
import { fill, fillPastSnapshots, type ListWorld, listMachine, readList, startLists } from "./support/list-world.js";
import { addressOf } from "./support/world.js";

const codes = (world: ListWorld, name: string) => world.get(name).warnings.map(({ code }) => code);

const diverged = (world: ListWorld) => world.names.filter((name) => world.get(name).replica.status().isDiverged);

/** The members in `old` do something else for the command "new". */
function startMixed(old: Set<string>, instead: () => unknown, names?: string[]): Promise<ListWorld> {
  return startLists((state, name) => {
    const machine = listMachine(state);
    const apply = (item: string) => (item === "new" && old.has(name) ? instead() : machine.apply(item));
    return { options: { snapshotAfterBytes: 1000, machine: { ...machine, apply } } };
  }, names);
}

describe("members whose outcomes differ", () => {
  it.each([
    ["a follower throws", 1, (): unknown => JSON.parse("{")],
    ["the leader ignores the command", 0, (): unknown => undefined],
  ] as const)("report it until the operator ends it, when %s", async (_, position, instead) => {
    const old = new Set<string>();
    await using world = await startMixed(old, instead);
    const roles = await world.roles();
    const [odd, good] = [roles[position], roles[2]];
    old.add(odd);
    await fill(world, good, 3);
    await world.cluster.advance(2000);
    await fill(world, good, 1, "new");
    const index = world.get(good).replica.status().appliedIndex;
    await world.cluster.advance(3000);
    expect(world.get(odd).warnings).toMatchObject([
      { code: "replica/members-differ", message: expect.stringContaining(`between index ${index} and ${index}`) },
    ]);
    expect(codes(world, good)).toEqual(["replica/members-differ"]);
    expect(diverged(world)).toEqual(world.names);
    expect((await world.roles())[0]).toBe(roles[0]);
    expect(
      world
        .get(good)
        .replica.status()
        .members.filter(({ agrees }) => !agrees),
    ).toMatchObject([{ name: odd }]);

    await fill(world, good, 20);
    await world.cluster.advance(1000);
    expect(world.get(odd).replica.status().snapshotIndex).toBeGreaterThan(index);
    old.clear();
    world.crash(odd);
    await world.start(odd);
    await world.cluster.advance(3000);
    expect(codes(world, odd)).toEqual(["replica/members-differ"]);

    world.wipe(odd);
    await world.run(world.get(good).replica.removeMember(odd));
    await world.start(odd);
    await world.run(world.get(good).replica.addMember(odd, addressOf(odd)));
    await world.cluster.advance(3000);
    expect(await readList(world, odd)).toEqual(await readList(world, good));
    expect(
      world
        .get(odd)
        .replica.status()
        .members.map(({ agrees }) => agrees),
    ).toEqual([true, true, true]);
    expect(diverged(world)).toEqual(world.names);
    await world.run(world.get(good).replica.adoptState(good));
    await world.cluster.advance(2000);
    expect(diverged(world)).toEqual([]);
  });

  it("report it under constant load", async () => {
    await using world = await startMixed(new Set(["b"]), () => 0, ["a", "b"]);
    await fill(world, "a", 1, "new");
    const { clock } = world.cluster;
    for (const endMs = clock.monotonicMs() + 1500; clock.monotonicMs() < endMs;) await fill(world, "a", 1);
    for (const name of world.names) expect(codes(world, name)).toEqual(["replica/members-differ"]);
  });

  it("start again after resetComparison, which lasts through a restart", async () => {
    await using world = await startLists((state, name) => ({
      options: { machine: { ...listMachine(state), apply: (item: string) => item === "new" && name === "c" } },
    }));
    const isDiverged = async () => {
      await world.cluster.advance(3000);
      return world.get("c").replica.status().isDiverged;
    };
    await fill(world, "a", 1, "new");
    expect(await isDiverged()).toBe(true);
    await world.run(world.get("b").replica.resetComparison());
    expect(await isDiverged()).toBe(false);
    world.crash("c");
    await world.start("c");
    expect(await isDiverged()).toBe(false);
    await fill(world, "a", 1, "new");
    expect(await isDiverged()).toBe(true);
  });

  it("compare comparedValue instead of the result", async () => {
    await using world = await startLists((state, name) => ({
      options: { machine: { ...listMachine(state), apply: () => name, comparedValue: () => state.items.length } },
    }));
    expect(await world.run(world.get("b").replica.propose("x"))).toBe("b");
    await world.cluster.advance(2000);
    expect(codes(world, "c")).toEqual([]);
    world.get("c").state.items.push("outside apply");
    await fill(world, "a", 1);
    await world.cluster.advance(2000);
    expect(codes(world, "c")).toEqual(["replica/members-differ"]);
  });
});

describe("the report of a difference", () => {
  it.each([0, 20])("survives a power loss after %i more commands, with no other member running", async (later) => {
    const old = new Set(["c"]);
    await using world = await startMixed(old, () => undefined);
    await fill(world, "a", 1, "new");
    await world.cluster.advance(2000);
    await fill(world, "a", later);
    old.clear();
    for (const name of world.names) world.crash(name, "power");
    for (const name of world.names) {
      await world.start(name);
      expect(world.get(name).replica.status().isDiverged).toBe(true);
      await world.cluster.advance(10);
      expect(world.get(name).warnings.at(-1)?.message).toContain('on "a" and "b" than on "c"');
      world.crash(name);
    }
  });

  it("survives when a snapshot replaces the only state that differed, and says so", async () => {
    await using world = await startMixed(new Set(["a", "b"]), () => undefined);
    await fill(world, "a", 1, "new");
    await world.cluster.advance(2000);
    world.crash("c");
    await fillPastSnapshots(world, "a", 40);
    await world.start("c");
    await world.cluster.advance(5000);
    expect(await readList(world, "c")).not.toContain("new");
    expect(diverged(world)).toEqual(world.names);
    expect(world.get("c").warnings.at(-1)?.message).toMatch(/"c" .* a copy of the state of "[ab]"/);
  });

  it("does not keep the minority from leading", async () => {
    await using world = await startMixed(new Set(["a", "b"]), () => undefined);
    await fill(world, "a", 1, "new");
    await world.cluster.advance(2000);
    await world.run(world.get("a").replica.transferLeadership("c"));
    await world.cluster.advance(5000);
    expect((await world.roles())[0]).toBe("c");
  });
});

describe("a rolling change of comparedValue", () => {
  type Compared = ((result: number) => unknown) | undefined;
  const [double, negate] = [(result: number) => 2 * result, (result: number) => -result];

  async function startRolling(before: Compared, after: Compared) {
    const changed = new Set<string>();
    const world = await startLists((state, name) => {
      const machine = listMachine(state);
      const apply = (item: string) => machine.apply(item === "new" && !changed.has(name) ? "throw" : item);
      const comparedValue = changed.has(name) ? after : before;
      return { options: { snapshotAfterBytes: 2000, machine: { ...machine, apply, comparedValue } } };
    });
    const deploy = async (name: string) => {
      await world.run(world.cluster.stop(world.id(name)));
      changed.add(name);
      await world.start(name);
      await fill(world, name, 1);
      await world.cluster.advance(3000);
    };
    return { world, deploy };
  }

  it.each<[string, number, Compared, Compared]>([
    ["adding", 1, undefined, double],
    ["adding", 17, undefined, double],
    ["replacing", 17, double, negate],
    ["removing", 17, negate, undefined],
  ])("raises no alarm for %s it, %i commands apart, and comparison continues", async (_, count, before, after) => {
    const { deploy, ...started } = await startRolling(before, after);
    await using world = started.world;
    for (const name of world.names) {
      await fill(world, name, count);
      await deploy(name);
      expect(world.names.flatMap((one) => codes(world, one))).toEqual([]);
    }
    world.get("c").state.items.push("outside apply");
    await fill(world, "a", 1);
    await world.cluster.advance(2000);
    expect(diverged(world)).toEqual(world.names);
  });

  it("does not hide a command that only some members know", async () => {
    const { deploy, ...started } = await startRolling(undefined, double);
    await using world = started.world;
    await fill(world, "a", 17);
    await deploy("a");
    await fill(world, "a", 1, "new");
    await world.cluster.advance(2000);
    expect(diverged(world)).toEqual(world.names);
  });
});

it("rolls out a new command without a warning, if all members are upgraded first", async () => {
  const old = new Set(["a", "b", "c"]);
  await using world = await startMixed(old, () => JSON.parse("{"));
  for (const name of world.names) {
    await fill(world, name, 5);
    await world.failure(world.get(name).replica.propose("throw"));
    await world.run(world.get(name).replica.transferLeadership());
    await world.run(world.cluster.stop(world.id(name)));
    old.delete(name);
    await world.start(name);
  }
  await fill(world, "a", 1, "new");
  await world.cluster.advance(2000);
  expect(world.names.flatMap((name) => codes(world, name))).toEqual([]);
  expect(
    world
      .get("a")
      .replica.status()
      .members.map(({ agrees }) => agrees),
  ).toEqual([true, true, true]);
});
