// The operator's commands for whole timelines: choosing the default, and deleting. A timeline is the history of one
// cluster in a backup archive.
import { floorName, folderOf, deletedTimelineFloor } from "../format/names.js";
import { allRanges, readCatalog, readOutlines, type Timeline } from "./catalog.js";
import { nameOf, readRelationMarkers, markAsCopy } from "./lineage.js";
import { type Archive, deleteObjects, listObjects, readObjectMetadata, unlessCorrupt, writeEmpty } from "./objects.js";

/**
 * Makes a timeline of the catalog the one that is restored by default. The others stay, and can be restored by name.
 * @throws ArchiveError for a wrong key; the store's error.
 */
export async function setDefaultTimeline(archive: Archive, catalog: readonly Timeline[], id: string): Promise<void> {
  const chosen = catalog.find((timeline) => timeline.id === id) as Timeline;
  await checkKey(archive, chosen);
  for (const other of catalog) {
    if (other !== chosen && other.replacedBy !== id) await markAsCopy(archive, other, chosen);
  }
}

/**
 * Deletes a whole timeline, or what an interrupted deletion has left of it.
 * @returns false if the archive has nothing of it.
 * @throws ArchiveError for a wrong key; the store's error.
 */
export async function deleteTimeline(archive: Archive, id: string): Promise<boolean> {
  const catalog = await readCatalog(archive);
  const deleted = catalog.find((timeline) => timeline.id === id);
  const name = deleted ? nameOf(deleted) : (await readOutlines(archive)).find(({ timeline }) => timeline === id);
  if (name === undefined) return false;
  // A floor object gives up the history below its index. This one gives up all of it.
  const floor = floorName(name, deletedTimelineFloor);
  await checkKey(archive, deleted ?? catalog[0]);
  // A copy is a timeline over which another takes precedence. Those of a replaced timeline become copies of its
  // successor.
  const successor = catalog.find((timeline) => timeline.id === deleted?.replacedBy);
  for (const copy of catalog) if (successor && copy.copyOf === id) await markAsCopy(archive, copy, successor);
  await writeEmpty(archive, floor);
  for (const kind of ["base", "log", "floor"] as const) {
    await deleteObjects(archive, listObjects(archive, folderOf(name, kind)), (object) => object.name !== floor);
  }
  await deleteObjects(
    archive,
    await readRelationMarkers(archive),
    ({ timeline, other }) => timeline === id || other === id,
  );
  // The floor hides what is half deleted, so it goes last.
  await archive.store.delete(floor, archive.signal);
  return true;
}

/** Reads the start of one object. @throws ArchiveError if the archive has another key. */
export async function checkKey(archive: Archive, timeline: Timeline | undefined): Promise<void> {
  const sample = timeline && (timeline.log.runs.at(-1)?.last ?? allRanges(timeline).at(-1)?.bases.at(-1));
  if (sample !== undefined) await unlessCorrupt(readObjectMetadata(archive, sample.name));
}
