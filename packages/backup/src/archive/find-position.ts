// Decides whether an uploader continues a timeline of the archive or begins a new one. IDs and log indexes cannot
// decide that, because a cloned or re-created cluster has the same ones. A timeline is continued if its last request is
// also in the member's log or, where the log cannot tell, if the member is known to have written it.
//
// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A request link is the index and digest of the latest client request in a log. Request IDs
// are unique, so equal links mean equal histories.
import type { Entry } from "@quorate/raft";
import { ArchiveError } from "../archive-error.js";
import { type FirstBases, type RequestLink, lastRequestLink, requestLinkOf, type Segment } from "../format/content.js";
import { type Mark, parseName, type SegmentName, type TimelineName } from "../format/names.js";
import { readCatalog, type Timeline } from "./catalog.js";
import { findFork } from "./forks.js";
import { isCandidate, type RelationMarker, nameOf, conflictMarkers } from "./lineage.js";
import { checkKey } from "./manage-timelines.js";
import { type Archive, isWithheld, readObjectMetadata, readSegment, unlessCorrupt } from "./objects.js";

/** An object that has been uploaded. */
export type Written = Readonly<{ name: string; bytes: number }>;
/** The last segment of a timeline, and the last request up to its end. */
export type Tail = Readonly<{ name: string; at: Mark; link: RequestLink | undefined }>;
/** `isUnread`: the base is known only from a listing, so it may be truncated until it has been read completely. */
export type Base = Mark & Written & Readonly<{ isUnread?: boolean | undefined }>;
/** Where an uploader continues. `logStart` is the first entry after the latest gap in the archived log. */
export type Position = TimelineName &
  FirstBases &
  Readonly<{ tail?: Tail; base?: Base | undefined; logStart?: number }>;

/** What identifies the history of a member. */
export type LocalHistory = Readonly<{
  cluster: bigint;
  /** In a restored cluster, the ID of the cluster that was backed up. It lets the new ID use that cluster's archive. */
  restoredFrom?: Uint8Array | undefined;
  /** The revision at which a restored cluster started. A restore by release 0.6.0 or earlier does not record it. */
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

export type FoundPosition = Readonly<{
  position: Position;
  /** The markers to write before the next segment. They are empty objects whose names say how two timelines relate. */
  notes: RelationMarker[];
  catalog: readonly Timeline[];
  /** A timeline that keeps this one from being restored by default, once the markers are written. */
  competitor: string | undefined;
}>;

/**
 * Lists the archive to find the end of the timeline that a history continues.
 * @param newTimeline the name of the new timeline, if there is none.
 * @throws ArchiveError for an archive of another cluster, key or format; the store's error.
 */
export async function findPosition(
  archive: Archive,
  history: LocalHistory,
  newTimeline: TimelineName,
): Promise<FoundPosition> {
  const catalog = await readCatalog(archive);
  const clusters = new Set(catalog.map(({ cluster }) => cluster));
  const restoredFrom = Buffer.from(history.restoredFrom ?? []).toString();
  if (clusters.size > 0 && !clusters.has(newTimeline.cluster) && !clusters.has(restoredFrom)) {
    throw new ArchiveError({
      code: "archive/other-cluster",
      cluster: newTimeline.cluster,
      found: [...clusters].join(", "),
    });
  }
  await checkKey(archive, catalog);
  // The timeline to which this member's data was last written, as far as the member knows.
  const ownId = history.knownTimeline ?? parseName(history.knownEnd ?? "")?.timeline;
  const isDamage = (error: unknown): boolean => error instanceof ArchiveError || isWithheld(error);
  // Of two timelines of one history, the longer is the later one, whatever the clocks were.
  const longestFirst = catalog.toReversed().sort((a, b) => b.end.index - a.end.index);
  for (const timeline of history.startsTimeline === true ? [] : longestFirst) {
    if (timeline.cluster !== newTimeline.cluster) continue;
    // Damage to another timeline must not stop the backup. But a timeline that may be this cluster's is not abandoned
    // because of an outage, since a restore would then no longer know which one to take.
    const position = await positionIfContinued(archive, history, timeline).catch((error: unknown) => {
      archive.signal?.throwIfAborted();
      const isSetAside = timeline.replacedBy !== undefined || (ownId !== undefined && timeline.copyOf === ownId);
      if (timeline.id === ownId || !(isSetAside || isDamage(error))) throw error;
    });
    if (position === undefined) continue;
    // A cluster that returns after it has been replaced must not turn its successor into a copy.
    const successors =
      timeline.copyOf === undefined && timeline.replacedBy !== undefined ? catalog.filter(isCandidate) : [];
    const markers = successors.flatMap((successor) => conflictMarkers(nameOf(successor), position));
    return { position, notes: markers, catalog, competitor: timeline.copyOf ?? successors[0]?.id };
  }
  const markers: RelationMarker[] = [];
  let competitor: string | undefined;
  for (const timeline of catalog) {
    const unlessDamaged = (error: unknown) =>
      isDamage(error) ? isKnownTimeline(history, timeline) : Promise.reject(error);
    if (isCandidate(timeline) && !(await descendsFrom(archive, history, timeline).catch(unlessDamaged))) {
      competitor = timeline.id;
      const mayBeOriginal = history.isEstablished === true && history.startsTimeline !== true;
      markers.push(
        ...(mayBeOriginal
          ? conflictMarkers(newTimeline, nameOf(timeline))
          : [[newTimeline, "apart", timeline.id] as const]),
      );
    }
    markers.push([newTimeline, "after", timeline.id]);
  }
  return { position: newTimeline, notes: markers, catalog, competitor };
}

/** A run is a series of segments without a gap. Only the last run can be continued. */
async function positionIfContinued(
  archive: Archive,
  history: LocalHistory,
  timeline: Timeline,
): Promise<Position | undefined> {
  const run = timeline.log.runs.at(-1);
  // A corrupt object must not stop all further backups, so its timeline is abandoned and a new one begins.
  const segment = run && (await unlessCorrupt(readSegment(archive, run.last)));
  if (run === undefined || segment === undefined) return undefined;
  if (!((await endsInLog(segment, history)) ?? isKnownTimeline(history, timeline))) return undefined;
  if ((await findFork(archive, timeline.log.overlaps)) !== undefined) return undefined;
  // The newest base is used only if its metadata can be read.
  const newest = timeline.ranges.at(-1)?.bases.at(-1);
  const base = newest && (await unlessCorrupt(readObjectMetadata(archive, newest.name))) && newest;
  return {
    ...nameOf(timeline),
    tail: { name: run.last.name, at: run.last.at, link: lastRequestLink(segment.metadata.link, segment.entries) },
    base: base && { ...base.at, name: base.name, bytes: base.bytes, isUnread: true },
    logStart: run.first.firstIndex,
    firstBase: segment.metadata.firstBase === undefined ? segment.metadata.base : segment.metadata.firstBase,
    baseBeforeGap: segment.metadata.baseBeforeGap,
  };
}

/** Whether the member has all the writes of a timeline, or an operator has restored it to a point above them. */
async function descendsFrom(archive: Archive, history: LocalHistory, timeline: Timeline): Promise<boolean> {
  const { log, end } = timeline;
  if (end.revision > (history.applied?.().revision ?? end.revision)) return false;
  // A restored cluster has a new log, which cannot show where its data came from. Its own writes may have taken it past
  // the timeline's last revision, so the revision at which it started is compared instead.
  const startsAbove =
    history.restoredRevision === undefined || Number(Buffer.from(history.restoredRevision)) >= end.revision;
  if (history.restoredFrom !== undefined && history.isEstablished !== true && startsAbove) return true;
  if ((await findFork(archive, log.overlaps)) !== undefined) return false;
  const read = (name: SegmentName | undefined) => name && unlessCorrupt(readSegment(archive, name));
  const segment = (await read(log.runs.at(-1)?.last)) ?? (await read(log.penultimate));
  const hasRequest = segment && (await hasLatestRequest(segment, history));
  return hasRequest ?? isKnownTimeline(history, timeline);
}

/** Entries beyond the member's own log were written by another cluster. */
const isKnownTimeline = (history: LocalHistory, { id, end, log }: Timeline): boolean =>
  (id === history.knownTimeline || log.runs.slice(-1).some(({ last }) => last.name === history.knownEnd)) &&
  end.index <= (history.applied?.().index ?? end.index);

/** @returns undefined if the log cannot tell. */
async function hasLatestRequest({ metadata, entries }: Segment, history: LocalHistory): Promise<boolean | undefined> {
  const link = lastRequestLink(metadata.link, entries);
  const request = link && (await history.entryAt(link.index));
  return (
    request &&
    [request, history.archivedForm?.(request) ?? request].some((form) => requestLinkOf(form).digest === link.digest)
  );
}

/** Whether the member's log has the end of the segment. @returns undefined if the log cannot tell. */
async function endsInLog(segment: Segment, history: LocalHistory): Promise<boolean | undefined> {
  const hasRequest = await hasLatestRequest(segment, history);
  const last = segment.entries.at(-1) as Entry;
  if (hasRequest !== true || lastRequestLink(undefined, [last]) !== undefined) return hasRequest;
  // A copy that was started with --force-new-cluster has the same latest request, but other entries after it.
  const localEntry = await history.entryAt(last.index);
  return localEntry !== undefined && requestLinkOf(localEntry).digest === requestLinkOf(last).digest;
}
