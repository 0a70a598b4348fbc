import {
  type BaseName,
  type FloorName,
  type Mark,
  type NoteName,
  parseName,
  parseNote,
  type SegmentName,
} from "../format/names.js";
import { type Lineage, lineageOf } from "./lineage.js";
import type { Archive, Listed } from "./objects.js";

/** A stretch of history without a gap: every point from `from` to `to` can be restored. */
export type RestoreRange = Readonly<{
  from: Mark;
  to: Mark;
  /** Ascending. There is at least one. */
  bases: readonly Listed<BaseName>[];
  /** Ascending by their first entry. They may overlap. */
  segments: readonly Listed<SegmentName>[];
}>;

/** One history of one cluster. */
export type Timeline = Readonly<{
  id: string;
  cluster: string;
  /** Ascending, with a gap between any two. */
  ranges: readonly RestoreRange[];
  /** Segments that no base leads to, ascending: their base is still being uploaded, or an object is lost. */
  unreachable: readonly Listed<SegmentName>[];
  floor: FloorName | undefined;
  /** The time of its newest object. */
  endMs: number;
  bytes: number;
}> &
  Partial<Lineage>;

/**
 * Lists an archive, from the names of its objects alone.
 * @returns the timelines, the most recently written last.
 * @throws ArchiveError "archive/newer-format"; the store's error.
 */
export async function readCatalog({ store, signal }: Omit<Archive, "key">): Promise<Timeline[]> {
  const objects: Listed[] = [];
  const notes: NoteName[] = [];
  for await (const { name, bytes } of store.list("", signal)) {
    const [object, note] = [parseName(name), parseNote(name)];
    if (object !== undefined) objects.push({ ...object, bytes });
    if (note !== undefined) notes.push(note);
  }
  const timelines = [...Map.groupBy(objects, ({ timeline }) => timeline).values()]
    .map(timelineOf)
    .filter(({ ranges, unreachable }) => ranges.length + unreachable.length > 0);
  const restorable = timelines.filter(({ ranges }) => ranges.length > 0).map(({ id }) => id);
  return timelines
    .map((timeline) => ({ ...timeline, ...lineageOf(timeline.id, restorable, notes) }))
    .sort((a, b) => a.endMs - b.endMs || a.id.localeCompare(b.id));
}

/** Whether retention has given up an object. The base at the floor stays, the entries up to it go. */
export const isBelowFloor = ({ kind, at }: BaseName | SegmentName, floor: number): boolean =>
  kind === "base" ? at.index < floor : at.index <= floor;

function timelineOf(objects: readonly Listed[]): Timeline {
  const { timeline: id, cluster } = objects[0] as Listed;
  const { ranges, unreachable, floor } = rangesOf(objects);
  const end = ranges.at(-1)?.to;
  const last = unreachable.at(-1)?.at;
  const endMs = (last !== undefined && last.index > (end?.index ?? -1) ? last : end)?.timeMs ?? 0;
  return { id, cluster, ranges, unreachable, floor, endMs, bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0) };
}

/** What the objects of one timeline can restore. */
export function rangesOf(objects: readonly Listed[]): Pick<Timeline, "ranges" | "unreachable" | "floor"> {
  const floor = objects
    .filter((one) => one.kind === "floor")
    .sort((a, b) => a.index - b.index)
    .at(-1);
  const kept = objects.filter((one) => one.kind !== "floor").filter((one) => !isBelowFloor(one, floor?.index ?? -1));
  const bases = kept
    .filter((one) => one.kind === "base")
    .sort((a, b) => a.at.index - b.at.index || a.at.timeMs - b.at.timeMs);
  const segments = kept
    .filter((one) => one.kind === "log")
    .sort((a, b) => a.firstIndex - b.firstIndex || b.at.index - a.at.index);
  const ranges: { from: Mark; to: Mark; bases: Listed<BaseName>[]; segments: Listed<SegmentName>[] }[] = [];
  const unreachable: Listed<SegmentName>[] = [];
  let next = 0;
  for (const base of bases) {
    if (base.at.index > (ranges.at(-1)?.to.index ?? -1))
      ranges.push({ from: base.at, to: base.at, bases: [], segments: [] });
    const range = ranges.at(-1) as (typeof ranges)[number];
    range.bases.push(base);
    for (
      let segment = segments[next];
      segment !== undefined && segment.firstIndex <= range.to.index + 1;
      segment = segments[++next]
    ) {
      (segment.at.index > range.from.index ? range.segments : unreachable).push(segment);
      if (segment.at.index > range.to.index) range.to = segment.at;
    }
  }
  for (const range of ranges) {
    // A base is timed when its copy is complete, which may be after the last entry.
    range.to = { ...range.to, timeMs: Math.max(range.to.timeMs, range.bases.at(-1)?.at.timeMs ?? 0) };
  }
  return { ranges, unreachable: unreachable.concat(segments.slice(next)), floor };
}
