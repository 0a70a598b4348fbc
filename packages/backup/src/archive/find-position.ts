import type { Entry } from "@quorate/raft";
import { ArchiveError } from "../archive-error.js";
import { type Link, linkAfter, linkOf, type Segment } from "../format/content.js";
import { type Mark, type SegmentName, type TimelineName, wholeTimeline } from "../format/names.js";
import { type Archive, listObjects, readHead, readSegment, unlessCorrupt } from "./objects.js";
import { readOutlines } from "./retention.js";

export type Written = Readonly<{ name: string; bytes: number }>;
export type Tail = Readonly<{ name: string; at: Mark; link: Link | undefined }>;
export type Position = TimelineName & Readonly<{ tail?: Tail; base?: (Mark & Written) | undefined; logStart?: number }>;

/** What identifies the history of a member. */
export type OwnHistory = Readonly<{
  cluster: bigint;
  /** The value under `restoredFromKey`. It admits a restored cluster that has a new ID. */
  restoredFrom?: Uint8Array | undefined;
  /** An applied entry, or undefined if the log does not have it. */
  entryAt(index: number): Promise<Entry | undefined> | Entry | undefined;
  /** How the caller changes an entry before it appends it. An archive that has the unchanged entry is continued too. */
  archivedForm?(entry: Entry): Entry;
  /** A timeline that this member's data has been written to. It is continued even if the log has lost its end. */
  knownTimeline?: string | undefined;
  /** Begins a timeline even if one could be continued. */
  startsTimeline?: boolean | undefined;
}>;

/** The end of a timeline's log, and the spans of entries that it has. */
type LogOutline = { last: SegmentName; spans: [first: number, last: number][] };

/**
 * Lists the archive to find the timeline that a history continues.
 * @returns its end, or else the timelines that a new one follows.
 * @throws ArchiveError for an archive of another cluster, key or format; the store's error.
 */
export async function findPosition(archive: Archive, own: OwnHistory): Promise<Position | { earlier: string[] }> {
  const cluster = own.cluster.toString(16);
  const clusters = new Set<string>();
  const logs = new Map<string, LogOutline>();
  for await (const object of listObjects(archive, "")) {
    clusters.add(object.cluster);
    if (object.kind !== "log") continue;
    const log = logs.get(object.timeline) ?? { last: object, spans: [] };
    logs.set(object.timeline, log);
    if (object.at.index > log.last.at.index) log.last = object;
    const span = log.spans.at(-1);
    if (span !== undefined && object.firstIndex >= span[0] && object.firstIndex <= span[1] + 1)
      span[1] = Math.max(span[1], object.at.index);
    else log.spans.push([object.firstIndex, object.at.index]);
  }
  const restoredFrom = Buffer.from(own.restoredFrom ?? []).toString();
  if (clusters.size > 0 && !clusters.has(cluster) && !clusters.has(restoredFrom)) {
    throw new ArchiveError({ code: "archive/other-cluster", cluster, found: [...clusters].join(", ") });
  }
  const outlines = await readOutlines(archive);
  // Of two timelines of one history, the longer is the later one, whatever the clocks were.
  const longestFirst = [...logs.values()].sort(
    ({ last: a }, { last: b }) => b.at.index - a.at.index || b.at.timeMs - a.at.timeMs,
  );
  // Reading any object shows whether the archive has this key.
  const sample = longestFirst[0]?.last ?? outlines.flatMap(({ bases }) => bases).at(-1);
  if (sample !== undefined) await unlessCorrupt(readHead(archive, sample.name));
  const candidates = own.startsTimeline === true ? [] : longestFirst.filter(({ last }) => last.cluster === cluster);
  for (const { last, spans } of candidates) {
    const outline = outlines.find(({ timeline }) => timeline === last.timeline);
    if (outline?.floor === wholeTimeline) continue;
    // A damaged object must not stop all further backups: its timeline is left, and a new one begins.
    const segment = await unlessCorrupt(readSegment(archive, last));
    if (segment === undefined) continue;
    const link = linkAfter(segment.metadata.link, segment.entries);
    if (!((await endsInLog(segment, link, own)) ?? last.timeline === own.knownTimeline)) continue;
    const newest = outline?.bases.at(-1);
    const base = newest && (await unlessCorrupt(readHead(archive, newest.name))) && newest;
    return {
      cluster,
      timeline: last.timeline,
      tail: { name: last.name, at: last.at, link },
      base: base && { ...base.at, name: base.name, bytes: base.bytes },
      logStart: startOfLastRun(spans),
    };
  }
  return { earlier: [...new Set([...logs.keys(), ...outlines.map(({ timeline }) => timeline)])] };
}

/** @returns undefined if the log cannot tell. */
async function endsInLog({ entries }: Segment, link: Link | undefined, own: OwnHistory): Promise<boolean | undefined> {
  const request = link === undefined ? undefined : await own.entryAt(link.index);
  if (link === undefined || request === undefined) return undefined;
  if (![request, own.archivedForm?.(request) ?? request].some((form) => linkOf(form).digest === link.digest))
    return false;
  // A copy that was started with --force-new-cluster has the same latest request, but other entries after it.
  const last = entries.at(-1) as Entry;
  const mine = last.index === link.index ? request : await own.entryAt(last.index);
  return mine !== undefined && (last.index === link.index || linkOf(mine).digest === linkOf(last).digest);
}

function startOfLastRun(spans: LogOutline["spans"]): number {
  let [start, end] = [0, -2];
  for (const [first, last] of spans.sort((a, b) => a[0] - b[0])) {
    if (first > end + 1) start = first;
    end = Math.max(end, last);
  }
  return start;
}
