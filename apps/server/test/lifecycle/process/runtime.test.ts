import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { Runtime } from "../../../src/lifecycle/process/runtime.js";
import type { RuntimeSettings } from "../../../src/lifecycle/process/runtime-policy.js";

const mebibyte = 2 ** 20;

/** Sizes are in MiB. */
function start(given = {}) {
  const clock = new SimulatedClock();
  const limits = { limit: 1024, room: Infinity, bufferRoom: 16, millicores: 2000 };
  const host = { ...limits, used: 90, buffers: 10, stored: 0, keys: 0, ...given };
  const done = { entries: 0, cpuMs: 0, activeMs: 0, cpuWaitMs: 0 };
  const applied: RuntimeSettings[] = [];
  const actions: string[] = [];
  const runtime = new Runtime(
    {
      limits: () => ({ memoryBytes: host.limit * mebibyte, millicores: host.millicores }),
      usedBytes: () => host.used * mebibyte,
      availableBytes: () => host.room * mebibyte,
      bufferBytes: () => host.buffers * mebibyte,
      isEstimated: false,
      cpuMs: () => done.cpuMs,
      activeMs: () => done.activeMs,
      cpuWaitMs: () => done.cpuWaitMs,
      wasThrottled: () => host.millicores < 1000,
      apply: (settings) => applied.push(settings),
      release: () => actions.push("release"),
      reclaim: () => actions.push("reclaim"),
      shrink: () => {},
      boundBuffers: () => {
        actions.push("bound");
        return host.bufferRoom * mebibyte;
      },
      shrinkInSteps: () => {
        actions.push("collect");
        host.buffers = Math.min(host.buffers, 90);
      },
    },
    { clock, logger: silentLogger },
  );
  const store = {
    get applied() {
      return { index: done.entries } as never;
    },
    uncompressedBytes: () => host.stored * mebibyte,
    keyCount: () => host.keys,
    releasePages: () => {},
    evictCaches: () => {},
  };
  return {
    host,
    done,
    runtime,
    applied,
    open: (shortage = {}) => runtime.opened(store, shortage),
    changesOf: (name: keyof RuntimeSettings) =>
      applied.map((settings) => settings[name]).filter((value, at, all) => value !== all[at - 1]),
    /** @returns the actions meanwhile. */
    async run(seconds: number, perSecond: Partial<typeof done> = {}) {
      for (let step = 0; step < 2 * seconds; step++) {
        for (const [name, rate] of Object.entries(perSecond)) done[name as keyof typeof done] += rate / 2;
        await clock.advance(500);
      }
      return actions.splice(0);
    },
  };
}

describe("the settings", () => {
  it("follow a small limit before the log is replayed, and the guard runs then", async () => {
    const { applied, run } = start({ limit: 128, millicores: 100, used: 105 });
    expect(applied).toMatchObject([{ runsTurbofan: false, growsYoungGeneration: false, turbofanCalls: 20_000 }]);
    expect(await run(1)).toEqual(["collect"]);
  });

  it("bound new buffers after each batch of work that could have used up their budget", async () => {
    const { host, done, runtime, run } = start();
    const boundsAfter = async (workMs: number) => {
      done.activeMs += workMs;
      runtime.afterWork();
      return (await run(0)).length;
    };
    expect([await boundsAfter(0), await boundsAfter(4), await boundsAfter(3.5)]).toEqual([1, 0, 0]);
    host.bufferRoom = 1;
    expect([await boundsAfter(0.5), await boundsAfter(0.25), await boundsAfter(0.25)]).toEqual([1, 0, 1]);
  });

  it("let the heap grow for large values and snapshots while memory is plentiful", async () => {
    const { host, runtime, open, run, changesOf } = start({ stored: 100, keys: 1000 });
    open();
    await run(30);
    runtime.receivingSnapshot();
    await run(2);
    host.used = 500;
    await run(2);
    Object.assign(host, { used: 90, stored: 200, keys: 1e6, millicores: 500 });
    await run(2);
    expect(changesOf("heapGrowthPercent")).toEqual([35, 70, 150, 70, 20, 35]);
  });

  it.each([
    ["a control plane with churn", { entries: 80, cpuMs: 200 }, 60, false],
    ["the start of an API server", { entries: 300, cpuMs: 1000, activeMs: 1000 }, 1, false],
    ["one client that writes without pause", { entries: 800, cpuMs: 300 }, 1, true],
    ["many reads", { cpuMs: 1000 }, 60, true],
    ["a saturated member under a low limit", { entries: 90, cpuMs: 100, activeMs: 1000 }, 60, true],
  ])("classify %s", async (_, rates, seconds, isHeavy) => {
    const { open, run, changesOf } = start();
    open();
    await run(seconds, rates);
    await run(16);
    expect(changesOf("growsYoungGeneration").slice(1)).toEqual(isHeavy ? [false, true, false] : [false]);
  });

  it("keep a load heavy through its pauses", async () => {
    const { open, run } = start();
    open();
    for (const entries of [2000, ...Array(20).fill(400)])
      expect([await run(0.5, { entries: 4 * entries }), await run(5)]).toEqual([[], []]);
    expect(await run(11)).toEqual(["collect"]);
  });

  it("tell the core while the main thread waits for a CPU", async () => {
    const { runtime, open, run } = start();
    open();
    const isShortAt = async (cpuWaitMs: number) => {
      await run(1, { cpuWaitMs });
      return runtime.isShortOfCpu;
    };
    expect([await isShortAt(150), await isShortAt(250), await isShortAt(0)]).toEqual([false, true, false]);
  });

  it("give TurboFan a small part of the time while the main thread waits for a CPU", async () => {
    const { applied, open, run } = start();
    open();
    const runs = async (cpuWaitMs: number) => {
      applied.length = 0;
      await run(20, { cpuWaitMs });
      return applied.filter(({ runsTurbofan }) => runsTurbofan).length / applied.length;
    };
    expect([await runs(500), await runs(100)]).toEqual([1 / 8, 1]);
  });

  it("give TurboFan a small part of the time while the member is starved", async () => {
    const { applied, open, run } = start();
    open({ isStarved: true });
    applied.length = 0;
    await run(20);
    expect(applied.filter(({ runsTurbofan }) => runsTurbofan).length / applied.length).toBe(1 / 8);
  });

  it("defer both compilers and all collections between long pauses, but not for ever, nor under a CPU limit", async () => {
    const observe = async (millicores: number, wasPaused: boolean) => {
      const { applied, open, run } = start({ millicores });
      open({ isStarved: true, wasPaused });
      applied.length = 0;
      const actions = await run(60);
      const compiling = applied.filter(({ defersCompilers }) => !defersCompilers);
      return [compiling.length, compiling.filter(({ runsTurbofan }) => runsTurbofan).length, actions.length > 0];
    };
    expect(await observe(2000, true)).toEqual([8, 1, false]);
    expect(await observe(2000, false)).toEqual([120, 15, true]);
    expect(await observe(100, true)).toEqual([120, 15, true]);
  });
});

describe("memory is returned", () => {
  const releases = (count: number) => Array(count).fill("release");

  it("after the start and after growth, and a quiet member is then left alone", async () => {
    const { host, open, run } = start();
    open();
    expect(await run(55)).toEqual(releases(8));
    expect(await run(500)).toEqual(["collect", ...releases(7)]);
    host.used = 91;
    expect(await run(30)).toEqual([]);
    host.used = 150;
    expect(await run(100)).toEqual(releases(8));
  });

  it("under a moderate load too, but without a full collection, and not under a heavy one", async () => {
    const actionsAt = async (entries: number) => {
      const { open, run, applied } = start();
      open();
      return [await run(200, { entries, cpuMs: 350 }), applied.at(-1)?.heapGrowthPercent];
    };
    expect(await actionsAt(100)).toEqual([[...releases(8), "collect", ...releases(7)], 20]);
    expect(await actionsAt(400)).toEqual([releases(8), 35]);
    expect(await actionsAt(800)).toEqual([[], 35]);
  });

  it("when buffers have accumulated, but not for those that are needed", async () => {
    const { host, runtime, open, run } = start();
    open();
    await run(200);
    const collects = async (buffers: number) => {
      host.buffers = buffers;
      return (await run(15)).includes("collect");
    };
    expect([await collects(400), await collects(400), await collects(130)]).toEqual([true, true, false]);
    runtime.stop();
    expect(await collects(400)).toBe(false);
  });
});

it("follows the limits in both directions, and counts the rest of the container", async () => {
  const { host, runtime, applied, open, run } = start({ limit: 128, used: 120 });
  open();
  const after = async (change: object) => {
    Object.assign(host, change);
    await run(3, { activeMs: 200 });
    return [runtime.guard.pressure, applied.at(-1)?.runsTurbofan];
  };
  expect(await after({})).toEqual(["critical", false]);
  expect(await after({ limit: 1024, used: 660 })).toEqual(["none", true]);
  expect(await after({ limit: 800 })).toEqual(["critical", true]);
  expect(await after({ limit: 256, used: 170 })).toEqual(["none", false]);
  // A large neighbor does no harm while it leaves enough.
  expect(await after({ limit: 64_000, used: 660, room: 2000 })).toEqual(["none", true]);
  expect(await after({ limit: 128, room: 128, used: 95 })).toEqual(["none", false]);
  expect(await after({ room: 105 })).toEqual(["critical", false]);
  expect(await after({ room: 128 })).toEqual(["none", false]);
});
