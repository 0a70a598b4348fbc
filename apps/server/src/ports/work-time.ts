import type { WorkTime } from "@quorate/core/contract";
import { type CpuUsageReader, cpuUsageReader } from "./thread-usage.js";

/** Reading the usage takes two system calls. Each Raft tick does it, so it is repeated only after this much work. */
const readAfterWorkMs = 4;
/** Work of up to this duration is assumed not to have been interrupted. */
const uninterruptedMs = 1;

/**
 * Leaves out the time in which the thread was throttled, preempted or stopped. Work that may have
 * waited for the disk counts in full, since that wait is a cost of the request.
 */
export function measureWorkTime(reader: CpuUsageReader = cpuUsageReader): WorkTime {
  let last = reader.latest();
  // The work that was counted in full since `last` was read.
  let countedMs = 0;
  return (elapsedMs) => {
    if (last !== reader.latest()) {
      last = reader.latest();
      countedMs = 0;
    }
    if (countedMs + elapsedMs < readAfterWorkMs) {
      countedMs += elapsedMs;
      return elapsedMs;
    }
    const usage = reader.read();
    const ranMs = usage.blocksRead > last.blocksRead ? elapsedMs : usage.cpuMs - last.cpuMs - countedMs;
    return Math.min(elapsedMs, Math.max(ranMs, uninterruptedMs));
  };
}
