import { reliableNetwork } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";
import { fill, fillPastSnapshots, type ListWorld, listMachine, readList, startLists } from "./support/list-world.js";
import { addressOf } from "./support/world.js";

type Behavior = { recordMs: number; isBroken: boolean; restoreMs?: number; isUnreadable?: boolean };

/** Each member stores its own name for the command "name". Its snapshot is a stream over the live state. */
async function startApart(behavior: Behavior = { recordMs: 0, isBroken: false }, names?: string[]): Promise<ListWorld> {
  const world = await startLists((state, name, { clock }) => {
    const machine = {
      apply(item: string) {
        listMachine(state).apply(item === "name" ? name : item);
        return state.items[0];
      },
      async *snapshotStream() {
        for (const item of state.items) {
          if (behavior.recordMs > 0) await new Promise<void>((resolve) => clock.after(behavior.recordMs, resolve));
          if (behavior.isBroken) throw new Error("broken stream");
          yield item;
        }
      },
      async restoreStream(items: AsyncIterable<string>) {
        if (behavior.isUnreadable) throw new Error("unknown format");
        state.items = [];
        await new Promise<void>((resolve) => clock.after(behavior.restoreMs ?? 0, resolve));
        for await (const item of items) state.items.push(item);
      },
    };
    return { options: { machine, snapshotAfterBytes: 3000 } };
  }, names);
  await fill(world, "a", 1, "name");
  await fill(world, "a", 4);
  await world.cluster.advance(2000);
  return world;
}

async function owners(world: ListWorld, names = world.names): Promise<unknown[]> {
  const found = [];
  for (const name of names) found.push((await readList(world, name))[0]);
  return found;
}

async function expectAdopted(world: ListWorld, source: string, length: number): Promise<void> {
  await world.cluster.advance(3000);
  for (const name of world.names) {
    const list = await readList(world, name);
    expect([list[0], list.length]).toEqual([source, length]);
    const { isDiverged, members } = world.get(name).replica.status();
    expect([isDiverged, members.every(({ agrees }) => agrees)]).toEqual([false, true]);
  }
}

describe("adoptState", () => {
  it.each([
    [0, 0],
    [0, 1],
    [1, 1],
    [1, 2],
  ] as const)("called on member %i for member %i keeps concurrent commands, and lasts", async (caller, source) => {
    await using world = await startApart({ recordMs: 50, isBroken: false });
    const roles = await world.roles();
    const adopting = world.get(roles[caller]).replica.adoptState(roles[source]);
    const commands = [];
    for (let n = 0; n < 20; n++) {
      commands.push(...roles.map((name) => world.get(name).replica.propose(`${name}${n}`)));
      await world.cluster.advance(30);
    }
    await world.run(Promise.all([adopting, ...commands]));
    for (const name of roles) world.crash(name, "power");
    await world.start(...roles);
    await expectAdopted(world, roles[source], 65);
    const fromB = (await readList(world, "a")).filter((item) => /^b\d/.test(item));
    expect(fromB).toEqual(Array.from({ length: 20 }, (_, n) => `b${n}`));
    expect(roles.flatMap((name) => world.get(name).warnings)).toEqual([]);
  });

  it.each([0, 80])("reaches a member that was down for it and for %i more commands", async (later) => {
    await using world = await startApart();
    world.crash("b");
    await world.run(world.get("a").replica.adoptState("c"));
    if (later > 0) await fillPastSnapshots(world, "a", later);
    await world.start("b");
    await expectAdopted(world, "c", 5 + later);
  });

  it("sends a state of several chunks, for longer than a request may take", async () => {
    const behavior = { recordMs: 0, isBroken: false };
    await using world = await startApart(behavior);
    const large = Buffer.from(world.cluster.random.bytes(1_200_000)).toString("hex");
    world.get("c").state.items.push(large);
    behavior.recordMs = 3000;
    await world.cluster.finished(world.get("a").replica.adoptState("c"), 120_000);
    expect((await readList(world, "b"))[5] === large).toBe(true);
  });

  it("waits for a restore that takes longer than a request may", async () => {
    const behavior = { recordMs: 0, isBroken: false, restoreMs: 0 };
    await using world = await startApart(behavior);
    const [leader, follower] = await world.roles();
    behavior.restoreMs = 11_000;
    // The caller's read is still under way when the last entry arrives.
    world.cluster.network.setFaults({ ...reliableNetwork, delayMsMin: 100, delayMsMax: 100 });
    await world.run(world.get(follower).replica.adoptState(leader));
    await expectAdopted(world, leader, 5);
  });

  it("runs concurrent calls and a membership change one after the other", async () => {
    await using world = await startApart({ recordMs: 50, isBroken: false });
    await world.start("d");
    const calls = world.names.map((name) => world.get(name).replica.adoptState(name));
    await world.run(Promise.all([...calls, world.get("a").replica.addMember("d", addressOf("d"))]));
    expect(new Set(await owners(world, ["a", "b", "c", "d"])).size).toBe(1);
  });

  it("loses nothing if no member can restore the state until its program is corrected", async () => {
    const behavior = { recordMs: 0, isBroken: false, isUnreadable: false };
    await using world = await startApart(behavior);
    for (const name of world.names)
      world
        .get(name)
        .replica.removeAllListeners("error")
        .on("error", () => {});
    behavior.isUnreadable = true;
    const failure = await world.failure(world.get("a").replica.adoptState("c"));
    expect(failure).toMatchObject({ code: "replica/failed", outcome: "unknown" });
    await world.cluster.advance(1000);
    for (const name of world.names) world.crash(name, "power");
    behavior.isUnreadable = false;
    await world.start(...world.names);
    await expectAdopted(world, "c", 5);
  });

  it("works for a single member", async () => {
    await using world = await startApart(undefined, ["a"]);
    await world.run(world.get("a").replica.adoptState("a"));
    await expectAdopted(world, "a", 5);
  });

  it.each(["has stopped sending", "has restarted", "cannot take a snapshot"])(
    "changes nothing if the source %s",
    async (problem) => {
      const behavior = { recordMs: 300, isBroken: false };
      await using world = await startApart(behavior);
      const [source, ...others] = await world.roles();
      const failure = world
        .get(others[0])
        .replica.adoptState(source)
        .catch((error) => error);
      await world.cluster.advance(700);
      if (problem === "cannot take a snapshot") behavior.isBroken = true;
      else world.crash(source);
      if (problem === "has restarted") await world.start(source);
      expect(await world.run(failure)).toMatchObject({
        code: "replica/adoption-failed",
        outcome: "not-applied",
        message: expect.stringContaining(`"${source}" ${problem}`),
      });
      await fill(world, others[1], 1);
      expect(await owners(world, others)).toEqual(others);
      expect(world.get(others[0]).replica.status().isDiverged).toBe(true);
    },
  );

  it("refuses a source that is unknown or down", async () => {
    await using world = await startApart();
    world.crash("c");
    for (const name of ["c", "z"])
      expect(await world.failure(world.get("a").replica.adoptState(name))).toMatchObject({
        code: "replica/adoption-failed",
        outcome: "not-applied",
      });
  });

  it("ends with an unknown outcome when the majority is lost, and leaves a survivor recoverable", async () => {
    await using world = await startApart({ recordMs: 300, isBroken: false });
    const adopting = world.get("a").replica.adoptState("c");
    await world.cluster.advance(700);
    for (const name of ["b", "c"]) world.crash(name);
    expect(await world.failure(adopting)).toMatchObject({ code: "replica/timeout", outcome: "unknown" });
    world.crash("a");
    await world.recover("a");
    await fill(world, "a", 1);
    expect(await owners(world, ["a"])).toEqual(["a"]);
  });

  it.each(["b", "c"])("happens everywhere or nowhere if %s loses power at any file operation", async (victim) => {
    const seen = new Set<string>();
    for (let operation = 1; ; operation++) {
      await using world = await startApart();
      world.cluster.crashAtOperation(world.id(victim), operation);
      const outcome = world
        .get("a")
        .replica.adoptState("c")
        .then(
          () => "applied",
          (error) => error.outcome,
        );
      await world.cluster.advance(1000);
      if (world.cluster.find(world.id(victim)) !== undefined) break;
      await world.start(victim);
      seen.add(`${await world.run(outcome)} ${await owners(world)}`);
    }
    expect([...seen].sort()).toEqual(["applied c,c,c", ...(victim === "c" ? ["not-applied a,b,c"] : [])]);
  });
});
