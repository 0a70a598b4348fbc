// Deletes the expired part of a timeline, which is the history of one cluster in a backup archive. A base is a copy of
// the database, and a segment holds consecutive log entries. The floor is the index below which retention has given up
// the log. A mark is a log index with its revision and time.
import { type BaseName, floorName, folderOf, type Mark } from "../format/names.js";
import { allRanges, isBelowFloor, type RestoreRange, type Timeline } from "./catalog.js";
import { nameOf } from "./lineage.js";
import { type Archive, deleteObjects, listObjects, listSegments, writeEmpty } from "./objects.js";

/** Undefined or 0 switches a setting off. Of `ageMs` and `count`, the stricter applies. */
export type Retention = Readonly<{
  /** Points older than this are given up. */
  ageMs?: number | undefined;
  /** The most bases from which the log is kept. */
  count?: number | undefined;
  /** One base of each of this many days stays, also after its segments are gone. Days without a base do not count. */
  days?: number | undefined;
  /** The settings that nobody has chosen. They give way to longer ones that the archive remembers. */
  defaulted?: readonly ("ageMs" | "days")[] | undefined;
}>;

export type RetentionContext = Readonly<{
  nowMs: number;
  /** For how long the caller has known of a base, by a clock that cannot jump. */
  knownForMs(base: BaseName): number;
  /** Whether the base can be read to its end. */
  isComplete(base: BaseName): Promise<boolean>;
}>;

/**
 * A time gap between two objects may be a jump of the clock, so it counts as at most this fraction of the age limit.
 */
const gapFractionMax = 1 / 12;
const dayMs = 86_400_000;

/** The spacing of the catalog's marks that keeps the steps between them from being taken for time gaps. */
export const markStepMs = ({ ageMs }: Retention): number => Math.min(60_000, ((ageMs || dayMs) * gapFractionMax) / 4);

/**
 * Deletes what no retained point of the uploader's own timeline needs; its newest base always stays.
 * Other timelines are left alone: each may be in use, or the last copy of a lost cluster.
 * A floor is recorded before anything below it is deleted, so an interrupted run leaves a valid
 * archive, and the next run completes it.
 * @returns the number of objects removed, and the index of the floor.
 */
export async function prune(
  archive: Archive,
  timeline: Timeline,
  { days = 0, defaulted = [], ...limits }: Retention,
  context: RetentionContext,
): Promise<{ removed: number; floor: number }> {
  const timelineName = nameOf(timeline);
  // The floor before this call.
  const before = timeline.floor?.index ?? 0;
  const floor = (await newFloor(timeline, limits, context)) ?? before;
  // Without the base at the floor, the earlier bases may be all that can be restored.
  if (floor === 0 || timeline.ranges.length === 0) return { removed: 0, floor };
  const bases = allRanges(timeline).flatMap((range) => range.bases);
  const daily = await dailyBases(bases, days, async (base) => {
    const isJustExpired = isBelowFloor(base, floor) && !isBelowFloor(base, before);
    return !isJustExpired || context.isComplete(base);
  });
  // While the number of days is unknown, the daily bases that exist stay.
  if (defaulted.includes("days")) for (const base of bases) if (isBelowFloor(base, before)) daily.add(base);
  if (floor > before) await writeEmpty(archive, floorName(timelineName, floor));
  // The next uploader recognizes the timeline by its last segment, so one that ends at the floor stays.
  let removed = await deleteObjects(archive, listSegments(archive, timelineName, { from: 0, to: floor - 1 }));
  removed += await deleteObjects(archive, bases, (base) => isBelowFloor(base, floor) && !daily.has(base));
  const floors = listObjects(archive, folderOf(timelineName, "floor"));
  removed += await deleteObjects(archive, floors, (object) => object.kind === "floor" && object.index < floor);
  return { removed, floor };
}

/** The index of the newest complete base before which the limits allow everything to be deleted, if there is one. */
async function newFloor({ ranges, floor }: Timeline, { ageMs = 0, count = 0 }: Retention, context: RetentionContext) {
  const bases = ranges.flatMap((range) => range.bases);
  // The position in `bases` of the oldest base that the limits still need.
  const oldest = Math.max(ageMs > 0 ? lastExpired(ranges, ageMs, context) : -1, count > 0 ? bases.length - count : -1);
  // The first base counts too. It may have replaced a lost one, whose points expire only when the floor passes them.
  const expired = bases.slice(0, oldest + 1).filter(({ at }) => at.index > (floor?.index ?? 0));
  for (const base of expired.reverse()) if (await context.isComplete(base)) return base.at.index;
  return undefined;
}

/**
 * The first usable base of each of the last `days` days in UTC that have one. Counting days in the
 * archive, instead of comparing with the time, keeps a jump of the clock from expiring them all.
 */
async function dailyBases(bases: readonly BaseName[], days: number, isUsable: (base: BaseName) => Promise<boolean>) {
  const kept = new Set<BaseName>();
  const byDay = [...Map.groupBy(bases.toReversed(), ({ at }) => Math.floor(at.timeMs / dayMs)).values()];
  for (const ofDay of byDay.slice(0, days)) {
    for (const base of ofDay.reverse()) {
      if (!(await isUsable(base))) continue;
      kept.add(base);
      break;
    }
  }
  return kept;
}

/** @returns the position of the newest base that is surely older than `ageMs`, or -1. */
function lastExpired(ranges: readonly RestoreRange[], ageMs: number, { nowMs, knownForMs }: RetentionContext): number {
  const bases = ranges.flatMap((range) => range.bases);
  const marks = [...ranges.flatMap((range) => range.marks), ...bases.map(({ at }) => at)];
  const ageOf = new Map<Mark, number>();
  let [laterMs, sumMs, longestMs] = [nowMs, 0, 0];
  for (const mark of marks.sort((a, b) => a.index - b.index).reverse()) {
    const gapMs = Math.min(Math.max(laterMs - mark.timeMs, 0), ageMs * gapFractionMax);
    sumMs += gapMs;
    longestMs = Math.max(longestMs, gapMs);
    laterMs = mark.timeMs;
    ageOf.set(mark, sumMs - longestMs);
  }
  const expired = bases.map((base) => Math.max(knownForMs(base), ageOf.get(base.at) ?? 0) >= ageMs);
  return bases.findLastIndex(({ at }, n) => expired[n] === true && at.timeMs <= nowMs - ageMs);
}
