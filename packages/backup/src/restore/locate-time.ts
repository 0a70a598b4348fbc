import type { RestoreRange } from "../archive/catalog.js";
import { clockSkewMsMax } from "../archive/mark-times.js";
import type { Mark } from "../format/names.js";

/** Where a time lies in a range, as far as the names of its objects tell. */
export type TimePlace = Readonly<{
  /** All entries up to here are part of the point, whatever times they have. */
  fromIndex: number;
  /** No entry after this one is. */
  toIndex: number;
  /** Set if the uploader's clock was wrong around that time: the marks between which it was set back. */
  setBack: readonly [before: Mark, after: Mark] | undefined;
}>;

/** A clock that was set back passes a time more than once. The shortest step over it is the most likely. */
export function locateTime({ from, to, marks }: RestoreRange, timeMs: number): TimePlace {
  const steps = [from, ...marks].map((mark, n) => [mark, marks[n] ?? to] as const);
  const lengthOf = ([a, b]: readonly [Mark, Mark]): number => b.timeMs - a.timeMs;
  const [start, end] = steps
    .filter(([a, b]) => a.timeMs <= timeMs && (timeMs < b.timeMs || (b === to && timeMs === to.timeMs)))
    .reduce<readonly [Mark, Mark] | undefined>(
      (best, step) => (best === undefined || lengthOf(step) <= lengthOf(best) ? step : best),
      undefined,
    ) ?? [from, to];
  const setBack = steps
    .slice(1)
    .find(([a, b]) => b.timeMs < a.timeMs - clockSkewMsMax && b.timeMs <= end.timeMs && a.timeMs >= start.timeMs);
  return { fromIndex: start.index, toIndex: end.index, setBack };
}
