import { ArchiveError } from "../archive-error.js";
import type { Mark } from "../format/names.js";

/**
 * A backup object that cannot be used, the cluster history (timeline) that it belongs to, and the last point before it
 * that can be restored.
 */
export type Problem = Readonly<{
  error: ArchiveError;
  timeline: string;
  lastGood: Mark | undefined;
  /** From a verification: the first entry after it that the problem does not affect. Undefined if it affects the end. */
  lossEndIndex?: number | undefined;
}>;

export const describeMark = ({ revision, timeMs }: Mark): string =>
  `revision ${revision} (${new Date(timeMs).toISOString()})`;

/** A point with the flags that restore it. */
export const describePoint = (timeline: string, mark: Mark): string =>
  `${describeMark(mark)}: --timeline=${timeline} --to-index=${mark.index}`;

export function describeProblem({ error, timeline, lastGood }: Problem): string {
  if (error.fault.code === "archive/no-such-point") return error.message;
  if (lastGood === undefined) return `${error.message}; there is no good point before it in timeline ${timeline}`;
  return `${error.message}; the last good point before it is ${describePoint(timeline, lastGood)}`;
}

export const failureOf = (problem: Problem): ArchiveError =>
  Object.assign(new ArchiveError(problem.error.fault, { cause: problem.error }), { message: describeProblem(problem) });

export const noSuchPointError = (reason: string): ArchiveError =>
  new ArchiveError({ code: "archive/no-such-point", reason });
