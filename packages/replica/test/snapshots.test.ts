import { describe, expect, it } from "vitest";
import {
  fill,
  fillPastSnapshots,
  type List,
  type ListWorld,
  listMachine,
  readList,
  startLists,
} from "./support/list-world.js";

const often = { snapshotAfterBytes: 500 };
const diskOf = (world: ListWorld, name: string) => world.cluster.machine(world.id(name)).disk;

function streaming(state: List, snapshotStream: () => Iterable<string> | AsyncIterable<string> = () => state.items) {
  const restoreStream = async (items: AsyncIterable<string>): Promise<void> => {
    state.items = [];
    for await (const item of items) state.items.push(item);
    state.restores++;
  };
  return { apply: listMachine(state).apply, snapshotStream, restoreStream };
}

function corruptionSnapshot(world: ListWorld, name: string): void {
  const disk = diskOf(world, name);
  disk.open(`/data/snapshots/${disk.list("/data/snapshots")[0]}`, "write").write(5, [Buffer.from("?")]);
}

describe("snapshots", () => {
  it("bound the files on disk, and a restart continues from them", async () => {
    await using world = await startLists((state) => {
      const machine = { ...listMachine(state), apply: () => state.items.push("") };
      return { options: { ...often, machine } };
    });
    await fill(world, "a", 60, "x".repeat(4000));
    await world.cluster.advance(1000);
    expect(diskOf(world, "a").list("/data/snapshots")).toHaveLength(1);
    expect(diskOf(world, "a").list("/data/wal").length).toBeLessThanOrEqual(3);
    for (const name of world.names) await world.run(world.cluster.stop(world.id(name)));
    await world.start("a");
    expect(world.get("a").state.items).toHaveLength(60);
  });

  it("stream records of any size to a member that lags", async () => {
    await using world = await startLists((state) => ({ options: { ...often, machine: streaming(state) } }));
    world.crash("c");
    const items = [262_136, 3, 700_000, 100_000, 200_000, 1_400_000, 1].map((size, at) => String(at).repeat(size));
    for (const item of items) {
      await fill(world, "a", 1, item);
      await world.cluster.advance(4000);
    }
    await world.start("c");
    expect((await readList(world, "c")).join() === items.join()).toBe(true);
    expect(world.get("c").state.restores).toBe(2);
  });

  it.each([false, true])("pause apply unless they are immutable (%s)", async (isSnapshotImmutable) => {
    const gate = Promise.withResolvers<void>();
    await using world = await startLists(
      (state) => {
        async function* stream(): AsyncIterable<string> {
          for (const item of isSnapshotImmutable ? [...state.items] : state.items) {
            yield item;
            await gate.promise;
          }
        }
        return { options: { ...often, machine: { ...streaming(state, stream), isSnapshotImmutable } } };
      },
      ["a"],
    );
    await fill(world, "a", 1, "x".repeat(500));
    const during = world.get("a").replica.propose("during");
    await world.cluster.advance(3000);
    expect(world.get("a").state.items).toHaveLength(isSnapshotImmutable ? 2 : 1);
    gate.resolve();
    await world.run(during);
    await world.cluster.advance(100);
    world.crash("a");
    await world.start("a");
    expect((await readList(world, "a")).slice(1)).toEqual(["during"]);
  });

  it("that fail cause a warning, and are tried again", async () => {
    let isBroken = false;
    await using world = await startLists(
      (state) => {
        const machine = { ...listMachine(state), snapshot: () => (isBroken ? new Set() : state.items) };
        return { options: { ...often, machine } };
      },
      ["a"],
    );
    const [first] = diskOf(world, "a").list("/data/snapshots");
    isBroken = true;
    await fill(world, "a", 10);
    expect(world.get("a").warnings).toMatchObject([
      { code: "replica/snapshot-failed", message: expect.stringContaining("instance of Set") },
    ]);
    expect(diskOf(world, "a").list("/data/snapshots")).toEqual([first]);
    isBroken = false;
    await world.cluster.advance(6000);
    expect(diskOf(world, "a").list("/data/snapshots")).not.toContain(first);
  });

  it("that are damaged never reach the machine", async () => {
    await using world = await startLists(() => ({ options: often }));
    await fill(world, "a", 10);
    world.crash("c");
    corruptionSnapshot(world, "c");
    await expect(world.start("c")).rejects.toMatchObject({
      code: "replica/data-lost",
      message: expect.stringContaining("wrong checksum"),
    });
  });

  it("that are damaged at the leader are taken again for a follower", async () => {
    await using world = await startLists(() => ({ options: often }));
    const [leader, follower] = await world.roles();
    world.crash(follower);
    await fillPastSnapshots(world, leader, 20);
    await world.cluster.advance(5000);
    corruptionSnapshot(world, leader);
    await world.start(follower);
    expect(await readList(world, follower)).toHaveLength(20);
    expect(world.get(follower).state.restores).toBe(2);
  });
});

describe("slow snapshots", () => {
  /** `overlaps` lists the members that were paused at the start of each snapshot. */
  async function startSlow(durationMs: (name: string) => number) {
    const paused = new Set<string>();
    const overlaps: string[][] = [];
    let isSlow = false;
    const world = await startLists((state, name, { clock }) => {
      async function* stream(): AsyncIterable<string> {
        if (isSlow) {
          overlaps.push([...paused.add(name)]);
          await new Promise<void>((resolve) => clock.after(durationMs(name), resolve));
          paused.delete(name);
        }
        yield* state.items;
      }
      return { options: { ...often, machine: { ...streaming(state, stream), apply() {} } } };
    });
    for (const name of world.names) await readList(world, name);
    isSlow = true;
    const free = () => world.names.find((name) => !paused.has(name)) as string;
    return { world, overlaps, paused, free, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
  }

  it("pause one member at a time, and each gets its turn", async () => {
    await using slow = await startSlow(() => 2000);
    const { world, overlaps } = slow;
    while (overlaps.length < 12) {
      for (const name of world.names)
        world
          .get(name)
          .replica.propose("x")
          .catch(() => {});
      await world.cluster.advance(100);
    }
    expect(
      overlaps
        .map((names) => names.join("+"))
        .sort()
        .join(""),
    ).toBe("aaaabbbbcccc");
  });

  it.each(["crashes", "never finishes"])("go on if the member whose turn it is %s", async (fault) => {
    await using slow = await startSlow(() => (slow.overlaps.length === 1 ? 700_000 : 10));
    const { world, overlaps, paused } = slow;
    await fill(world, "a", 1, "x".repeat(500));
    await world.cluster.advance(5000);
    expect(overlaps).toHaveLength(1);
    const stuck = [...paused][0] as string;
    if (fault === "never finishes") await world.cluster.advance(600_000);
    else {
      world.crash(stuck);
      await world.cluster.advance(6000);
    }
    expect(overlaps).toHaveLength(3);
  });

  it("make a leader with a large backlog hand over, and do not let the others' logs grow without limit", async () => {
    await using slow = await startSlow(() => (slow.overlaps.length === 1 ? 100_000 : 10));
    const { world, overlaps, paused } = slow;
    await fill(world, "a", 1, "x".repeat(500));
    await world.cluster.advance(1000);
    const stuck = [...paused][0] as string;
    expect(world.get(stuck).replica.status()).toMatchObject({ role: "leader", isPaused: true });
    await fill(world, slow.free(), 9, "x".repeat(8 * 2 ** 20));
    expect(world.get(stuck).replica.status()).toMatchObject({ role: "follower", isPaused: true });
    expect(overlaps.length).toBeGreaterThanOrEqual(3);
  });
});
