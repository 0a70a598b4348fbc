// Decides which timeline a restore takes by default. Uploaders record how their timelines relate in *relation markers*,
// which are empty objects whose names state the relation. A timeline is a candidate unless it is a copy or has been
// replaced. With several candidates there is no default, because only the operator knows which cluster is the intended
// one.
//
// A timeline is the history of one cluster in a backup archive. A marker has one of three relations. "after": the other
// timeline existed when this one began. "apart": this one began without all the writes of the other. "beside": this one
// was in use while the other existed.
import {
  type Mark,
  type RelationMarkerName,
  relationMarkerName,
  relationMarkersFolder,
  parseRelationMarker,
  type TimelineName,
} from "../format/names.js";
import { clockSkewMsMax } from "./mark-times.js";
import { type Archive, listParsed, writeEmpty } from "./objects.js";

export type Lineage = Readonly<{
  /** A timeline that takes precedence: it stayed in use after this one began, or the operator has chosen it. */
  copyOf: string | undefined;
  /** A later timeline that carries on where this one has ended. */
  replacedBy: string | undefined;
  /**
   * A conflicting timeline: this one has seen it and does not continue it, and it is not a copy. Either may be the
   * intended one.
   */
  rivalOf: string | undefined;
}>;

/**
 * The first and last point of a timeline. `from` is undefined if it has no copy of the database, and `end` if its log
 * was not listed.
 */
export type TimelineExtent = Readonly<{ id: string; from: Mark | undefined; end: Mark | undefined }>;

/** A relation marker that is still to be written. */
export type RelationMarker = readonly [owner: TimelineName, relation: RelationMarkerName["relation"], other: string];

/** The IDs that identify a timeline. */
type Named = Readonly<{ id: string; cluster: string }>;
export const nameOf = ({ id, cluster }: Named): TimelineName => ({ cluster, timeline: id });

/** Markers that refer to a timeline outside `timelines` are ignored. */
export function lineageOf(
  id: string,
  timelines: readonly TimelineExtent[],
  markers: readonly RelationMarkerName[],
): Lineage {
  const written = new Set(markers.map(({ timeline, relation, other }) => `${timeline} ${relation} ${other}`));
  const has = (one: string, relation: RelationMarkerName["relation"], other: string) =>
    written.has(`${one} ${relation} ${other}`);
  const originalOf = (one: string, others: readonly TimelineExtent[]): string | undefined => {
    const rest = others.filter((other) => other.id !== one);
    const isCopyOf = (other: string) =>
      has(one, "after", other) && has(other, "beside", one) && !has(one, "beside", other);
    return rest.find((other) => isCopyOf(other.id) && originalOf(other.id, rest) === undefined)?.id;
  };
  const hasSeen = (one: string, other: string) => has(one, "after", other) || has(one, "beside", other);
  const extent = timelines.find((one) => one.id === id) ?? { id, from: undefined, end: undefined };
  const replaces = ({ id: later, from }: TimelineExtent, { id: earlier, end }: TimelineExtent): boolean =>
    hasSeen(later, earlier) &&
    !hasSeen(earlier, later) &&
    !has(later, "apart", earlier) &&
    from !== undefined &&
    (end === undefined || (end.revision <= from.revision && end.timeMs <= from.timeMs + clockSkewMsMax)) &&
    originalOf(later, timelines) === undefined;
  const conflictsWith = (other: TimelineExtent): boolean =>
    hasSeen(id, other.id) && !replaces(extent, other) && originalOf(other.id, timelines) === undefined;
  return {
    copyOf: originalOf(id, timelines),
    replacedBy: timelines.find((later) => replaces(later, extent))?.id,
    rivalOf: timelines.find(conflictsWith)?.id,
  };
}

export const isCandidate = ({ copyOf, replacedBy }: Lineage): boolean =>
  copyOf === undefined && replacedBy === undefined;

/** The timeline that a restore takes if none is named. Undefined if the archive leaves a doubt. */
export function defaultTimeline<T extends Lineage>(catalog: readonly T[]): T | undefined {
  const candidates = catalog.filter(isCandidate);
  return candidates.length === 1 ? candidates[0] : undefined;
}

/** The timeline that keeps `id` from being the default. */
export function competitorOf(
  id: string,
  timelines: readonly TimelineExtent[],
  markers: readonly RelationMarkerName[],
): string | undefined {
  const { copyOf, replacedBy } = lineageOf(id, timelines, markers);
  const conflictsWith = (other: TimelineExtent): boolean =>
    other.id !== id && isCandidate(lineageOf(other.id, timelines, markers));
  return copyOf ?? replacedBy ?? timelines.find(conflictsWith)?.id;
}

/** The markers that leave neither of two timelines the default. In this order, neither is a copy meanwhile. */
export const conflictMarkers = (later: TimelineName, earlier: TimelineName): RelationMarker[] => [
  [later, "beside", earlier.timeline],
  [earlier, "beside", later.timeline],
];

/** Makes `copy` a copy of `original`, whatever their markers said before. It can be repeated after an interruption. */
export async function markAsCopy(archive: Archive, copy: Named, original: Named): Promise<void> {
  await writeRelationMarker(archive, [nameOf(copy), "after", original.id]);
  await writeRelationMarker(archive, [nameOf(original), "beside", copy.id]);
  await archive.store.delete(relationMarkerName(nameOf(copy), "beside", original.id), archive.signal);
  await archive.store.delete(relationMarkerName(nameOf(original), "after", copy.id), archive.signal);
}

export const readRelationMarkers = (archive: Archive): Promise<RelationMarkerName[]> =>
  listParsed(archive, relationMarkersFolder, parseRelationMarker);

export const writeRelationMarker = (archive: Archive, marker: RelationMarker): Promise<void> =>
  writeEmpty(archive, relationMarkerName(...marker));
