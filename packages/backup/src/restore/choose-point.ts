// Chooses what a restore starts from. A timeline is the history of one cluster in a backup archive. A range is a part
// of it without a gap, and a base is a copy of the database. A mark is a log index with its revision and time.
import { allRanges, type RestoreRange, type Timeline } from "../archive/catalog.js";
import { defaultTimeline, isCandidate } from "../archive/lineage.js";
import type { Overlap } from "../archive/log-summary.js";
import type { BaseName, Mark, SegmentName } from "../format/names.js";
import { locateTime, type TimePosition } from "./locate-time.js";
import { describeMark, describePoint, noSuchPointError } from "./problem.js";

/** The point to restore. A revision means the moment at which it was written. */
export type Target = Readonly<{ kind: "latest" } | { kind: keyof Mark; value: number }>;

export type Plan = Readonly<{
  timeline: Timeline;
  range: RestoreRange;
  /** The bases from which the target can be reached, the closest first. */
  bases: readonly BaseName[];
  target: Readonly<{ kind: keyof Mark; value: number }>;
  /** For a target that is a time, the log indexes between which that time lies. */
  place?: TimePosition | undefined;
  /** Set if two clusters have written to the timeline. */
  fork?: Overlap | undefined;
  /** The first segment of the chosen branch of a fork. */
  branch?: SegmentName | undefined;
  /** The target is the end of the branch, which the listing does not show. */
  isOpenEnded?: boolean | undefined;
}>;

function describeChoice({ id }: Timeline, range: RestoreRange | undefined): string {
  if (range === undefined) return `timeline ${id} has no complete base, so it cannot be restored`;
  return `--timeline=${id} has ${describeMark(range.from)} to ${describeMark(range.to)}`;
}

/**
 * The named timeline, or else the default one.
 * @throws ArchiveError "archive/no-such-point", which lists the choices.
 */
export function intendedTimeline(catalog: readonly Timeline[], timelineId: string | undefined): Timeline {
  const selected = selectTimelines(catalog, timelineId);
  const timeline = timelineId === undefined ? defaultTimeline(catalog) : selected[0];
  if (timeline !== undefined) return timeline;
  const candidates = catalog.some(isCandidate) ? catalog.filter(isCandidate) : catalog;
  const choices = candidates.map((one) => describeChoice(one, one.ranges.at(-1))).join("; ");
  throw noSuchPointError(
    `the archive has ${candidates.length} histories of which none continues the others, as after a start on an empty or cloned disk; choose one: ${choices}. "backup set-default" makes a choice permanent`,
  );
}

/**
 * Finds the timeline and the bases for a target. Unless `timelineId` names one, timelines over which another takes
 * precedence (`copyOf`) are left out. Any point but the latest must be in exactly one timeline, which is the default
 * one or conflicts with no other (`rivalOf`).
 * @throws ArchiveError "archive/no-such-point", which names the nearest points.
 */
export function choosePoint(catalog: readonly Timeline[], target: Target, timelineId?: string): Plan {
  const intended = intendedTimeline(catalog, timelineId);
  if (target.kind === "latest") return planLatest(intended);
  const timelines = timelineId === undefined ? catalog.filter(({ copyOf }) => copyOf === undefined) : [intended];
  const { kind, value } = target;
  const matches = timelines.flatMap((timeline) => {
    const contains = ({ from, to }: RestoreRange): boolean => from[kind] <= value && value <= to[kind];
    const ranges = allRanges(timeline).filter(contains);
    // Two ranges of a timeline have the same time only if the clock was set back between them.
    return (kind === "timeMs" ? ranges : ranges.slice(0, 1)).map((range) => ({ timeline, range }));
  });
  const wanted = kind === "timeMs" ? `time ${new Date(value).toISOString()}` : `${kind} ${value}`;
  if (matches.length > 1) {
    const choices = matches.map(({ timeline, range }) => describeChoice(timeline, range)).join("; ");
    const count = new Set(matches.map(({ timeline }) => timeline)).size;
    throw noSuchPointError(
      count > 1
        ? `${wanted} is in ${count} timelines, which are different histories; choose one: ${choices}`
        : `${wanted} occurs more than once, because the uploader's clock was set back; use --to-revision: ${choices}`,
    );
  }
  const [match] = matches;
  if (match !== undefined && match.timeline !== intended && match.timeline.rivalOf !== undefined) {
    throw noSuchPointError(
      `${wanted} is only in a history that does not continue timeline ${match.timeline.rivalOf}, as after a start on an empty or cloned disk; name it if you want it: ${describeChoice(match.timeline, match.range)}`,
    );
  }
  if (match !== undefined) return planOf(match.timeline, match.range, target);
  // No range has the target, so the error names the nearest ends of ranges.
  const boundaries = timelines
    .flatMap((timeline) =>
      allRanges(timeline).flatMap(({ from, to }) => [from, to].map((mark) => ({ timeline, mark }))),
    )
    .sort((a, b) => a.mark[kind] - b.mark[kind]);
  if (boundaries.length === 0) throw noBaseError();
  const nearest = [
    boundaries.findLast(({ mark }) => mark[kind] < value),
    boundaries.find(({ mark }) => mark[kind] > value),
  ]
    .filter((boundary) => boundary !== undefined)
    .map(({ timeline, mark }) => describePoint(timeline.id, mark));
  throw noSuchPointError(
    nearest.length === 2
      ? `${wanted} is inside a gap of the archive; the nearest points are ${nearest.join(" and ")}`
      : `${wanted} is outside the retained range; the nearest point is ${nearest[0]}`,
  );
}

/** @throws ArchiveError "archive/no-such-point" for an empty archive or an unknown ID. */
export function selectTimelines(catalog: readonly Timeline[], timelineId: string | undefined): readonly Timeline[] {
  if (catalog.length === 0) throw noSuchPointError("there is no backup at this URL");
  const selected = catalog.filter(({ id }) => timelineId === undefined || id === timelineId);
  if (selected.length > 0) return selected;
  throw noSuchPointError(`the archive has no timeline ${timelineId}; it has ${catalog.map(({ id }) => id).join(", ")}`);
}

const noBaseError = () => noSuchPointError("there is no restore point: no base has been uploaded completely");

function planLatest(timeline: Timeline): Plan {
  const range = allRanges(timeline).at(-1);
  if (range === undefined) throw noBaseError();
  if (range.to.index < timeline.end.index) {
    throw noSuchPointError(
      `the log goes on to ${describeMark(timeline.end)} after a gap that no base has closed; the last point before the gap is ${describePoint(timeline.id, range.to)}`,
    );
  }
  return planOf(timeline, range, { kind: "index", value: range.to.index });
}

function planOf(timeline: Timeline, range: RestoreRange, target: Plan["target"]): Plan {
  const { kind, value } = target;
  const timePosition = kind === "timeMs" ? locateTime(range, value) : undefined;
  if (timePosition?.setBack !== undefined) {
    const [before, after] = timePosition.setBack.map(describeMark);
    throw noSuchPointError(
      `the state at that time is not certain, because the uploader's clock was set back between ${before} and ${after}; use --timeline=${timeline.id} with --to-revision`,
    );
  }
  const isUsable = (at: Mark): boolean => {
    if (timePosition !== undefined)
      return at.index <= timePosition.fromIndex || (at.index <= timePosition.toIndex && at.timeMs <= value);
    // A base that has the revision already may also have later changes of users, leases or compaction.
    return kind === "revision" ? at.revision < value : at.index <= value;
  };
  const usable = range.bases.filter(({ at }) => at.index === range.from.index || isUsable(at));
  return { timeline, range, bases: usable.toReversed(), target, place: timePosition };
}
