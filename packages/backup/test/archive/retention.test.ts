import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { deleteTimeline, parseKey, readCatalog } from "../../src/index.js";
import { History, MemoryStore, restore, verify, verifyAll } from "./model.js";

const step = fc.record({
  kind: fc.constantFrom("append", "append", "overlap", "base", "base", "gap", "prune", "prune"),
  size: fc.integer({ min: 1, max: 5 }),
  changes: fc.option(fc.nat(4), { nil: Number.POSITIVE_INFINITY, freq: 2 }),
});

async function pointsOf(store: MemoryStore): Promise<number[]> {
  const ranges = (await readCatalog({ store })).flatMap((timeline) => timeline.ranges);
  return ranges.flatMap(({ from, to }) => Array.from({ length: to.index - from.index + 1 }, (_, n) => from.index + n));
}

describe("retention", () => {
  it("keeps every point within its limits restorable, also when it is interrupted", async () => {
    const property = fc.property(
      fc.array(step, { minLength: 8, maxLength: 25 }),
      fc.nat(20),
      fc.nat(3),
      async (steps, ageSeconds, count) => {
        const store = new MemoryStore();
        const history = new History(store);
        let writer = await history.open();
        const retention = { ageMs: ageSeconds * 1000, count };
        let last = 2;
        const bases = [last];
        await history.append(writer, 1, last);
        await history.base(writer, last);
        for (const { kind, size, changes } of steps) {
          if (kind === "overlap") await history.append(await history.open(), last + 1, last + size + 1);
          if (kind === "gap") last += 8;
          if (kind === "base") bases.push(Math.max(bases.at(-1) ?? 0, last - size + 1));
          if (kind === "base") await history.base(writer, bases.at(-1) as number);
          else if (kind !== "prune") await history.append(writer, last + 1, last + size);
          last = writer.last?.index ?? 0;
          if (kind !== "prune") continue;
          const before = await pointsOf(store);
          history.nowMs = last * 1000;
          store.changesLeft = changes;
          await writer.prune(retention).catch((error) => expect(error.message).toContain("no route"));
          store.changesLeft = Number.POSITIVE_INFINITY;
          if (writer.isOvertaken) writer = await history.open();
          last = writer.last?.index ?? 0;
          const oldest = Math.max(
            ageSeconds > 0 ? history.nowMs / 1000 - ageSeconds : 0,
            (count > 0 && bases.at(-count)) || 0,
          );
          const promised = before.filter((index) => index >= Math.min(oldest, bases.at(-1) as number));
          expect(await pointsOf(store)).toEqual(expect.arrayContaining(promised));
        }
        expect(await verify(store)).toEqual([]);
        const points = await pointsOf(store);
        for (const value of [points[0], points.at(-1)] as number[]) {
          expect(await restore(store, { kind: "revision", value })).toEqual(history.stateAt(value));
        }
        writer = await history.open();
        await writer.prune(retention);
        const kept = new Set([...store.objects.keys()].flatMap((name) => /^v1\/base\/.*\/(\d+)/.exec(name)?.[1] ?? []));
        if (count > 0) expect(kept.size).toBeLessThanOrEqual(count);
        expect((await history.open()).timeline).toBe(writer.timeline);
      },
    );
    await fc.assert(property, { numRuns: 40 });
  });

  it("gives up old points by the times in the archive, but not for one jump of the clock", async () => {
    const store = new MemoryStore();
    const history = new History(store);
    const writer = await history.open();
    for (let index = 1; index <= 40; index++) {
      await history.append(writer, index, index);
      if (index % 5 === 0) await history.base(writer, index);
    }
    for (const nowMs of [40_000, 1e12]) {
      history.nowMs = nowMs;
      await (await history.open()).prune({ ageMs: 24_000 });
      expect((await pointsOf(store))[0]).toBe(15);
    }
  });

  it("keeps a base until it has read the next one whole", async () => {
    const store = new MemoryStore();
    const history = new History(store);
    const writer = await history.open();
    await history.append(writer, 1, 9);
    await history.base(writer, 3);
    const cut = await history.base(writer, 6);
    store.objects.set(cut, store.objects.get(cut)?.subarray(0, -1) as Buffer);
    await writer.prune({ count: 1 });
    expect(await restore(store)).toEqual(history.stateAt(9));
    const { get } = store.requests;
    await writer.prune({ count: 1 });
    expect(store.requests.get, "the damaged base is read once").toBe(get);
    await history.base(writer, 8);
    await writer.prune({ count: 1 });
    expect(await pointsOf(store)).toEqual([8, 9]);
  });

  it("keeps the first whole base of each of the last days, also after a jump of the clock", async () => {
    const store = new MemoryStore();
    const history = new History(store);
    const hours = (count: number): number => count * 3_600_000;
    history.mark = (index) => ({ index, revision: index, timeMs: hours(6 * index) });
    const writer = await history.open();
    for (let index = 1; index <= 41; index++) {
      await history.append(writer, index, index);
      const base = await history.base(writer, index);
      if (index === 24) store.objects.set(base, Buffer.from("cut"));
      history.nowMs = hours(6 * index);
      await writer.prune({ count: 3, days: 6 });
    }
    history.nowMs = 1e13;
    await writer.prune({ count: 3, days: 6 });
    const [timeline] = await readCatalog({ store });
    expect(timeline?.earlierPoints.map(({ from }) => from.index)).toEqual([20, 25, 28, 32, 36]);
    expect([await pointsOf(store), writer.oldest?.index]).toEqual([[39, 40, 41], 20]);
    expect(await restore(store, { kind: "index", value: 25 })).toEqual(history.stateAt(25));
    expect(await restore(store, { kind: "revision", value: 20 })).toEqual(history.stateAt(20));
    await expect(restore(store, { kind: "timeMs", value: hours(6 * 26) })).rejects.toThrow(
      /inside a gap.*--to-index=25 and .*--to-index=28$/,
    );
    expect(await verify(store)).toEqual([]);
    const daily = timeline?.earlierPoints[0]?.bases[0]?.name as string;
    store.objects.set(daily, Buffer.from("cut"));
    expect(await verify(store)).toEqual([[expect.stringContaining(daily), undefined]]);
    await writer.prune({ count: 3 });
    expect((await readCatalog({ store }))[0]?.earlierPoints).toEqual([]);
  });

  it("does not fail a verification that runs beside it", async () => {
    const store = new MemoryStore();
    const history = new History(store);
    const writer = await history.open();
    for (let index = 1; index <= 9; index++) {
      await history.append(writer, index, index);
      if (index % 3 === 0) await history.base(writer, index);
    }
    const reads = store.requests.get;
    await verifyAll(store);
    const before = new Map(store.objects);
    for (let count = 0, last = store.requests.get - reads; count < last; count++) {
      for (const name of store.objects.keys()) store.objects.delete(name);
      store.copyFrom({ objects: before });
      let left = count;
      store.delay = ({ operation }) =>
        operation === "get" && left-- === 0 ? writer.prune({ count: 1 }).then(() => {}) : undefined;
      expect((await verifyAll(store)).failures, `retention before read ${count}`).toEqual([]);
    }
  });

  it("leaves other timelines to `deleteTimeline`, which can be interrupted", async () => {
    const store = new MemoryStore();
    const [earlier, later] = [new History(store), new History(store, "b", 100)];
    const first = await earlier.open();
    await earlier.append(first, 1, 5);
    for (const index of [3, 5]) await earlier.base(first, index);
    const second = await later.open();
    await later.append(second, 1, 2);
    await later.base(second, 2);
    later.nowMs = 200_000;
    expect(await second.prune({ ageMs: 1000, count: 1 })).toEqual({ removed: 0 });

    await expect(deleteTimeline({ store, key: parseKey(Buffer.alloc(32)) }, first.timeline)).rejects.toThrow("key");
    const archive = { store, key: undefined };
    store.changesLeft = 2;
    await expect(deleteTimeline(archive, first.timeline)).rejects.toThrow("no route");
    expect((await readCatalog(archive)).map(({ id }) => id)).toEqual([second.timeline]);
    store.changesLeft = Number.POSITIVE_INFINITY;
    expect(await deleteTimeline(archive, first.timeline)).toBe(true);
    expect([...store.objects.keys()].filter((name) => name.includes(first.timeline))).toEqual([]);
    expect(await restore(store)).toEqual(later.stateAt(2));
    await first.prune({});
    expect(first.needsBase).toBe(true);
  });
});
