import { describe, expect, it } from "vitest";
import { fill, type ListWorld, listMachine, readList, startLists } from "./support/list-world.js";
import { addressOf } from "./support/world.js";

const codes = (world: ListWorld, name: string) => world.get(name).warnings.map(({ code }) => code);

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
  ] as const)("report it until one is replaced, when %s", async (_, position, instead) => {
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
      { code: "replica/diverged", message: expect.stringContaining(`between index ${index} and ${index}`) },
    ]);
    expect(codes(world, good)).toEqual(["replica/members-differ"]);
    expect(world.names.filter((name) => world.get(name).replica.status().isDiverged)).toEqual([odd]);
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
    expect(codes(world, odd)).toEqual(["replica/diverged"]);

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
  });

  it("report it under constant load, and blame nobody without a majority", async () => {
    await using world = await startMixed(new Set(["b"]), () => 0, ["a", "b"]);
    await fill(world, "a", 1, "new");
    const { clock } = world.cluster;
    for (const endMs = clock.monotonicMs() + 1500; clock.monotonicMs() < endMs; ) await fill(world, "a", 1);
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
    expect(codes(world, "c")).toEqual(["replica/diverged"]);
  });
});

describe("a diverged member", () => {
  /** The leader has ignored a command, and has that state in its snapshot. */
  async function startDiverged() {
    const old = new Set<string>();
    const world = await startMixed(old, () => undefined);
    const [odd, one, other] = await world.roles();
    old.add(odd);
    await fill(world, one, 1, "new");
    await world.cluster.advance(3000);
    await fill(world, one, 20);
    await world.cluster.advance(1000);
    const diverged = () => world.names.filter((name) => world.get(name).replica.status().isDiverged).sort();
    return { world, odd, one, other, diverged };
  }

  it("hands over, and is not made the leader until resetComparison", async () => {
    const { odd, one, ...started } = await startDiverged();
    await using world = started.world;
    for (let round = 0; round < 6; round++) {
      const [leader] = await world.roles();
      expect(leader).not.toBe(odd);
      await world.run(world.get(leader).replica.transferLeadership());
    }
    const { replica } = world.get(one);
    expect(await world.failure(replica.transferLeadership(odd))).toMatchObject({ code: "replica/membership-refused" });
    await world.run(replica.resetComparison());
    await world.run(replica.transferLeadership(odd));
    await world.cluster.advance(3000);
    expect((await world.roles())[0]).toBe(odd);
  });

  /** Leaves the diverged member with one that needs a snapshot. */
  async function leaveBehind({ world, odd, one, other }: Awaited<ReturnType<typeof startDiverged>>) {
    world.crash(other);
    for (let round = 0; round < 6; round++) {
      await fill(world, one, 20);
      await world.cluster.advance(1000);
    }
    world.crash(one);
    world.crash(odd);
    await world.start(odd);
    await world.start(other);
    await world.cluster.until(() => world.get(odd).replica.isLeader);
  }

  it("withholds its snapshot until a member with the right state is back", async () => {
    const started = await startDiverged();
    const { odd, one, other, diverged } = started;
    await using world = started.world;
    await leaveBehind(started);
    await world.cluster.advance(3000);
    await world.start(one);
    await world.cluster.advance(5000);
    expect(await readList(world, other)).toContain("new");
    expect(diverged()).toEqual([odd]);
  });

  it("passes its mark on with its snapshot, and does not outvote the last member that is right", async () => {
    const started = await startDiverged();
    const { odd, one, other, diverged } = started;
    await using world = started.world;
    await leaveBehind(started);
    await world.cluster.advance(13_000);
    expect(await readList(world, other)).not.toContain("new");
    expect(codes(world, other)).toEqual(["replica/diverged"]);
    await world.start(one);
    await world.cluster.advance(5000);
    expect(diverged()).toEqual([odd, other].sort());
    expect((await world.roles())[0]).toBe(one);
  });
});

describe("a difference that the snapshot does not record", () => {
  const diverged = (world: ListWorld) => world.names.filter((name) => world.get(name).replica.status().isDiverged);

  it("is not decided by a copy of one side, also after the copy restarts", async () => {
    const old = new Set<string>();
    await using world = await startMixed(old, () => undefined);
    const [odd, right, absent] = await world.roles();
    old.add(odd);
    world.crash(absent);
    await fill(world, right, 1, "new");
    for (let round = 0; round < 6; round++) {
      await fill(world, right, 20);
      await world.cluster.advance(1000);
    }
    for (let start = 0; start < 2; start++) {
      if (start > 0) world.crash(absent);
      await world.start(absent);
      await world.cluster.advance(5000);
      expect(await readList(world, absent)).not.toContain("new");
      expect(diverged(world)).toEqual([]);
    }
    expect(codes(world, right)).toEqual(["replica/members-differ", "replica/members-differ"]); // one for each

    // After the recommended repair, the copies of the right state count again.
    old.clear();
    const { replica } = world.get(right);
    await world.run(replica.transferLeadership(right));
    for (const name of [odd, absent]) {
      await world.run(replica.removeMember(name));
      world.wipe(name);
      await world.start(name);
      await world.run(replica.addMember(name, addressOf(name)));
      await world.cluster.advance(3000);
      expect(await readList(world, name)).toContain("new");
    }
    old.add(right);
    await fill(world, odd, 1, "new");
    await world.cluster.advance(3000);
    expect(diverged(world)).toEqual([right]);
  });

  it.each([
    ["keeps a member diverged through a restart", 20, true],
    ["keeps it diverged if the same code replays the command", 0, true],
    ["ends if corrected code replays the command", 0, false],
  ])("%s", async (_, later, isStillOld) => {
    const old = new Set<string>();
    await using world = await startMixed(old, () => undefined);
    const [odd, one] = await world.roles();
    old.add(odd);
    await fill(world, one, 1, "new");
    const index = world.get(one).replica.status().appliedIndex;
    await fill(world, one, later);
    await world.cluster.advance(3000);
    expect(world.get(odd).replica.status().snapshotIndex >= index).toBe(later > 0);
    if (!isStillOld) old.clear();
    world.crash(one);
    world.crash(odd);
    await world.start(odd);
    await world.cluster.advance(4000);
    expect(world.get(odd).replica.status().isDiverged).toBe(isStillOld);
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
