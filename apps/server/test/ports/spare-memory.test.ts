import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { ownMemory, SpareMemory } from "../../src/ports/spare-memory.js";

const megabyte = 1_048_576;

function watch() {
  const clock = new SimulatedClock();
  const seen = { resident: 90, isLight: true, given: 0, released: 0, collected: 0, buffers: 10 };
  const spare = new SpareMemory(
    { clock, isLight: () => seen.isLight },
    {
      usedBytes: () => seen.resident * megabyte,
      bufferBytes: () => seen.buffers * megabyte,
      releaseCaches: () => void seen.released++,
      collect: async () => {
        seen.collected += 1;
        seen.buffers = 90;
      },
      giveBack: async () => {
        seen.given += 1;
        seen.resident = Math.min(seen.resident, 150);
      },
    },
  );
  return { clock, seen, spare };
}

describe("SpareMemory", () => {
  it("gives back what the start has taken, and leaves a quiet member alone then", async () => {
    const { clock, seen } = watch();
    await clock.advance(5000);
    expect(seen.given).toBe(1);
    await clock.advance(50_000);
    expect(seen).toMatchObject({ given: 8, collected: 0 });
    await clock.advance(1_000_000);
    expect(seen).toMatchObject({ given: 16, collected: 1 });
  });

  it("gives back what a busy time has taken, once that is over", async () => {
    const { clock, seen, spare } = watch();
    await clock.advance(100_000);
    Object.assign(seen, { given: 0, released: 0, collected: 0 });
    seen.resident = 400;
    seen.isLight = false;
    await clock.advance(5000);
    expect(seen.given).toBe(0);
    seen.isLight = true;
    // V8 lets go of some of it only when it has been quiet for a while.
    await clock.advance(100_000);
    expect(seen).toMatchObject({ given: 8, released: 1, collected: 1 });
    // What is left is needed: only what comes on top of it counts.
    seen.resident = 151;
    await clock.advance(30_000);
    expect(seen.given).toBe(8);
    seen.resident = 300;
    await clock.advance(5000);
    expect(seen.given).toBe(9);
    spare.stop();
    seen.resident = 900;
    await clock.advance(30_000);
    expect(seen.given).toBe(9);
  });

  it("has V8 look for what work has left, also between two rounds, and not for what is needed", async () => {
    const { clock, seen } = watch();
    await clock.advance(100_000);
    seen.collected = 0;
    const work = async (buffers: number): Promise<void> => {
      seen.buffers = buffers;
      await clock.advance(15_000);
    };
    for (let turn = 1; turn <= 3; turn++) {
      await work(400);
      expect([seen.collected, seen.buffers]).toEqual([turn, 90]);
    }
    seen.given = 0;
    for (let turn = 1; turn <= 20; turn++) await work(130);
    expect([seen.given, seen.collected]).toEqual([5, 3]);
  });

  it("finds buffers that nobody needs any more", async () => {
    const before = process.memoryUsage().arrayBuffers;
    // Of more V8 would take notice by itself, and what is young it finds soon.
    let kept: Buffer | undefined = Buffer.alloc(8 * megabyte);
    setFlagsFromString("--expose-gc");
    const collect: () => void = runInNewContext("gc");
    collect();
    collect();
    expect(process.memoryUsage().arrayBuffers - before).toBeGreaterThan(kept.length - megabyte);
    kept = undefined;
    ownMemory(() => {}).collect();
    // A thread of V8's frees them. By itself V8 would look for them after eight seconds.
    const grown = () => process.memoryUsage().arrayBuffers - before;
    await expect.poll(grown, { timeout: 6000 }).toBeLessThan(megabyte);
  });

  it("shrinks the young generation of a process that keeps allocating", async () => {
    const youngBytes = () => getHeapSpaceStatistics().find((space) => space.space_name === "new_space")?.space_size;
    const survivors = Array.from({ length: 500_000 }, (_, serial) => ({ serial }));
    const grownBytes = Number(youngBytes());
    await ownMemory(() => {}).collect();
    expect(youngBytes()).toBeLessThan(grownBytes / 2);
    expect(survivors).toHaveLength(500_000);
  });

  // Only glibc has the call.
  it.runIf(
    process.platform === "linux" && "glibcVersionRuntime" in Object(Reflect.get(process.report.getReport(), "header")),
  )("releases the caches and trims the C library's heap", async () => {
    let released = 0;
    await ownMemory(() => released++).giveBack();
    expect(released).toBe(1);
  });
});
