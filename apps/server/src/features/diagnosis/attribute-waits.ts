import { type Circumstances, findWaitCause, type Stage, type WaitCause } from "./wait-cause.js";

export type Period = Readonly<{ startMs: number; endMs: number }>;

export type Wait = Period & Stage;

/** A length of time for which a request waited, with its cause. */
export type Stretch = WaitCause & Readonly<{ ms: number }>;

/**
 * Splits the waits of a request wherever an interruption begins or ends or the leader changes, and finds the cause of
 * each interval.
 */
export function attributeWaits(waits: readonly Wait[], given: Circumstances): Stretch[] {
  const periods = [...given.interruptions.values()].flat();
  const changes = [
    ...periods.flatMap(({ startMs, endMs }) => [startMs, endMs]),
    ...given.leaders.map((one) => one.sinceMs),
  ];
  changes.sort((a, b) => a - b);
  return waits.flatMap((wait) => {
    const starts = [wait.startMs, ...new Set(changes.filter((ms) => ms > wait.startMs && ms < wait.endMs))];
    return starts.map((startMs, at) => {
      const { kind, what, culprits } = findWaitCause(wait, startMs, given);
      return { kind, what, culprits, ms: (starts[at + 1] ?? wait.endMs) - startMs };
    });
  });
}

/** The cause with the largest total wait. */
export function longestCause(stretches: readonly Stretch[]): Stretch | undefined {
  const totals = [...Map.groupBy(stretches, ({ what }) => what).values()].map((group) => ({
    ...(group[0] as Stretch),
    ms: group.reduce((sum, { ms }) => sum + ms, 0),
  }));
  return totals.sort((a, b) => b.ms - a.ms)[0];
}
