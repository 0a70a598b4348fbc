// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A run is a series of segments without a gap. A range is a span that can be restored: a base
// and the segments that follow it without a gap. `allRanges` adds the single bases that are kept below the floor, which
// is the index below which retention has given up the log.
import { allRanges, isBelowFloor, type Timeline } from "../archive/catalog.js";
import { nameOf } from "../archive/lineage.js";
import { type Archive, listSegments, readObjectMetadata, unlessCorrupt } from "../archive/objects.js";
import { ArchiveError } from "../archive-error.js";
import type { FirstBases, Metadata } from "../format/content.js";
import { type BaseName, parseName, type SegmentName } from "../format/names.js";
import type { Problem } from "./problem.js";

type Links = Pick<Metadata, "previous" | "base"> & FirstBases;

/**
 * Distinguishes lost objects from gaps that were never uploaded. Each object names the segment and the base before it,
 * so it is enough to read the objects that follow an interruption of the timeline.
 * @param after only objects after this entry are read.
 */
export async function findMissingObjects(archive: Archive, timeline: Timeline, after: number): Promise<Problem[]> {
  const { ranges, log, floor } = timeline;
  const bases = allRanges(timeline).flatMap((range) => range.bases);
  const listed = [...bases, ...log.runs.map(({ last }) => last)];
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
    if (isUnused) return (await unlessCorrupt(reading)) ?? {};
    // Another base at the same entry stands in for a corrupt one. A cluster without writes uploads such a base.
    const next = bases[bases.findIndex((base) => base.name === name) + 1];
    const hasTwin = kind === "base" && bases.some((base) => base.name === name) && next?.at.index === at.index;
    return hasTwin ? ((await unlessCorrupt(reading)) ?? readLinks(next)) : reading;
  };
  for (const boundary of [...boundaries].sort((a, b) => a.at.index - b.at.index)) {
    if (boundary.at.index <= after || isBelowFloor(boundary, floor?.index ?? -1)) continue;
    const lastGood = ranges.findLast(({ to }) => to.index < boundary.at.index)?.to;
    try {
      let { previous, base, firstBase, baseBeforeGap } = await readLinks(boundary);
      if (boundary.kind === "base" && (base === undefined || indexOf(base) >= boundary.at.index)) {
        const lost = { after: Math.max(lastGood?.index ?? -1, (floor?.index ?? 0) - 1), before: boundary.at.index };
        base = await findReplacedBase(archive, { timeline, firstBase, baseBeforeGap }, lost);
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
  // Retention leaves a base at the floor, so its loss shows even if no readable object names it.
  const index = floor?.index ?? -1;
  const isNamed = problems.some(({ error: { fault } }) => "object" in fault && indexOf(fault.object) === index);
  if (index > after && ranges[0]?.from.index !== index && !isNamed) {
    const error = new ArchiveError({ code: "archive/missing-base", timeline: timeline.id, index });
    problems.push({ error, timeline: timeline.id, lastGood: undefined });
  }
  return problems;
}

/** The entry at which a base was copied, or -1 for any other name. */
function indexOf(name: string | null | undefined): number {
  const base = parseName(name ?? "");
  return base?.kind === "base" ? base.at.index : -1;
}

/**
 * Finds the name of a lost base that the first base of a range has replaced. Once a writer has noticed the loss, its
 * objects no longer have that name in `base`, but the earlier segments do, and the `FirstBases` stay.
 * @param lost the entries between these two cannot be restored. A base at or after `before` has taken no point with it.
 * @throws ArchiveError for a damaged segment, if nothing else shows whether it has named a base.
 */
async function findReplacedBase(
  archive: Archive,
  { timeline, firstBase, baseBeforeGap }: FirstBases & Readonly<{ timeline: Timeline }>,
  lost: Readonly<{ after: number; before: number }>,
): Promise<string | undefined> {
  const isLost = (name: Links["firstBase"]): name is string =>
    lost.after < indexOf(name) && indexOf(name) < lost.before;
  if (isLost(firstBase)) return firstBase;
  let damage: ArchiveError | undefined;
  for await (const { name } of listSegments(archive, nameOf(timeline), { from: lost.after + 1, to: lost.before })) {
    try {
      const { base } = await readObjectMetadata(archive, name);
      if (isLost(base)) return base;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      damage ??= error;
    }
  }
  if (isLost(baseBeforeGap)) return baseBeforeGap;
  if (damage !== undefined && firstBase === undefined) throw damage;
  return undefined;
}
