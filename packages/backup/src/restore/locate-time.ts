// Maps the time that a restore asks for to log indexes. A mark is a log index with its revision and time.
import type { RestoreRange } from "../archive/catalog.js";
import { clockSkewMsMax } from "../archive/mark-times.js";
import type { Mark } from "../format/names.js";

/** The log indexes between which a time lies, as far as the names of the objects show. */
export type TimePosition = Readonly<{
  /** All entries up to here are part of the point, whatever times they have. */
  fromIndex: number;
  /** No entry after this index is part of the point. */
  toIndex: number;
  /** Set if the uploader's clock was wrong around that time: the marks between which it was set back. */
  setBack: readonly [before: Mark, after: Mark] | undefined;
}>;

/**
 * Finds the two consecutive marks around a time. If the clock was set back there are several pairs, and the closest is
 * the most likely.
 */
export function locateTime({ from, to, marks }: RestoreRange, timeMs: number): TimePosition {
  const steps = [from, ...marks].map((mark, n) => [mark, marks[n] ?? to] as const);
  const lengthOf = ([a, b]: readonly [Mark, Mark]): number => b.timeMs - a.timeMs;
  const [start, end] = steps
    .filter(([a, b]) => a.timeMs <= timeMs && (timeMs < b.timeMs || (b === to && timeMs === to.timeMs)))
    .reduce<readonly [Mark, Mark] | undefined>(
      (best, step) => (best === undefined || lengthOf(step) <= lengthOf(best) ? step : best),
      undefined,
    ) ?? [from, to];
  const clockSetBack = steps
    .slice(1)
    .find(([a, b]) => b.timeMs < a.timeMs - clockSkewMsMax && b.timeMs <= end.timeMs && a.timeMs >= start.timeMs);
  return { fromIndex: start.index, toIndex: end.index, setBack: clockSetBack };
}
