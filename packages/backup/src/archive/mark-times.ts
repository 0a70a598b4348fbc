import type { SegmentMetadata } from "../format/content.js";
import type { Mark } from "../format/names.js";

/** A mark, which is a log index with its revision and time, as the uploader passes it in with a batch of entries. */
export type BatchMark = Mark &
  Readonly<{
    /** The changes since the previous mark were made at an unknown time before this mark's. */
    isUntimed?: boolean | undefined;
    /** Those changes were made up to this long before this mark's time. */
    lateMs?: number | undefined;
    /**
     * Nothing has changed since the previous mark, so this mark takes that mark's time. Its own time could be later
     * than that of the changes that follow it.
     */
    keepsTime?: boolean | undefined;
  }>;

/** The clocks of members differ by up to this much. A larger step back means that a clock was set. */
export const clockSkewMsMax = 1000;

/**
 * Makes the times of a segment's marks non-decreasing. They may start before the end of the previous segment only if
 * the clock was set back, so that one wrong time does not carry over to all later marks.
 */
export function timeMarks(
  marks: readonly BatchMark[],
  previousMs: number,
): Pick<SegmentMetadata, "marks" | "untimed" | "late"> {
  let timeMs = previousMs;
  const timed = marks.map((mark) => {
    const markMs = mark.keepsTime === true && timeMs > 0 ? timeMs : Math.floor(mark.timeMs);
    const isSetBack = markMs < timeMs - clockSkewMsMax;
    timeMs = isSetBack ? markMs : Math.max(timeMs, markMs);
    return { ...mark, timeMs, isUntimed: isSetBack || mark.isUntimed === true };
  });
  for (const mark of timed.toReversed()) {
    if (mark.timeMs > timeMs) Object.assign(mark, { timeMs, isUntimed: true });
    timeMs = mark.timeMs;
  }
  const untimed = timed.filter(({ isUntimed }) => isUntimed).map(({ index }) => index);
  const late = timed.flatMap(({ index, isUntimed, lateMs = 0 }) =>
    lateMs > 0 && !isUntimed ? [[index, lateMs] as const] : [],
  );
  return {
    marks: timed.map((mark) => [mark.index, mark.revision, mark.timeMs] as const),
    untimed: untimed.length > 0 ? untimed : undefined,
    late: late.length > 0 ? late : undefined,
  };
}
