import { type Revision, runSteps } from "@quorate/common";
import * as fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import type { Mvcc, RangeQuery, ReadMemory } from "../src/index.js";
import { arrangeRecords, recordsNeeded } from "../src/read/filter-and-sort.js";
import { bytes, mustOpen, removeScratch, text } from "./support/open.js";
import { compact, everything, put, remove } from "./support/write.js";

afterEach(removeScratch);

const keyOf = (i: number): string => `k${String(i).padStart(4, "0")}`;
const span = (from: number, to: number) =>
  ({ kind: "span", start: bytes(keyOf(from)), end: bytes(keyOf(to)) }) as const;

function memoryOf(stepBytes: number, sortBytes: number, sortedBytesMax = Number.POSITIVE_INFINITY) {
  const memory = {
    reserved: 0,
    readBytes: 0,
    stepBytes: () => stepBytes,
    reserveSort: () => {
      memory.reserved += sortBytes;
      return sortBytes;
    },
    releaseSort: (released: number) => {
      memory.reserved -= released;
    },
    sortedBytesMax,
    allocated: (read: number) => {
      memory.readBytes += read;
    },
  };
  return memory satisfies ReadMemory;
}

/** 1,500 keys in several counted ranges, with different versions. */
async function filled(valueBytes: number): Promise<Mvcc> {
  const mvcc = mustOpen({ compactionSleepMs: 0 });
  for (let i = 0; i < 2000; i++) put(mvcc, keyOf((i * 7) % 1500), String(i % 37).padEnd(valueBytes, "v"));
  await mvcc.flush();
  return mvcc;
}

const optional = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: undefined, freq: 2 });
const bound = optional(fc.nat(2000).map((n) => n as Revision));
const queries: fc.Arbitrary<RangeQuery> = fc.record({
  range: fc.oneof(
    fc.constant(everything),
    fc.tuple(fc.nat(700), fc.nat(1600)).map(([from, to]) => span(from, to)),
  ),
  limit: optional(fc.integer({ min: 1, max: 900 })),
  sort: fc.record({
    order: fc.constantFrom("none", "ascend", "descend"),
    target: fc.constantFrom("key", "key", "version", "create", "mod", "value"),
  }),
  keysOnly: fc.boolean(),
  minMod: bound,
  maxCreate: bound,
});

describe("a snapshot", () => {
  it.each([10, 3000])(
    "gives the same result with any memory while the store changes (values of %i bytes)",
    async (size) => {
      const mvcc = await filled(size);
      const sizes = fc.tuple(fc.integer({ min: 200, max: 100_000 }), fc.integer({ min: 20_000, max: 2_000_000 }));
      const property = fc.property(queries, sizes, fc.nat(1400), async (query, [stepBytes, sortBytes], at) => {
        const all = mvcc.range({ range: query.range }).records;
        const arranged = arrangeRecords(query, all.slice(0, recordsNeeded(query)));
        const expected = { count: all.length, more: arranged.more, records: arranged.records.map(text) };
        const memory = memoryOf(stepBytes, sortBytes * (size > 10 ? 10 : 1));
        const snapshot = mvcc.openSnapshot({ memory });
        const records: (string | undefined)[] = [];
        const steps = snapshot.range(query, (found) => records.push(...found.map(text)));
        let step = steps.next();
        remove(mvcc, span(at, at + 30));
        for (let i = 0; i < 35; i++) put(mvcc, keyOf((at * 13 + i) % 1600), "changed".padEnd(size));
        compact(mvcc, mvcc.revision);
        for (let i = 0; step.done !== true; i++, step = steps.next()) if (i === 2) await mvcc.flush();
        snapshot.close();
        expect({ ...step.value, records }).toEqual(expected);
        expect(memory.reserved).toBe(0);
      });
      await fc.assert(property, { numRuns: 60 });
      await mvcc.close();
    },
  );

  it("estimates a range of large records after its first step", async () => {
    const mvcc = await filled(10_000);
    for (const [limit, records] of [
      [undefined, 1500],
      [400, 400],
    ] as const) {
      const snapshot = mvcc.openSnapshot({ memory: memoryOf(100_000, 100_000) });
      const estimates: number[] = [];
      const steps = snapshot.range({ range: everything, limit, expect: (rest) => estimates.push(rest) }, () => {});
      steps.next();
      expect(estimates.map((rest) => Math.abs(rest / (records * 10_000) - 1) < 0.1)).toEqual([true]);
      runSteps(steps);
      expect(estimates.length).toBe(1);
      snapshot.close();
    }
  });

  it("takes bounded steps over keys that it has to skip, and counts in steps", async () => {
    const mvcc = mustOpen();
    const before = put(mvcc, "z", "only");
    for (let i = 0; i < 100; i++) put(mvcc, keyOf(i).padEnd(50_000, "k"), "x".repeat(50_000));
    await mvcc.flush();
    for (const options of [{}, { keysOnly: true }, { countOnly: true }]) {
      const memory = memoryOf(200_000, 200_000);
      const snapshot = mvcc.openSnapshot({ oldest: before, memory });
      const steps = snapshot.range({ range: everything, revision: before, ...options }, () => {});
      const read: number[] = [];
      let step: ReturnType<typeof steps.next>;
      do {
        memory.readBytes = 0;
        step = steps.next();
        read.push(memory.readBytes);
      } while (step.done !== true);
      expect(step.value).toEqual({ count: 1, more: false });
      expect(read.length).toBeGreaterThan(10);
      expect(Math.max(...read)).toBeLessThan(600_000);
      snapshot.close();
    }
    await mvcc.close();
  });

  it("refuses a sort far above its memory before it has emitted anything, but not one with a limit", async () => {
    const mvcc = await filled(100);
    const snapshot = mvcc.openSnapshot({ memory: memoryOf(10_000, 10_000, 100_000) });
    const query: RangeQuery = { range: everything, sort: { order: "descend", target: "mod" } };
    expect(() => runSteps(snapshot.range(query, () => expect.fail("emitted")))).toThrow("mvcc/sort-too-large");
    expect(runSteps(snapshot.range({ ...query, limit: 200 }, () => {}))).toEqual({ count: 1500, more: true });
    snapshot.close();
    await mvcc.close();
  });
});
