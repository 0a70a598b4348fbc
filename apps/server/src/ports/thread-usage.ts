import { performance } from "node:perf_hooks";
import process from "node:process";
import { pollText } from "./poll-text.js";

/** The CPU time of the calling thread, and the blocks that the whole process has read from disk. */
export type CpuUsage = Readonly<{ cpuMs: number; blocksRead: number }>;

/** Totals since the start of the calling thread. */
export type ThreadUsage = CpuUsage &
  Readonly<{
    /** The time in which its event loop had work, and the time in which it waited for a CPU. */
    activeMs: number;
    queuedMs: number;
  }>;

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
