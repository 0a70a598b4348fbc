import { getHeapSpaceStatistics } from "node:v8";
import { collectGarbage } from "@quorate/common";
import { expect, it, onTestFinished, vi } from "vitest";
import { anonymousBytes } from "../../../src/ports/process-memory.js";
import { collectInSteps, realRuntime } from "../../../src/lifecycle/process/real-runtime.js";

const mebibyte = 2 ** 20;

it("collects unused buffers of the old generation", async () => {
  collectGarbage("all");
  const before = process.memoryUsage().arrayBuffers;
  const grown = () => process.memoryUsage().arrayBuffers - before;
  const kept = [Buffer.alloc(8 * mebibyte)];
  collectGarbage("all");
  expect(grown()).toBeGreaterThan(7 * mebibyte);
  kept.pop();
  void collectInSteps();
  // By itself, V8 would collect them after eight seconds.
  await expect.poll(grown, { timeout: 6000 }).toBeLessThan(mebibyte);
});

it("shrinks the young generation of a process that keeps allocating", async () => {
  await collectInSteps();
  const youngBytes = () => getHeapSpaceStatistics().find((space) => space.space_name === "new_space")?.space_size;
  // On a busy machine, V8 may find the allocation so slow that it shrinks the young generation by itself.
  const survivors = [];
  do {
    survivors.push(Array.from({ length: 500_000 }, (_, serial) => ({ serial })));
    collectGarbage("all"); // A collection that is under way would not shrink.
  } while (Number(youngBytes()) < 4 * mebibyte && survivors.length < 10);
  const grownBytes = Number(youngBytes());
  await collectInSteps();
  expect(youngBytes()).toBeLessThan(grownBytes / 2);
  expect(survivors.at(-1)).toHaveLength(500_000);
});

it("has a figure when the system does not tell the resident size", () => {
  const failing = vi.spyOn(process, "memoryUsage").mockImplementation(() => {
    throw new Error("ENOENT: no such file or directory, uv_resident_set_memory");
  });
  onTestFinished(() => failing.mockRestore());
  expect(anonymousBytes()).toBeGreaterThan(0);
});

it("explains a pause by the CPU limit also after the throttling has ended", () => {
  const after = (share: number) => {
    const cpuLimit = { millicores: 100, isThrottled: false, throttledShare: () => share };
    return realRuntime({} as never, { cpuLimit } as never).wasThrottled();
  };
  expect([after(0), after(0.01)]).toEqual([false, true]);
});

it("also shrinks the heaps of the threads that serve clients", async () => {
  const threads = { collectGarbage: vi.fn() };
  realRuntime({} as never, { threads } as never).shrinkInSteps();
  expect(threads.collectGarbage.mock.calls).toEqual([["all-and-shrink"]]);
  await collectInSteps();
});
