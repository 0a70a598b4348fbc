import { readFileSync } from "node:fs";

/** The milliseconds in which this thread has run or waited for a CPU. Undefined where the system does not tell. */
function runnableMs(): number | undefined {
  try {
    const [ranNs, queuedNs] = readFileSync("/proc/thread-self/schedstat", "latin1").split(" ");
    return (Number(ranNs) + Number(queuedNs)) / 1e6;
  } catch {
    return undefined;
  }
}

/**
 * @returns a function that gives the time for which this thread has been blocked since this call, or all elapsed time
 * if the system does not report that.
 */
export function measureBlocked(): () => number {
  const [before, startMs] = [runnableMs(), performance.now()];
  return () => {
    const [elapsedMs, after] = [performance.now() - startMs, runnableMs()];
    return before === undefined || after === undefined ? elapsedMs : Math.max(elapsedMs - (after - before), 0);
  };
}
