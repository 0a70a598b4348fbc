import { encodeMetadata } from "../format/content.js";
import { seal } from "../format/envelope.js";
import { type BaseName, floorName, folderOf, type TimelineName, wholeTimeline } from "../format/names.js";
import { isBelowFloor } from "./catalog.js";
import { type Archive, listObjects } from "./objects.js";

/** Two limits, of which the stricter applies. Undefined or 0 switches one off. */
export type Retention = Readonly<{
  /** Points older than this are given up. */
  ageMs?: number | undefined;
  /** The most bases that a timeline keeps. */
  count?: number | undefined;
}>;

/** What is known of a timeline without listing its segments. */
export type Outline = TimelineName & { bases: (BaseName & { bytes: number })[]; floor: number };

/** Lists bases and floors. The bases are ascending, and those below the floor are left out. */
export async function readOutlines(archive: Archive): Promise<Outline[]> {
  const outlines = new Map<string, Outline>();
  for (const prefix of ["v1/base/", "v1/floor/"]) {
    for await (const object of listObjects(archive, prefix)) {
      const { cluster, timeline } = object;
      const outline = outlines.get(timeline) ?? { cluster, timeline, bases: [], floor: -1 };
      outlines.set(timeline, outline);
      if (object.kind === "base") outline.bases.push(object);
      if (object.kind === "floor") outline.floor = Math.max(outline.floor, object.index);
    }
  }
  for (const outline of outlines.values()) {
    outline.bases = outline.bases
      .filter((base) => !isBelowFloor(base, outline.floor))
      .sort((a, b) => a.at.index - b.at.index);
  }
  return [...outlines.values()];
}

/**
 * Deletes what no retained point needs. A floor is recorded before anything below it is deleted, so
 * an interrupted run leaves a valid archive, and the next run completes it.
 * @param own the uploader's timeline, which always keeps its newest base.
 * @returns the number of objects removed, and whether `own` has a base.
 */
export async function prune(
  archive: Archive,
  own: TimelineName,
  { ageMs = 0, count = 0, nowMs }: Retention & { nowMs: number },
): Promise<{ removed: number; hasBase: boolean }> {
  const outlines = await readOutlines(archive);
  const ownBases = outlines.find(({ timeline }) => timeline === own.timeline)?.bases ?? [];
  // Nothing is given up until something newer can be restored.
  if (ownBases.length === 0) return { removed: 0, hasBase: false };
  const cutoffMs = ageMs > 0 ? nowMs - ageMs : Number.NEGATIVE_INFINITY;
  const ends = new Map<string, TimelineName & { endMs: number }>();
  for (const prefix of ["v1/base/", "v1/log/"]) {
    for await (const object of listObjects(archive, prefix)) {
      const endMs = Math.max(ends.get(object.timeline)?.endMs ?? 0, object.kind === "floor" ? 0 : object.at.timeMs);
      ends.set(object.timeline, { cluster: object.cluster, timeline: object.timeline, endMs });
    }
  }
  // An earlier timeline may be the only copy of a lost cluster, so the count ends it only where
  // there is no age limit.
  const expiredBeforeMs = ageMs > 0 || count === 0 ? cutoffMs : (ownBases.at(-count)?.at.timeMs ?? cutoffMs);
  for (const end of ends.values()) {
    if (!outlines.some(({ timeline }) => timeline === end.timeline)) outlines.push({ ...end, bases: [], floor: -1 });
  }
  let removed = 0;
  for (const outline of outlines) {
    const { bases, timeline } = outline;
    const isExpired = timeline !== own.timeline && (ends.get(timeline)?.endMs ?? 0) < expiredBeforeMs;
    const oldest = Math.max(
      bases.findLastIndex(({ at }) => at.timeMs <= cutoffMs),
      count > 0 ? bases.length - count : 0,
    );
    const wanted = isExpired ? wholeTimeline : oldest > 0 ? (bases[oldest] as BaseName).at.index : -1;
    if (wanted > outline.floor) await writeFloor(archive, outline, wanted);
    const floor = Math.max(wanted, outline.floor);
    if (floor >= 0) removed += await deleteBelow(archive, outline, floor);
  }
  return { removed, hasBase: true };
}

function writeFloor({ store, key, signal }: Archive, timeline: TimelineName, index: number): Promise<unknown> {
  const name = floorName(timeline, index);
  return store.put(name, seal(name, [encodeMetadata({ minLeaseTtlSeconds: 0, hashes: [] })], key), signal);
}

async function deleteBelow(archive: Archive, timeline: TimelineName, floor: number): Promise<number> {
  let removed = 0;
  for (const kind of ["base", "log", "floor"] as const) {
    for await (const object of listObjects(archive, folderOf(timeline, kind))) {
      if (object.kind === "floor" ? object.index >= floor : !isBelowFloor(object, floor)) continue;
      // The next uploader recognizes the timeline by its last segment, so one that ends at the floor stays.
      if (object.kind === "log" && object.at.index === floor) continue;
      await archive.store.delete(object.name, archive.signal);
      removed++;
    }
  }
  if (floor === wholeTimeline) await archive.store.delete(floorName(timeline, floor), archive.signal);
  return removed;
}
