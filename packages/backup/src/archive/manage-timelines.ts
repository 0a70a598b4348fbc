// The operator's commands for whole timelines: choosing the default, and deleting. A timeline is the history of one
// cluster in a backup archive.
import { ArchiveError } from "../archive-error.js";
import { acceptancesFolder, floorName, folderOf, deletedTimelineFloor } from "../format/names.js";
import { allRanges, readCatalog, readOutlines, type Timeline } from "./catalog.js";
import { nameOf, readRelationMarkers, markAsCopy } from "./lineage.js";
import {
  type Archive,
  deleteObjects,
  isKeyError,
  isWithheld,
  listNames,
  listObjects,
  readObjectMetadata,
  writeEmpty,
} from "./objects.js";
import { readRetentionMarkers } from "./remembered-retention.js";

/**
 * Makes a timeline of the catalog the one that is restored by default. The others stay, and can be restored by name.
 * @throws ArchiveError for a wrong key; the store's error.
 */
export async function setDefaultTimeline(archive: Archive, catalog: readonly Timeline[], id: string): Promise<void> {
  const chosen = catalog.find((timeline) => timeline.id === id) as Timeline;
  await checkKey(archive, [chosen]);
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
  await checkKey(archive, [...catalog, ...(deleted ? [deleted] : [])]);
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
  await deleteObjects(archive, await readRetentionMarkers(archive), ({ timeline }) => timeline === id);
  await deleteObjects(archive, listNames(archive, acceptancesFolder), (marker) => marker.name.includes(`-${id}-`));
  // The floor hides what is half deleted, so it goes last.
  await archive.store.delete(floor, archive.signal);
  return true;
}

/**
 * Reads the start of the last objects of each timeline, from the last timeline on, until the key opens one. Damaged
 * objects say nothing about the key.
 * @throws ArchiveError if the archive has another key; the store's error.
 */
export async function checkKey(archive: Archive, timelines: readonly Timeline[]): Promise<void> {
  const samples = timelines.flatMap((one) => [allRanges(one).at(-1)?.bases.at(-1), one.log.runs.at(-1)?.last]);
  let failure: unknown;
  for (const sample of samples.filter((one) => one !== undefined).reverse()) {
    try {
      return void (await readObjectMetadata(archive, sample.name));
    } catch (error) {
      archive.signal?.throwIfAborted();
      archive.onProgress?.();
      if (isKeyError(error) || !(error instanceof ArchiveError || isWithheld(error))) failure ??= error;
    }
  }
  if (failure !== undefined) throw failure;
}
