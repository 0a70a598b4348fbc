import { type BaseName, floorName, folderOf, type Mark, type TimelineName, wholeTimeline } from "../format/names.js";
import { isBelowFloor, type RestoreRange, rangesOf, readCatalog } from "./catalog.js";
import { passOnCopies, readNotes, writeEmpty } from "./lineage.js";
import { type Archive, type Listed, listObjects, readHead, unlessCorrupt } from "./objects.js";

/** Two limits, of which the stricter applies. Undefined or 0 switches one off. */
export type Retention = Readonly<{
  /** Points older than this are given up. */
  ageMs?: number | undefined;
  /** The most bases that a timeline keeps. */
  count?: number | undefined;
}>;

/** What is known of a timeline without listing its segments. */
export type Outline = TimelineName & { bases: (BaseName & { bytes: number })[]; floor: number };

type Ages = Readonly<{
  nowMs: number;
  /** For how long the caller has known of a base, by a clock that cannot jump. */
  knownForMs(base: BaseName): number;
}>;

/** A pause between two objects may be a jump of the clock, so it counts as at most this share of the age limit. */
const pauseShareMax = 1 / 12;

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
 * Deletes what no retained point of the uploader's own timeline needs; its newest base always stays.
 * Other timelines are left alone: each may be in use, or the last copy of a lost cluster.
 * A floor is recorded before anything below it is deleted, so an interrupted run leaves a valid
 * archive, and the next run completes it.
 * @returns the numbers of objects listed and removed, and what can be restored afterwards.
 */
export async function prune(
  archive: Archive,
  own: TimelineName,
  { ageMs = 0, count = 0, ...ages }: Retention & Ages,
): Promise<{ listed: number; removed: number; ranges: readonly RestoreRange[] }> {
  const objects = await listTimeline(archive, own);
  const { ranges, floor: recorded } = rangesOf(objects);
  const bases = ranges.flatMap((range) => range.bases);
  const oldest = Math.max(ageMs > 0 ? lastExpired(ranges, ageMs, ages) : 0, count > 0 ? bases.length - count : 0);
  const before = recorded?.index ?? -1;
  const floor = oldest > 0 ? (bases[oldest] as BaseName).at.index : before;
  if (floor > before) await writeEmpty(archive, floorName(own, floor));
  const removed = await deleteBelow(archive, objects, floor);
  return {
    listed: objects.length,
    removed,
    ranges: rangesOf(objects.filter((one) => one.kind === "floor" || !isBelowFloor(one, floor))).ranges,
  };
}

/**
 * Deletes a whole timeline, or what an interrupted deletion has left of it.
 * @returns false if the archive has nothing of it.
 * @throws ArchiveError for a wrong key; the store's error.
 */
export async function deleteTimeline(archive: Archive, id: string): Promise<boolean> {
  const objects: Listed[] = [];
  for await (const object of listObjects(archive, "")) if (object.timeline === id) objects.push(object);
  const [sample] = objects;
  if (sample === undefined) return false;
  await unlessCorrupt(readHead(archive, sample.name));
  await passOnCopies(archive, await readCatalog(archive), id);
  const floor = floorName(sample, wholeTimeline);
  await writeEmpty(archive, floor);
  await deleteBelow(archive, objects, wholeTimeline);
  for (const { name, timeline, other } of await readNotes(archive)) {
    if (timeline === id || other === id) await archive.store.delete(name, archive.signal);
  }
  await archive.store.delete(floor, archive.signal);
  return true;
}

async function listTimeline(archive: Archive, timeline: TimelineName): Promise<Listed[]> {
  const objects: Listed[] = [];
  for (const kind of ["base", "log", "floor"] as const) {
    for await (const object of listObjects(archive, folderOf(timeline, kind))) objects.push(object);
  }
  return objects;
}

/** @returns the position of the newest base that is surely older than `ageMs`, or -1. */
function lastExpired(ranges: readonly RestoreRange[], ageMs: number, { nowMs, knownForMs }: Ages): number {
  const bases = ranges.flatMap((range) => range.bases);
  const marks = [...ranges.flatMap((range) => range.segments), ...bases].map(({ at }) => at);
  const ageOf = new Map<Mark, number>();
  let [laterMs, sumMs, longestMs] = [nowMs, 0, 0];
  for (const mark of marks.sort((a, b) => a.index - b.index).reverse()) {
    const pauseMs = Math.min(Math.max(laterMs - mark.timeMs, 0), ageMs * pauseShareMax);
    sumMs += pauseMs;
    longestMs = Math.max(longestMs, pauseMs);
    laterMs = mark.timeMs;
    ageOf.set(mark, sumMs - longestMs);
  }
  const expired = bases.map((base) => Math.max(knownForMs(base), ageOf.get(base.at) ?? 0) >= ageMs);
  return bases.findLastIndex(({ at }, n) => expired[n] === true && at.timeMs <= nowMs - ageMs);
}

async function deleteBelow(archive: Archive, objects: readonly Listed[], floor: number): Promise<number> {
  let removed = 0;
  // Floors go last: they hide what is half deleted.
  for (const object of objects.toSorted((a, b) => Number(a.kind === "floor") - Number(b.kind === "floor"))) {
    if (object.kind === "floor" ? object.index >= floor : !isBelowFloor(object, floor)) continue;
    // The next uploader recognizes the timeline by its last segment, so one that ends at the floor stays.
    if (object.kind === "log" && object.at.index === floor) continue;
    await archive.store.delete(object.name, archive.signal);
    removed++;
  }
  return removed;
}
