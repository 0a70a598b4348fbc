import { describe, expect, it } from "vitest";
import { createLists, fill, listMachine, readList, startLists } from "./support/list-world.js";
import { addressOf } from "./support/world.js";

const rejection = (message: RegExp) => ({
  code: "replica/membership-refused",
  message: expect.stringMatching(message),
});

it("gives apply the log index, which is the same everywhere and after a restart", async () => {
  await using world = await startLists((state) => ({
    options: { machine: { ...listMachine(state), apply: (_: string, index: number) => state.items.push(`${index}`) } },
  }));
  await fill(world, "a", 2);
  const { appliedIndex } = world.get("a").replica.status();
  world.crash("a");
  await world.start("a");
  for (const name of world.names)
    expect(await readList(world, name)).toEqual([`${appliedIndex - 1}`, `${appliedIndex}`]);
});

it("emits the events of a slow start after openReplica has resolved", async () => {
  await using world = await startLists((state, _, { clock }) => {
    const restore = () => new Promise<void>((resolve) => clock.after(3000, resolve));
    return { options: { machine: { ...listMachine(state), restore } } };
  });
  const [leader, follower] = await world.roles();
  world.crash(follower);
  await world.start(follower);
  await world.cluster.advance(100);
  expect(world.get(follower).events).toEqual(["members 3", `leader ${leader}`]);
});

describe("status", () => {
  it("shows roles, indexes and each member's lag, also on a follower", async () => {
    await using world = await startLists();
    const [leader, follower, behind] = await world.roles();
    const status = (name: string) => world.get(name).replica.status();
    const seenBy = (name: string) => status(name).members.find((member) => member.name === behind);
    await world.cluster.advance(2000);
    const { appliedIndex, term } = status(leader);
    world.isolate(behind);
    await fill(world, leader, 5);
    await world.cluster.advance(3000);
    const index = appliedIndex + 5;
    const shared = {
      leader,
      term,
      lastTerm: term,
      lastIndex: index,
      commitIndex: index,
      appliedIndex: index,
      snapshotIndex: 1,
    };
    expect(status(leader)).toMatchObject({ ...shared, role: "leader" });
    expect(status(follower)).toMatchObject({ ...shared, role: "follower" });
    expect(status(behind)).toMatchObject({ role: "candidate", leader: undefined });
    expect(seenBy(leader)).toMatchObject({ isReachable: false, lag: 5, appliedIndex, matchIndex: appliedIndex });
    expect(seenBy(follower)).toMatchObject({ isReachable: false, lag: 5, matchIndex: undefined });
    world.cluster.network.heal();
    await world.cluster.advance(3000);
    expect(seenBy(follower)).toMatchObject({ isReachable: true, lag: 0, agrees: true });
  });

  it("works without data and after close", async () => {
    await using world = createLists();
    await world.start("a");
    const { replica } = world.get("a");
    expect(replica.status()).toMatchObject({ role: "joining", lastIndex: 0, members: [] });
    await world.run(replica.close());
    expect(replica.status().role).toBe("closed");
  });
});

describe("transferLeadership", () => {
  it("works from any member to any member, and loses no command", async () => {
    await using world = await startLists();
    for (const from of world.names) {
      for (const to of world.names) {
        const { replica } = world.get(from);
        const transfer = replica.transferLeadership(to);
        await fill(world, from, 30);
        await world.run(transfer);
        expect(world.get(to).replica.isLeader).toBe(true);
      }
    }
    expect(await readList(world, "a")).toHaveLength(270);
  });

  it("takes concurrent calls in order", async () => {
    await using world = await startLists();
    const [leader, ...others] = await world.roles();
    await world.run(Promise.all(others.map((name) => world.get(leader).replica.transferLeadership(name))));
    expect(world.get(leader).replica.leader).toBe(others[1]);
  });

  it("never tries a member that is down, and without a name picks one that is up", async () => {
    await using world = await startLists();
    const [leader, down, up] = await world.roles();
    const { replica } = world.get(leader);
    world.crash(down);
    const failure = replica.transferLeadership(down).catch((error) => error);
    for (let n = 1; n <= 20; n++) {
      void replica.propose("x");
      await world.cluster.advance(200);
      expect(world.get(leader).state.items).toHaveLength(n);
    }
    expect(await world.run(failure)).toMatchObject({
      code: "replica/timeout",
      message: expect.stringContaining(`cannot reach "${down}"`),
    });
    for (let n = 0; n < 2; n++) {
      await world.run(replica.transferLeadership());
      expect(replica.leader).toBe(up);
    }
  });

  it("refuses what cannot succeed", async () => {
    await using world = await startLists(undefined, ["a"]);
    const { replica } = world.get("a");
    expect(await world.failure(replica.transferLeadership("b"))).toMatchObject(rejection(/not a voter/));
  });

  it("has nothing to do for the only voter, so that one procedure rolls out any cluster", async () => {
    await using world = await startLists(undefined, ["a"]);
    const { replica } = world.get("a");
    await world.run(replica.transferLeadership());
    expect(replica.isLeader).toBe(true);
  });
});

describe("recoverReplica", () => {
  it("keeps what a follower had stored, and the cluster grows again", async () => {
    await using world = await startLists(() => ({ options: { snapshotAfterBytes: 1000 } }));
    const [leader, survivor, other] = await world.roles();
    world.wipe(other);
    await fill(world, leader, 20);
    const { commitIndex, lastIndex } = world.get(survivor).replica.status();
    expect(commitIndex).toBeLessThan(lastIndex);
    world.wipe(leader);
    world.crash(survivor, "power");
    await world.start(leader, other);
    await world.recover(survivor);
    expect(await readList(world, survivor)).toHaveLength(20);
    for (const name of [leader, other]) await world.run(world.get(survivor).replica.addMember(name, addressOf(name)));
    world.crash(survivor);
    await fill(world, other, 1);
    await world.start(survivor);
    await world.cluster.advance(2000);
    for (const name of world.names) expect(await readList(world, name)).toHaveLength(21);
    expect(world.get(survivor).warnings).toEqual([]);
  });

  it("keeps out a former member that returns", async () => {
    await using world = await startLists();
    await fill(world, "a", 2);
    for (const name of world.names) world.crash(name);
    await world.recover("a");
    await world.start("b");
    expect((await world.failure(world.get("b").replica.propose("x"))).message).toMatch(
      /"a" was recovered into a new cluster/,
    );
    expect(world.get("a").warnings).toMatchObject([{ code: "replica/other-cluster" }]);
    expect(await readList(world, "a")).toHaveLength(2);
  });

  it("refuses while a majority has its data, and changes nothing", async () => {
    await using world = await startLists();
    world.crash("a");
    world.wipe("b");
    await expect(world.recover("a")).rejects.toMatchObject(rejection(/2 of 3 voters/));
    await expect(world.recover("b")).rejects.toThrow(/no data to recover/);
    await world.start("a");
    await fill(world, "a", 1);
    expect(await readList(world, "c")).toHaveLength(1);
  });

  it("refuses if another survivor has a newer log", async () => {
    await using world = await startLists(undefined, ["a", "b", "c", "d", "e"]);
    world.crash("a");
    await fill(world, "b", 2);
    for (const name of ["c", "d", "e"]) world.wipe(name);
    await expect(world.recover("a")).rejects.toMatchObject(rejection(/"b" has a newer log/));
  });

  it("refuses beside a recovered survivor, and beside a member that has joined it", async () => {
    await using world = await startLists(undefined, ["a", "b", "c", "d", "e"]);
    for (const name of ["a", "b"]) world.crash(name);
    for (const name of ["c", "d", "e"]) world.wipe(name);
    await world.recover("a");
    await expect(world.recover("b")).rejects.toMatchObject(rejection(/"a" .* already recovered/));
    await world.start("c");
    await world.run(world.get("a").replica.addMember("c", addressOf("c")));
    world.crash("a");
    await expect(world.recover("b")).rejects.toMatchObject(rejection(/"c" .* already recovered/));
    // A member of the former cluster does not prevent a recovery of the new one.
    await world.start("b");
    world.crash("c");
    await world.recover("c");
    await fill(world, "c", 1);
  });

  it.each([0, 500, 950])("never recovers both of two survivors that begin %i ms apart", async (delayMs) => {
    await using world = await startLists(undefined, ["a", "b", "c", "d", "e"]);
    for (const name of world.names) world.crash(name);
    const results = [];
    for (const name of ["b", "a"]) {
      world.toRecover.add(name);
      results.push(
        world.cluster.start(world.id(name)).then(
          () => "recovered",
          (error) => error.code,
        ),
      );
      await world.cluster.advance(delayMs);
    }
    expect(await world.run(Promise.all(results))).toContain("replica/membership-refused");
  });

  it("continues above the indexes that the lost majority gave out as fencing tokens", async () => {
    await using world = await startLists((state) => ({
      options: { machine: { ...listMachine(state), apply: (_: string, index: number) => index } },
    }));
    world.crash("a");
    await fill(world, "b", 20);
    const token = await world.run(world.get("b").replica.propose("x"));
    for (const name of ["b", "c"]) world.wipe(name);
    await world.recover("a");
    expect(await world.run(world.get("a").replica.propose("x"))).toBeGreaterThan(token);
  });

  it("can be repeated after a power loss at any file operation", async () => {
    let crashes = 0;
    for (let isCrashed = true; isCrashed; crashes++) {
      await using world = await startLists(undefined, ["a", "b"]);
      await fill(world, "a", 3);
      for (const name of world.names) world.crash(name);
      const { cluster } = world;
      world.toRecover.add("a");
      cluster.crashAtOperation(world.id("a"), crashes + 1);
      cluster.start(world.id("a")).catch(() => {});
      await cluster.advance(3000);
      isCrashed = cluster.find(world.id("a")) === undefined;
      if (!isCrashed) continue;
      await world.recover("a");
      expect(await readList(world, "a")).toHaveLength(3);
    }
    expect(crashes).toBeGreaterThan(10);
  });
});

it("creates a cluster from a backup, as the initial state of the first member", async () => {
  await using world = await startLists((state, name) => {
    if (name === "a") state.items = ["from the backup"];
    return {};
  });
  world.crash("c");
  await world.start("c");
  expect(await readList(world, "c")).toEqual(["from the backup"]);
});
