// Builds the catalog of an archive from the names of its objects. An archive holds *timelines*, each the history of one
// cluster. A timeline consists of *bases*, which are copies of the database, and *segments* of log entries. A point can
// be restored if a base and contiguous segments lead to it. The *floor* is the index below which retention has given up
// the log, and a *mark* is a log index with its revision and time.
import {
  type BaseName,
  type FloorName,
  type Mark,
  type RelationMarkerName,
  parseName,
  parseRelationMarker,
  type SegmentName,
  type TimelineName,
  deletedTimelineFloor,
} from "../format/names.js";
import { type Lineage, lineageOf } from "./lineage.js";
import { LogSummarizer, type LogSummary } from "./log-summary.js";
import { type Archive, type Listed, listNames, listObjects } from "./objects.js";

/** A part of a history without a gap: every point from `from` to `to` can be restored. */
export type RestoreRange = Readonly<{
  from: Mark;
  to: Mark;
  /** Ascending. There is at least one. */
  bases: readonly Listed<BaseName>[];
  /** The ends of some of its segments, ascending. */
  marks: readonly Mark[];
  segmentCount: number;
}>;

/** One history of one cluster. */
export type Timeline = Readonly<{
  id: string;
  cluster: string;
  /** Ascending, with a gap between any two. */
  ranges: readonly RestoreRange[];
  /** The bases that retention has kept below the floor, ascending. Each is a range of one point. */
  earlierPoints: readonly RestoreRange[];
  /** A summary of its segments, including those that no base leads to. */
  log: LogSummary;
  floor: FloorName | undefined;
  /** Its last point. It lies after the last range while a base is being uploaded, or if an object is lost. */
  end: Mark;
  bytes: number;
}> &
  Lineage;

/** The bases, in ascending order, and the floor of a timeline. They are known without listing its segments. */
export type TimelineOutline = TimelineName & { bases: Listed<BaseName>[]; floor: FloorName | undefined };

/** How often `readCatalog` lists the archive at most, if retention keeps moving a floor meanwhile. */
const listingsMax = 3;

/**
 * Lists an archive, from the names of its objects alone. It keeps one mark for each `stepMs` of history.
 * @returns the timelines, the most recently written last.
 * @throws ArchiveError "archive/newer-format"; the store's error.
 */
export async function readCatalog(archive: Omit<Archive, "key">, stepMs = 60_000): Promise<Timeline[]> {
  const floorsOf = (all: TimelineOutline[]): string => all.flatMap(({ floor }) => floor?.name ?? []).join();
  let outlines = await readOutlines(archive);
  for (let listings = 1; ; listings++) {
    const catalog = await listTimelines(archive, outlines, stepMs);
    const before = floorsOf(outlines);
    outlines = await readOutlines(archive);
    // Segments that retention has deleted during the listing would look like a gap.
    if (floorsOf(outlines) === before || listings === listingsMax) return catalog;
  }
}

/** Lists bases and floors. */
export async function readOutlines(archive: Omit<Archive, "key">): Promise<TimelineOutline[]> {
  const outlines = new Map<string, TimelineOutline>();
  // A floor is written after its base, so the bases are listed second.
  for (const prefix of ["v1/floor/", "v1/base/"]) {
    for await (const object of listObjects(archive, prefix)) {
      const { cluster, timeline } = object;
      const outline = outlines.get(timeline) ?? { cluster, timeline, bases: [], floor: undefined };
      outlines.set(timeline, outline);
      if (object.kind === "base") outline.bases.push(object);
      if (object.kind === "floor") outline.floor = object;
    }
  }
  return [...outlines.values()];
}

/** Whether retention has given up an object. The base at the floor stays, the entries up to it go. */
export const isBelowFloor = ({ kind, at }: BaseName | SegmentName, floor: number): boolean =>
  kind === "base" ? at.index < floor : at.index <= floor;

/** Every range that can be restored, ascending. */
export const allRanges = ({ earlierPoints, ranges }: Timeline): RestoreRange[] => [...earlierPoints, ...ranges];

async function listTimelines(
  archive: Omit<Archive, "key">,
  outlines: TimelineOutline[],
  stepMs: number,
): Promise<Timeline[]> {
  const newListing = (outline: TimelineOutline) => {
    const baseIndexes = outline.bases.map(({ at }) => at.index);
    const bytes = outline.bases.reduce((sum, base) => sum + base.bytes, 0);
    return { outline, bytes, log: new LogSummarizer(baseIndexes, stepMs) };
  };
  const listed = new Map(outlines.map((outline) => [outline.timeline, newListing(outline)]));
  const markers: RelationMarkerName[] = [];
  for await (const { name, bytes } of listNames(archive, "")) {
    const object = parseName(name);
    const marker = object === undefined ? parseRelationMarker(name) : undefined;
    if (marker !== undefined) markers.push(marker);
    if (object?.kind !== "log") continue;
    const { cluster, timeline } = object;
    const entry = listed.get(timeline) ?? newListing({ cluster, timeline, bases: [], floor: undefined });
    listed.set(timeline, entry);
    entry.bytes += bytes;
    // The last segment identifies the timeline, also if it ends at the floor.
    if (object.at.index >= (entry.outline.floor?.index ?? 0)) entry.log.add(object);
  }
  const timelines = [...listed.values()].flatMap(({ outline, log, bytes }) => timelineOf(outline, log.summary, bytes));
  const extents = timelines.map(extentOf);
  return timelines
    .map((timeline) => ({ ...timeline, ...lineageOf(timeline.id, extents, markers) }))
    .sort((a, b) => a.end.timeMs - b.end.timeMs || a.id.localeCompare(b.id));
}

/** The first restorable point and the last point of a timeline. */
export const extentOf = ({ id, ranges, end }: Omit<Timeline, keyof Lineage>) => ({ id, from: ranges[0]?.from, end });

/** @returns nothing for a timeline that is being deleted. */
function timelineOf({ timeline: id, cluster, bases, floor }: TimelineOutline, log: LogSummary, bytes: number) {
  const isEarlier = (base: BaseName): boolean => isBelowFloor(base, floor?.index ?? 0);
  const ranges = rangesOf(
    bases.filter((base) => !isEarlier(base)),
    log,
  );
  const earlierPoints = bases
    .filter(isEarlier)
    .map((base) => ({ from: base.at, to: base.at, bases: [base], marks: [], segmentCount: 0 }));
  const [restorable, logged] = [ranges.at(-1)?.to, log.runs.at(-1)?.last.at];
  const end = (logged?.index ?? -1) > (restorable?.index ?? -1) ? logged : (restorable ?? bases.at(-1)?.at);
  if (end === undefined || floor?.index === deletedTimelineFloor) return [];
  return [{ id, cluster, ranges, earlierPoints, log, floor, end, bytes }];
}

function rangesOf(bases: readonly Listed<BaseName>[], { runs, marks }: LogSummary): RestoreRange[] {
  const endAfter = ({ at }: BaseName): Mark =>
    runs.find(({ first, last }) => first.firstIndex <= at.index + 1 && at.index < last.at.index)?.last.at ?? at;
  return [...Map.groupBy(bases, (base) => endAfter(base).index).values()].map((rangeBases) => {
    const first = rangeBases[0] as BaseName;
    const [from, end] = [first.at, endAfter(first)];
    const inside = marks.filter(({ index }) => from.index < index && index <= end.index);
    // A base is timed when its copy is complete, which may be after the last entry.
    const to = { ...end, timeMs: Math.max(end.timeMs, rangeBases.at(-1)?.at.timeMs ?? 0) };
    const segmentCount = (inside.at(-1)?.ordinal ?? -1) - (inside[0]?.ordinal ?? 0) + 1;
    return { from, to, bases: rangeBases, marks: inside, segmentCount };
  });
}
