// Runs suites in their order, two at a time.
import type { Suite } from "./suite.ts";

type Job = Pick<Suite, "lock">;

/** Removes the job that can start now. It may overtake those that wait for a lock, but not for the machine. */
function takeNext<T extends Job>(waiting: T[], [other, ...more]: Iterable<T>): T | undefined {
  if (other === undefined) return waiting.shift();
  const index = waiting.findIndex(({ lock }) => lock === undefined || lock !== other.lock);
  const isBlocked = index < 0 || more.length > 0 || [other.lock, waiting[index]?.lock].includes("machine");
  return isBlocked ? undefined : waiting.splice(index, 1)[0];
}

/** @throws the first error of `run`, once the other running job has ended. */
export async function runAll<T extends Job>(jobs: readonly T[], run: (job: T) => Promise<void>): Promise<void> {
  const [waiting, running] = [[...jobs], new Map<T, Promise<unknown>>()];
  try {
    while (waiting.length + running.size > 0) {
      const job = takeNext(waiting, running.keys());
      if (job === undefined) await Promise.race(running.values());
      else
        running.set(
          job,
          run(job).then(() => running.delete(job)),
        );
    }
  } finally {
    await Promise.allSettled(running.values());
  }
}

/** How long `runAll` takes if each suite takes its usual time. */
export function estimateSeconds<T extends Job & Pick<Suite, "seconds">>(suites: readonly T[]): number {
  const [waiting, ends] = [[...suites], new Map<T, number>()];
  let now = 0;
  while (waiting.length + ends.size > 0) {
    const suite = takeNext(waiting, ends.keys());
    if (suite === undefined) now = Math.min(...ends.values());
    else ends.set(suite, now + suite.seconds);
    for (const [one, end] of ends) if (end <= now) ends.delete(one);
  }
  return now;
}
