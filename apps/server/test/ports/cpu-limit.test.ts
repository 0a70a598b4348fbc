import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { watchCpuLimit } from "../../src/ports/cpu-limit.js";

const v2 = {
  "/proc/self/mountinfo": "30 25 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n",
  "/proc/self/cgroup": "0::/a/b\n",
  "/cg/a/b/cpu.max": "max 100000\n",
};
const v1 = {
  "/proc/self/mountinfo": "31 25 0:27 /docker /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct\n",
  "/proc/self/cgroup": "6:cpuset:/other\n5:cpu,cpuacct:/docker/x\n",
  "/cg/cpu/x/cpu.cfs_quota_us": "-1\n",
  "/cg/cpu/x/cpu.cfs_period_us": "50000\n",
};

it.each<[Record<string, string>, number]>([
  [{}, 0],
  [v1, 0],
  [v2, 0],
  [{ ...v1, "/cg/cpu/x/cpu.cfs_quota_us": "10000\n" }, 200],
  [{ ...v2, "/cg/a/b/cpu.max": "50000 100000\n", "/cg/a/cpu.max": "25000 100000\n" }, 250],
])("reads the lowest quota of the cgroup and its ancestors (%#)", (files, millicores) => {
  expect(watchCpuLimit(new SimulatedClock(), (path) => files[path])?.millicores).toBe(millicores);
});

it("reports current throttling, and that of the last minute", async () => {
  const clock = new SimulatedClock();
  const startMs = clock.monotonicMs();
  const files: Record<string, string> = { ...v2, "/cg/a/cpu.max": "10000 100000\n" };
  const periods = (): number => 7000 + Math.floor(Math.min(clock.monotonicMs() - startMs, 10_000) / 100);
  const limit = watchCpuLimit(clock, (path) =>
    path === "/cg/a/cpu.stat" ? `nr_periods 9\nnr_throttled ${periods()}\n` : files[path],
  );
  const after = async (ms: number) => {
    await clock.advance(ms);
    return [limit?.isThrottled, limit?.throttledShare()];
  };
  expect(await after(0)).toEqual([false, 0]);
  expect(await after(10_000)).toEqual([true, 1]);
  expect(await after(30_000)).toEqual([false, 0.25]);
  expect(await after(30_000)).toEqual([false, 0]);
});

it.each([
  [v1, "/cg/cpu/x/cpu.cfs_quota_us", ["5000", "25000", "-1"]],
  [v2, "/cg/a/b/cpu.max", ["10000 100000", "50000 100000", "max 100000"]],
])("follows a quota that is added, raised and removed (%#)", async (given, path, texts) => {
  const clock = new SimulatedClock();
  const files: Record<string, string> = { ...given };
  const limit = watchCpuLimit(clock, (name) => (name.endsWith("cpu.stat") ? "nr_throttled 7000\n" : files[name]));
  for (const [at, millicores] of [100, 500, 0].entries()) {
    files[path] = String(texts[at]);
    await clock.advance(1000);
    expect([limit.millicores, limit.throttledShare()]).toEqual([millicores, 0]);
  }
});
