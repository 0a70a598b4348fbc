// The archive remembers the retention of each timeline, which is the history of one cluster in it, so that an uploader
// which lacks a setting does not delete what the others keep. A value is the name of an empty object, so no damage to an
// object's content can lose it.
import {
  parseRetentionMarker,
  type RetentionMarkerName,
  retentionFolder,
  retentionMarkerName,
} from "../format/names.js";
import { StoreError } from "../store/store-error.js";
import type { Timeline } from "./catalog.js";
import { nameOf } from "./lineage.js";
import { type Archive, listParsed, writeEmpty } from "./objects.js";
import type { Retention } from "./retention.js";

export const readRetentionMarkers = (archive: Archive): Promise<RetentionMarkerName[]> =>
  listParsed(archive, retentionFolder, parseRetentionMarker);

/**
 * Lengthens the defaulted settings to those that the timeline remembers, or else to those of the latest other one, and
 * remembers the result. `count` needs no memory, because its default is no limit.
 * @returns the limits to apply. Only a setting that is still unknown remains `defaulted`.
 */
export async function settleRetention(
  archive: Archive,
  { timeline, catalog }: Readonly<{ timeline: Timeline; catalog: readonly Timeline[] }>,
  given: Retention,
): Promise<Retention> {
  const markers = (await readRetentionMarkers(archive)).filter((one) => catalog.some(({ id }) => id === one.timeline));
  let settled: Retention = { ...given, defaulted: [] };
  for (const setting of ["ageMs", "days"] as const) {
    const all = markers.filter((marker) => marker.setting === setting);
    const own = all.filter((marker) => marker.timeline === timeline.id);
    const isDefaulted = given.defaulted?.includes(setting) === true;
    if (isDefaulted && setting === "days" && own.length === 0 && timeline.earlierPoints.length > 0) {
      // Release 0.7.0 kept daily bases without recording for how long.
      settled = { ...settled, defaulted: ["days"] };
      continue;
    }
    // The values of still earlier timelines may have been shortened since, and a copy has settings of its own.
    const latest = catalog.findLast(({ id, copyOf }) => copyOf === undefined && all.some((one) => one.timeline === id));
    const inherited = all.filter((marker) => marker.timeline === latest?.id);
    const remembered = isDefaulted ? (own.length > 0 ? own : inherited).map(({ value }) => value) : [];
    const values = [Math.ceil(given[setting] ?? 0), ...remembered];
    const value = setting === "ageMs" && values.includes(0) ? 0 : Math.max(...values);
    const name = retentionMarkerName(nameOf(timeline), setting, value);
    if (!own.some((marker) => marker.name === name)) await writeEmpty(archive, name);
    for (const outdated of own.filter((marker) => marker.name !== name)) {
      // An archive without limits needs no permission to delete. Of several values, the longest counts.
      await archive.store.delete(outdated.name, archive.signal).catch((error: unknown) => {
        if (!(error instanceof StoreError)) throw error;
      });
    }
    settled = { ...settled, [setting]: value };
  }
  return settled;
}
