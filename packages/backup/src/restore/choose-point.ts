import type { RestoreRange, Timeline } from "../archive/catalog.js";
import { ArchiveError } from "../archive-error.js";
import type { BaseName, Mark } from "../format/names.js";
import { locateTime, type TimePlace } from "./locate-time.js";

/** The point to restore. A revision means the moment at which it was written. */
export type Target = Readonly<{ kind: "latest" } | { kind: keyof Mark; value: number }>;

export type Plan = Readonly<{
  timeline: Timeline;
  range: RestoreRange;
  /** The bases from which the target can be reached, the closest first. */
  bases: readonly BaseName[];
  target: Readonly<{ kind: keyof Mark; value: number }>;
  /** For a target that is a time. */
  place?: TimePlace | undefined;
}>;

export const describeMark = ({ revision, timeMs }: Mark): string =>
  `revision ${revision} (${new Date(timeMs).toISOString()})`;

const refuse = (reason: string) => new ArchiveError({ code: "archive/no-such-point", reason });

const describeChoice = ({ id }: Timeline, { from, to }: RestoreRange): string =>
  `--timeline=${id} has ${describeMark(from)} to ${describeMark(to)}`;

/** The timeline whose end is the latest point: the last one that is no copy. Undefined if none has a base. */
export function defaultTimeline(catalog: readonly Timeline[]): Timeline | undefined {
  const originals = catalog.filter(({ ranges, copyOf }) => ranges.length > 0 && copyOf === undefined);
  return originals.findLast(({ replacedBy }) => replacedBy === undefined) ?? originals.at(-1);
}

/**
 * Finds the timeline and the bases for a target. Unless `timelineId` names one, copies are left out,
 * and any point but the latest must be in exactly one timeline.
 * @throws ArchiveError "archive/no-such-point", which names the nearest points.
 */
export function choosePoint(catalog: readonly Timeline[], target: Target, timelineId?: string): Plan {
  const timelines = selectTimelines(catalog, timelineId).filter(
    ({ ranges, copyOf }) => ranges.length > 0 && (timelineId !== undefined || copyOf === undefined),
  );
  const newest = timelines.at(-1);
  if (newest === undefined) throw refuse("there is no restore point: no base has been uploaded completely");
  if (target.kind === "latest") {
    const lastRange = ({ ranges }: Timeline) => ranges.at(-1) as RestoreRange;
    const chosen = defaultTimeline(timelines) ?? newest;
    const rival = timelines.find(({ id }) => id === chosen.rivalOf);
    if (rival !== undefined) {
      const choices = [chosen, rival].map((timeline) => describeChoice(timeline, lastRange(timeline))).join("; ");
      throw refuse(`two clusters have used this archive at the same time; choose one: ${choices}`);
    }
    if (chosen === newest)
      return planOf(newest, lastRange(newest), { kind: "index", value: lastRange(newest).to.index });
    const choices = [newest, chosen].map((timeline) => describeChoice(timeline, lastRange(timeline))).join("; ");
    throw refuse(
      `timeline ${chosen.id} began after ${newest.id}, which has later times: a clock was wrong, or both are in use; choose one: ${choices}`,
    );
  }
  const { kind, value } = target;
  const plans = timelines.flatMap((timeline) => {
    const range = timeline.ranges.find(({ from, to }) => from[kind] <= value && value <= to[kind]);
    return range === undefined ? [] : [planOf(timeline, range, target)];
  });
  const wanted = kind === "timeMs" ? `time ${new Date(value).toISOString()}` : `${kind} ${value}`;
  if (plans.length > 1) {
    const choices = plans.map(({ timeline, range }) => describeChoice(timeline, range));
    throw refuse(
      `${wanted} is in ${plans.length} timelines, which are different histories; choose one: ${choices.join("; ")}`,
    );
  }
  if (plans[0] !== undefined) return plans[0];
  const edges = timelines
    .flatMap(({ id, ranges }) => ranges.flatMap(({ from, to }) => [from, to].map((mark) => ({ id, mark }))))
    .sort((a, b) => a.mark[kind] - b.mark[kind]);
  const nearest = [edges.findLast(({ mark }) => mark[kind] < value), edges.find(({ mark }) => mark[kind] > value)]
    .filter((edge) => edge !== undefined)
    .map(({ id, mark }) => describeMark(mark) + (catalog.length > 1 ? ` of timeline ${id}` : ""));
  throw refuse(
    nearest.length === 2
      ? `${wanted} is inside a gap of the archive; the nearest points are ${nearest.join(" and ")}`
      : `${wanted} is outside the retained range; the nearest point is ${nearest[0]}`,
  );
}

/** @throws ArchiveError "archive/no-such-point" for an empty archive or an unknown ID. */
export function selectTimelines(catalog: readonly Timeline[], timelineId: string | undefined): readonly Timeline[] {
  if (catalog.length === 0) throw refuse("there is no backup at this URL");
  const selected = catalog.filter(({ id }) => timelineId === undefined || id === timelineId);
  if (selected.length > 0) return selected;
  throw refuse(`the archive has no timeline ${timelineId}; it has ${catalog.map(({ id }) => id).join(", ")}`);
}

function planOf(timeline: Timeline, range: RestoreRange, target: Plan["target"]): Plan {
  const { kind, value } = target;
  const place = kind === "timeMs" ? locateTime(range, value) : undefined;
  const isUsable = (at: Mark): boolean => {
    if (place !== undefined) return at.index <= place.fromIndex || (at.index <= place.toIndex && at.timeMs <= value);
    // A base that has the revision already may also have later changes of users, leases or compaction.
    return kind === "revision" ? at.revision < value : at.index <= value;
  };
  const usable = range.bases.filter(({ at }, n) => n === 0 || isUsable(at));
  return { timeline, range, bases: usable.toReversed(), target, place };
}
