import process from "node:process";

/** Given the elapsed time of work that ended at `nowMs`, returns the part in which the thread was able to run. */
export type WorkTime = (elapsedMs: number, nowMs: number) => number;

/** The CPU time of the calling thread, and the blocks that the process has read from disk. */
type Usage = Readonly<{ cpuMs: number; blocksRead: number }>;

/** Reading the usage takes two system calls, so it is done only after this much work, or after this long. */
const readAfter = { workMs: 4, elapsedMs: 250 };
/** Work of up to this duration is assumed not to have been interrupted. */
const uninterruptedMs = 1;

/**
 * Leaves out the time in which the thread was throttled, preempted or stopped. Work that may have
 * waited for the disk counts in full, since that wait is a cost of the request.
 */
export function measureWorkTime(readUsage: () => Usage = realUsage): WorkTime {
  let last = readUsage();
  let lastMs = Number.NEGATIVE_INFINITY;
  // The work that was counted in full since the usage was last read.
  let countedMs = 0;
  return (elapsedMs, nowMs) => {
    if (countedMs + elapsedMs < readAfter.workMs && nowMs - lastMs < readAfter.elapsedMs) {
      countedMs += elapsedMs;
      return elapsedMs;
    }
    const usage = readUsage();
    const ranMs = usage.blocksRead > last.blocksRead ? elapsedMs : usage.cpuMs - last.cpuMs - countedMs;
    last = usage;
    lastMs = nowMs;
    countedMs = 0;
    return Math.min(elapsedMs, Math.max(ranMs, uninterruptedMs));
  };
}

function realUsage(): Usage {
  // This call comes first, because it also makes Linux update the time of the running thread.
  const { fsRead } = process.resourceUsage();
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return { cpuMs: (user + system) / 1000, blocksRead: fsRead };
}
