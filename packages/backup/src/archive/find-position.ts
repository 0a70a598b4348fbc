// Decides whether an uploader continues a timeline of the archive or begins a new one. IDs and log indexes cannot
// decide that, because a cloned or re-created cluster has the same ones. A timeline is continued if its last request is
// also in the member's log or, where the log cannot tell, if the member is known to have written it.
import type { Entry } from "@quorate/raft";
import { ArchiveError } from "../archive-error.js";
import { type Link, linkAfter, linkOf, type Segment } from "../format/content.js";
import type { Mark, SegmentName, TimelineName } from "../format/names.js";
import { readCatalog, type Timeline } from "./catalog.js";
import { findFork } from "./forks.js";
import { isCandidate, type Note, nameOf, rivalryNotes } from "./lineage.js";
import { checkKey } from "./manage-timelines.js";
import { type Archive, readHead, readSegment, unlessCorrupt } from "./objects.js";

export type Written = Readonly<{ name: string; bytes: number }>;
/** The last segment of a timeline, and the last request up to its end. */
export type Tail = Readonly<{ name: string; at: Mark; link: Link | undefined }>;
/** `isUnread`: the base is known only from a listing, so it may be truncated until it has been read completely. */
export type Base = Mark & Written & Readonly<{ isUnread?: boolean | undefined }>;
export type Position = TimelineName & Readonly<{ tail?: Tail; base?: Base | undefined; logStart?: number }>;

/** What identifies the history of a member. */
export type OwnHistory = Readonly<{
  cluster: bigint;
  /** The value under `restoredFromKey`. It admits a restored cluster that has a new ID. */
  restoredFrom?: Uint8Array | undefined;
  /** The value under `restoredRevisionKey`, which a restore by release 0.6.0 or earlier does not write. */
  restoredRevision?: Uint8Array | undefined;
  /** An applied entry, or undefined if the log does not have it. */
  entryAt(index: number): Promise<Entry | undefined> | Entry | undefined;
  /** The last applied entry. Without it, the history counts as being past the end of every timeline. */
  applied?(): Pick<Mark, "index" | "revision">;
  /** How the caller changes an entry before it appends it. An archive that has the unchanged entry is continued too. */
  archivedForm?(entry: Entry): Entry;
  /** A timeline that this member's data has been written to. It is continued even if the log has lost its end. */
  knownTimeline?: string | undefined;
  /** A segment whose entries this member has applied. A timeline that ends with it counts as known too. */
  knownEnd?: string | undefined;
  /** Begins a timeline even if one could be continued. */
  startsTimeline?: boolean | undefined;
  /** This data has been backed up before. If it cannot continue a timeline, it may still be the original. */
  isEstablished?: boolean | undefined;
}>;

export type Found = Readonly<{
  position: Position;
  /** The relation markers to write before the next segment. */
  notes: Note[];
  catalog: readonly Timeline[];
  /** A timeline that keeps this one from being restored by default, once the markers are written. */
  competitor: string | undefined;
}>;

/**
 * Lists the archive to find the end of the timeline that a history continues.
 * @param fresh the name of the new timeline, if there is none.
 * @throws ArchiveError for an archive of another cluster, key or format; the store's error.
 */
export async function findPosition(archive: Archive, own: OwnHistory, fresh: TimelineName): Promise<Found> {
  const catalog = await readCatalog(archive);
  const clusters = new Set(catalog.map(({ cluster }) => cluster));
  const restoredFrom = Buffer.from(own.restoredFrom ?? []).toString();
  if (clusters.size > 0 && !clusters.has(fresh.cluster) && !clusters.has(restoredFrom)) {
    throw new ArchiveError({ code: "archive/other-cluster", cluster: fresh.cluster, found: [...clusters].join(", ") });
  }
  await checkKey(archive, catalog.at(-1));
  // Of two timelines of one history, the longer is the later one, whatever the clocks were.
  const longestFirst = catalog.toReversed().sort((a, b) => b.end.index - a.end.index);
  for (const timeline of own.startsTimeline === true ? [] : longestFirst) {
    const position = timeline.cluster === fresh.cluster ? await continuation(archive, own, timeline) : undefined;
    if (position === undefined) continue;
    // A cluster that returns after it has been replaced must not turn its successor into a copy.
    const successors =
      timeline.copyOf === undefined && timeline.replacedBy !== undefined ? catalog.filter(isCandidate) : [];
    const notes = successors.flatMap((successor) => rivalryNotes(nameOf(successor), position));
    return { position, notes, catalog, competitor: timeline.copyOf ?? successors[0]?.id };
  }
  const notes: Note[] = [];
  let competitor: string | undefined;
  for (const timeline of catalog) {
    if (isCandidate(timeline) && !(await descendsFrom(archive, own, timeline))) {
      competitor = timeline.id;
      const mayBeOriginal = own.isEstablished === true && own.startsTimeline !== true;
      notes.push(...(mayBeOriginal ? rivalryNotes(fresh, nameOf(timeline)) : [[fresh, "apart", timeline.id] as const]));
    }
    notes.push([fresh, "after", timeline.id]);
  }
  return { position: fresh, notes, catalog, competitor };
}

async function continuation(archive: Archive, own: OwnHistory, timeline: Timeline): Promise<Position | undefined> {
  const run = timeline.log.runs.at(-1);
  // A corrupt object must not stop all further backups, so its timeline is abandoned and a new one begins.
  const segment = run && (await unlessCorrupt(readSegment(archive, run.last)));
  if (run === undefined || segment === undefined) return undefined;
  if (!((await endsInLog(segment, own)) ?? isKnown(own, timeline))) return undefined;
  if ((await findFork(archive, timeline.log.overlaps)) !== undefined) return undefined;
  const newest = timeline.ranges.at(-1)?.bases.at(-1);
  const base = newest && (await unlessCorrupt(readHead(archive, newest.name))) && newest;
  return {
    ...nameOf(timeline),
    tail: { name: run.last.name, at: run.last.at, link: linkAfter(segment.metadata.link, segment.entries) },
    base: base && { ...base.at, name: base.name, bytes: base.bytes, isUnread: true },
    logStart: run.first.firstIndex,
  };
}

/** Whether the member has all the writes of a timeline, or an operator has restored it to a point above them. */
async function descendsFrom(archive: Archive, own: OwnHistory, timeline: Timeline): Promise<boolean> {
  const { log, end } = timeline;
  if (end.revision > (own.applied?.().revision ?? end.revision)) return false;
  // A restored cluster has a new log, which cannot show where its data came from. Its own writes may have passed the end.
  const startsAbove = own.restoredRevision === undefined || Number(Buffer.from(own.restoredRevision)) >= end.revision;
  if (own.restoredFrom !== undefined && own.isEstablished !== true && startsAbove) return true;
  if ((await findFork(archive, log.overlaps)) !== undefined) return false;
  const read = (name: SegmentName | undefined) => name && unlessCorrupt(readSegment(archive, name));
  const segment = (await read(log.runs.at(-1)?.last)) ?? (await read(log.penultimate));
  const hasRequest = segment && (await hasLatestRequest(segment, own));
  return hasRequest ?? isKnown(own, timeline);
}

/** Entries beyond the member's own log were written by another cluster. */
const isKnown = (own: OwnHistory, { id, end, log }: Timeline): boolean =>
  (id === own.knownTimeline || log.runs.slice(-1).some(({ last }) => last.name === own.knownEnd)) &&
  end.index <= (own.applied?.().index ?? end.index);

/** @returns undefined if the log cannot tell. */
async function hasLatestRequest({ metadata, entries }: Segment, own: OwnHistory): Promise<boolean | undefined> {
  const link = linkAfter(metadata.link, entries);
  const request = link && (await own.entryAt(link.index));
  return (
    request && [request, own.archivedForm?.(request) ?? request].some((form) => linkOf(form).digest === link.digest)
  );
}

/** @returns undefined if the log cannot tell. */
async function endsInLog(segment: Segment, own: OwnHistory): Promise<boolean | undefined> {
  const hasRequest = await hasLatestRequest(segment, own);
  const last = segment.entries.at(-1) as Entry;
  if (hasRequest !== true || linkAfter(undefined, [last]) !== undefined) return hasRequest;
  // A copy that was started with --force-new-cluster has the same latest request, but other entries after it.
  const mine = await own.entryAt(last.index);
  return mine !== undefined && linkOf(mine).digest === linkOf(last).digest;
}
