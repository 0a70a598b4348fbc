import { performance } from "node:perf_hooks";
import process from "node:process";
import type { CpuUsage, ThreadUsage } from "@quorate/core/contract";
import { pollText } from "./poll-text.js";

/** Reads `CpuUsage`, and keeps the last reading for callers that need only a recent one. */
export type CpuUsageReader = Readonly<{ read(): CpuUsage; latest(): CpuUsage }>;

let latest: CpuUsage | undefined;

export const cpuUsageReader: CpuUsageReader = {
  read: () => {
    // This call comes first, because it also makes Linux update the time of the running thread.
    const { fsRead } = process.resourceUsage();
    const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
    latest = { cpuMs: (user + system) / 1000, blocksRead: fsRead };
    return latest;
  },
  latest: () => latest ?? cpuUsageReader.read(),
};

export function readThreadUsage(): ThreadUsage {
  const { cpuMs, blocksRead } = cpuUsageReader.read();
  return {
    cpuMs,
    activeMs: performance.eventLoopUtilization().active,
    queuedMs: Number(pollText("/proc/thread-self/schedstat")?.split(" ")[1] ?? 0) / 1e6,
    blocksRead,
  };
}
