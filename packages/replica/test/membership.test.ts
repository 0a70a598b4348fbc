import { describe, expect, it } from "vitest";
import {
  createLists,
  fill,
  fillPastSnapshots,
  type ListWorld,
  listMachine,
  readList,
  startLists,
} from "./support/list-world.js";
import { addressOf } from "./support/world.js";

const add = (world: ListWorld, at: string, name: string) => world.get(at).replica.addMember(name, addressOf(name));
const namesAt = (world: ListWorld, at: string) => world.get(at).replica.members.map(({ name }) => name);
const closed = (world: ListWorld, name: string) =>
  world.cluster.until(() => world.get(name).closedBy?.code === "replica/removed");

describe("a new cluster", () => {
  it("waits for all its members, and says which is missing", async () => {
    await using world = createLists();
    await world.start("a", "b");
    const error = await world.failure(world.get("b").replica.propose("early"));
    expect(error.outcome).toBe("not-applied");
    expect(error.message).toMatch(/cannot reach "c".*all members must be running/);
    const waiting = world.get("b").replica.propose("x");
    await world.start("c");
    expect(await world.run(waiting)).toBe(1);
  });

  it("is not created by members that list different members", async () => {
    await using world = createLists();
    await world.start("a", "b");
    world.names = ["b", "c"];
    await world.start("c");
    expect((await world.failure(world.get("a").replica.propose("x"))).message).toMatch(/"c" lists other members/);
  });
});

it("warns when `members` names a member of another cluster, and not before it is added", async () => {
  await using world = createLists(undefined, []);
  await world.start("a", "b");
  for (const name of ["a", "b"]) {
    await fill(world, name, 1);
    await world.run(world.cluster.stop(world.id(name)));
  }
  world.names = ["a", "b", "c"];
  await world.start("a", "c");
  await world.cluster.advance(12_000);
  expect(world.get("a").warnings).toEqual([]);
  await world.start("b");
  await world.cluster.advance(12_000);
  for (const [name, other] of ["ab", "ba"]) {
    expect(world.get(name as string).warnings).toMatchObject([
      { code: "replica/other-cluster", message: expect.stringContaining(`"${other}" belongs to another cluster`) },
    ]);
  }
});

describe("a member that has lost its data", () => {
  it("cannot help a lagging member to overwrite an acknowledged command", async () => {
    await using world = await startLists();
    world.crash("c");
    await fill(world, "a", 1, "acknowledged");
    world.crash("b");
    world.wipe("a");
    await world.start("a", "c");
    expect((await world.failure(world.get("c").replica.propose("x"))).message).toMatch(/"a" has lost its data/);
    expect((await world.failure(world.get("a").replica.propose("x"))).message).toMatch(
      /removeMember and then addMember/,
    );
    expect(world.get("a").warnings).toMatchObject([{ code: "replica/data-lost" }]);

    await world.start("b");
    expect((await world.failure(add(world, "b", "a"))).message).toMatch(/other data; remove it first/);
    await world.run(world.get("b").replica.removeMember("a"));
    await world.run(add(world, "b", "a"));
    world.crash("b");
    expect(await readList(world, "a")).toEqual(["acknowledged"]);
  });

  it("does not create a new cluster with another such member", async () => {
    await using world = await startLists();
    world.crash("c");
    for (const name of ["a", "b"]) world.wipe(name);
    await world.start("a", "b");
    expect((await world.failure(world.get("a").replica.propose("x"))).message).toMatch(/cannot reach "c"/);
  });

  it("stops if it starts from an old copy of its directory", async () => {
    await using world = await startLists();
    world.mayFail = true;
    const [, follower] = await world.roles();
    await world.run(world.cluster.stop(world.id(follower)));
    const { disk } = world.cluster.machine(world.id(follower));
    const segment = `/data/wal/${disk.list("/data/wal")[0]}`;
    const copy = disk.contents(segment).slice();
    await world.start(follower);
    await fill(world, follower, 3);
    await world.run(world.cluster.stop(world.id(follower)));
    disk.open(segment, "write").write(0, [copy]);
    await world.start(follower);
    await world.cluster.until(() => world.get(follower).closedBy !== undefined);
    expect(world.get(follower).closedBy?.code).toBe("replica/data-lost");
  });
});

describe("membership", () => {
  it("grows from one member, and the first can leave", async () => {
    await using world = await startLists(undefined, ["a"]);
    await fill(world, "a", 3);
    const roles: string[] = [];
    world.get("a").replica.on("members", (members) => roles.push(members.map(({ role }) => role).join()));
    await world.start("b");
    expect((await world.failure(world.get("b").replica.read(() => 0))).message).toMatch(/call addMember\("b"/);
    await world.run(add(world, "a", "b"));
    expect(roles).toEqual(["voter,learner", "voter,voter"]);
    await world.run(world.get("a").replica.removeMember("a"));
    await closed(world, "a");
    world.crash("b", "power");
    await world.start("b");
    expect(await world.run(world.get("b").replica.propose("x"))).toBe(4);
    expect((await world.failure(world.get("b").replica.removeMember("b"))).message).toMatch(/last voter/);
  });

  it.each([1, 2])("lets a removed leader hand over although follower %i cannot take over", async (position) => {
    const gate = Promise.withResolvers<void>();
    let busy: string | undefined;
    await using world = await startLists((state, name) => {
      const snapshot = async () => (name === busy ? gate.promise.then(() => state.items) : state.items);
      return { options: { snapshotAfterBytes: 1, machine: { ...listMachine(state), snapshot } } };
    });
    const roles = await world.roles();
    const [leader, other] = [roles[0], roles[3 - position] as string];
    busy = roles[position];
    try {
      await fill(world, leader, 2);
      await world.run(world.get(other).replica.removeMember(leader));
      await world.cluster.advance(200);
      await fill(world, other, 1);
    } finally {
      gate.resolve();
    }
    await closed(world, leader);
  });

  it("takes concurrent changes one after the other", async () => {
    await using world = await startLists();
    await world.start("d", "e");
    await world.run(Promise.all([add(world, "b", "d"), add(world, "b", "e"), add(world, "c", "d")]));
    await world.run(Promise.all([world.get("d").replica.removeMember("a"), world.get("b").replica.removeMember("b")]));
    await readList(world, "e");
    expect(namesAt(world, "e")).toEqual(["c", "d", "e"]);
  });

  it("reaches a member through a snapshot, and tells one that was away of its removal", async () => {
    await using world = await startLists(() => ({ options: { snapshotAfterBytes: 300 } }));
    await world.start("d", "e");
    await world.run(add(world, "a", "d"));
    world.crash("c");
    await world.run(add(world, "a", "e"));
    world.crash("b");
    await world.run(world.get("a").replica.removeMember("b"));
    await fillPastSnapshots(world, "a", 20);
    await world.start("b", "c");
    expect(await readList(world, "c")).toHaveLength(20);
    expect(namesAt(world, "c")).toEqual(["a", "c", "d", "e"]);
    await closed(world, "b");
    expect(await world.failure(world.get("b").replica.propose("x"))).toMatchObject({ code: "replica/removed" });
  });

  it("is right on a member that receives a snapshot while older changes wait to be applied", async () => {
    const gate = Promise.withResolvers<void>();
    let isSlow = false;
    await using world = await startLists((state, name) => {
      const snapshot = async () => (isSlow && name === "c" ? gate.promise.then(() => state.items) : state.items);
      return { options: { snapshotAfterBytes: 300, machine: { ...listMachine(state), snapshot } } };
    });
    await readList(world, "c");
    isSlow = true;
    await fill(world, "a", 2);
    await world.cluster.until(() => world.get("c").replica.status().isPaused);
    await fill(world, "a", 3);
    await world.start("d");
    const adding = add(world, "a", "d");
    await world.cluster.advance(1000);
    expect(namesAt(world, "a")).toContain("d");
    world.isolate("c");
    await world.run(adding);
    await world.run(world.get("a").replica.removeMember("d"));
    await fillPastSnapshots(world, "a", 15);
    const { snapshots } = world.cluster.network.counts;
    world.cluster.network.heal();
    await world.cluster.until(() => world.cluster.network.counts.snapshots > snapshots);
    expect(world.get("c").state.items.length).toBeLessThan(5);
    gate.resolve();
    expect(await readList(world, "c")).toHaveLength(20);
    expect(namesAt(world, "c")).toEqual(["a", "b", "c"]);
    await world.cluster.advance(100);
    for (const name of ["a", "c"]) world.crash(name, "power");
    await world.start("c");
    expect(await world.run(world.get("c").replica.propose("x"))).toBe(21);
  });

  it("refuses changes that cannot work, without an effect", async () => {
    await using world = await startLists();
    const { replica } = world.get("a");
    world.names = [];
    await world.start("alone");
    world.crash("c");
    const rejections = [
      [() => replica.removeMember("b"), /only 1 of 2 voters/],
      [() => replica.removeMember("z"), /not a member/],
      [() => replica.addMember("b", "elsewhere:1"), /already a member at b:7000/],
      [() => add(world, "a", "alone"), /already has data/],
      [() => add(world, "a", "absent"), /timed out.*cannot reach "absent"/],
    ] as const;
    for (const [call, message] of rejections) {
      expect(await world.failure(call())).toMatchObject({
        outcome: "not-applied",
        message: expect.stringMatching(message),
      });
    }
    expect(namesAt(world, "a")).toEqual(["a", "b", "c"]);
  });

  it("gives up on a learner that never catches up, which can then be removed", async () => {
    await using world = await startLists(
      () => ({ options: { electionTimeoutMs: 100_000, requestTimeoutMs: 10 ** 6 } }),
      ["a"],
    );
    await world.start("b");
    world.cluster.machine(world.id("b")).disk.stall();
    const error = await world.cluster.finished(
      add(world, "a", "b").catch((thrown) => thrown),
      4_000_000,
    );
    expect(error).toMatchObject({ outcome: "unknown", message: expect.stringMatching(/remain a learner.*an hour/) });
    await world.run(world.get("a").replica.removeMember("b"));
    expect(namesAt(world, "a")).toEqual(["a"]);
  });
});
