import { type WaitContext, findWaitCause, type Stage, type WaitCause } from "./wait-cause.js";

export type Period = Readonly<{ startMs: number; endMs: number }>;

/** The period that a request spent in one stage, such as replication, with what that stage normally waits for. */
export type Wait = Period & Stage;

/** A length of time for which a request waited, with its cause. */
export type AttributedWait = WaitCause & Readonly<{ ms: number }>;

/**
 * Splits the waits of a request wherever the leader changes or an interruption (a member's pause, a faulty link or a
 * slow disk) begins or ends, and finds the cause of each interval.
 */
export function attributeWaits(waits: readonly Wait[], context: WaitContext): AttributedWait[] {
  const periods = [...context.interruptions.values()].flat();
  const changes = [
    ...periods.flatMap(({ startMs, endMs }) => [startMs, endMs]),
    ...context.leaders.map((one) => one.sinceMs),
  ];
  changes.sort((a, b) => a - b);
  return waits.flatMap((wait) => {
    const starts = [wait.startMs, ...new Set(changes.filter((ms) => ms > wait.startMs && ms < wait.endMs))];
    return starts.map((startMs, at) => {
      const { kind, description, culprits } = findWaitCause(wait, startMs, context);
      return { kind, description, culprits, ms: (starts[at + 1] ?? wait.endMs) - startMs };
    });
  });
}

/** The cause with the largest total wait. */
export function longestCause(attributedWaits: readonly AttributedWait[]): AttributedWait | undefined {
  const totals = [...Map.groupBy(attributedWaits, ({ description }) => description).values()].map((group) => ({
    ...(group[0] as AttributedWait),
    ms: group.reduce((sum, { ms }) => sum + ms, 0),
  }));
  return totals.sort((a, b) => b.ms - a.ms)[0];
}
