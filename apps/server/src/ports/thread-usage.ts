import { performance } from "node:perf_hooks";
import process from "node:process";
import { pollText } from "./poll-text.js";

/** Totals since the start of the calling thread. */
export type ThreadUsage = Readonly<{
  cpuMs: number;
  /** The time in which its event loop had work, and the time in which it waited for a CPU. */
  activeMs: number;
  queuedMs: number;
  /** The blocks that the whole process has read from disk. */
  blocksRead: number;
}>;

export function readThreadUsage(): ThreadUsage {
  // This call comes first, because it also makes Linux update the time of the running thread.
  const { fsRead } = process.resourceUsage();
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return {
    cpuMs: (user + system) / 1000,
    activeMs: performance.eventLoopUtilization().active,
    queuedMs: Number(pollText("/proc/thread-self/schedstat")?.split(" ")[1] ?? 0) / 1e6,
    blocksRead: fsRead,
  };
}
