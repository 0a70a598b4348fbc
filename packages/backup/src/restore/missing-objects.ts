// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A run is a series of segments without a gap. A range is a span that can be restored: a base
// and the segments that follow it without a gap. `allRanges` adds the single bases that are kept below the floor, which
// is the index below which retention has given up the log.
import { allRanges, isBelowFloor, type Timeline } from "../archive/catalog.js";
import { type Archive, readObjectMetadata, unlessCorrupt, unlessCorruptOrMissing } from "../archive/objects.js";
import { ArchiveError } from "../archive-error.js";
import type { Metadata } from "../format/content.js";
import { type BaseName, parseName, type SegmentName } from "../format/names.js";
import type { Problem } from "./problem.js";

type Links = Pick<Metadata, "previous" | "base">;

/**
 * Distinguishes lost objects from gaps that were never uploaded. Each object names the segment and the base before it,
 * so it is enough to read the objects that follow an interruption of the timeline.
 * @param after only objects after this entry are read.
 */
export async function findMissingObjects(archive: Archive, timeline: Timeline, after: number): Promise<Problem[]> {
  const { ranges, log, floor } = timeline;
  const listed = [...allRanges(timeline).flatMap(({ bases }) => bases), ...log.runs.map(({ last }) => last)];
  const known = new Set(listed.map(({ name }) => name));
  // The last segments of the runs whose end cannot be reached by replaying from any base.
  const unreachable = log.runs
    .map(({ last }) => last)
    .filter(({ at }) => !ranges.some(({ to }) => to.index === at.index));
  const starts = [...log.runs.map(({ first }) => first), ...ranges.flatMap(({ bases }) => bases.slice(0, 1))];
  const boundaries = new Set([...starts, ...unreachable]);
  const problems: Problem[] = [];
  // No restore reads a segment that ends by the first base, so it may be corrupt.
  const readLinks = async ({ kind, name, at }: BaseName | SegmentName): Promise<Links> => {
    const reading = readObjectMetadata(archive, name);
    const isUnused = kind === "log" && at.index <= (ranges[0]?.from.index ?? -1);
    return isUnused ? ((await unlessCorrupt(reading)) ?? {}) : reading;
  };
  for (const boundary of [...boundaries].sort((a, b) => a.at.index - b.at.index)) {
    if (boundary.at.index <= after || isBelowFloor(boundary, floor?.index ?? -1)) continue;
    const lastGood = ranges.findLast(({ to }) => to.index < boundary.at.index)?.to;
    try {
      let { previous, base } = await readLinks(boundary);
      if (boundary.kind === "base") {
        const lost = { after: Math.max(lastGood?.index ?? -1, floor?.index ?? -1), before: boundary.at.index };
        base ??= await findReplacedBase(archive, previous, lost);
      }
      for (const name of [previous, base]) {
        const object = name === undefined || known.has(name) ? undefined : parseName(name);
        if (object === undefined || object.kind === "floor" || isBelowFloor(object, floor?.index ?? -1)) continue;
        known.add(object.name);
        // A listing is no snapshot: the object may have been completed while it ran.
        await readLinks(object);
      }
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      problems.push({ error, timeline: timeline.id, lastGood });
    }
  }
  return problems;
}

/**
 * Once a writer has noticed the loss of its base, its objects name no base until it has uploaded a new one. This follows
 * the segments back from that new base to the last one that still names a base.
 * @param lost the entries between these two cannot be restored. A base at or after `before` has taken no point with it.
 */
async function findReplacedBase(
  archive: Archive,
  previous: string | undefined,
  lost: Readonly<{ after: number; before: number }>,
): Promise<string | undefined> {
  let links: Links | undefined = { previous };
  let lastIndex = Number.POSITIVE_INFINITY;
  while (links?.previous !== undefined && links.base === undefined) {
    const segment = parseName(links.previous);
    if (segment?.kind !== "log" || segment.at.index <= lost.after || segment.at.index >= lastIndex) return undefined;
    lastIndex = segment.at.index;
    links = await unlessCorruptOrMissing(readObjectMetadata(archive, segment.name));
  }
  const base = links?.base === undefined ? undefined : parseName(links.base);
  return base?.kind === "base" && base.at.index < lost.before ? base.name : undefined;
}
