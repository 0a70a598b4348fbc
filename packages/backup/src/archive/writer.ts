import { randomBytes } from "node:crypto";
import { assert, type Clock } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { ArchiveError } from "../archive-error.js";
import {
  encodeEntries,
  encodeMetadata,
  type Link,
  linkAfter,
  linkOf,
  type Metadata,
  type RecordedHash,
  segmentBytesMax,
} from "../format/content.js";
import { seal } from "../format/envelope.js";
import type { ArchiveKey } from "../format/key.js";
import {
  baseName,
  type Mark,
  type SegmentName,
  segmentName,
  type TimelineName,
  wholeTimeline,
} from "../format/names.js";
import type { ObjectStore } from "../store/object-store.js";
import { type Archive, listObjects, readHead, readSegment } from "./objects.js";
import { prune, readOutlines, type Retention } from "./retention.js";

/** In the side table "cluster" of a restored database: the ID, in hex, of the cluster that it was restored from. */
export const restoredFromKey = "backupRestoredFrom";

export type WriterOptions = Readonly<{
  store: ObjectStore;
  key: ArchiveKey | undefined;
  cluster: bigint;
  /** The value under `restoredFromKey`. It admits a restored cluster that has a new ID. */
  restoredFrom?: Uint8Array | undefined;
  minLeaseTtlSeconds: number;
  /** An applied entry, or undefined if the log does not have it. */
  entryAt(index: number): Promise<Entry | undefined> | Entry | undefined;
  /** A timeline that this member's data has been written to. It is continued even if the log has lost its end. */
  knownTimeline?: string | undefined;
  /** Begins a timeline even if one could be continued. */
  startsTimeline?: boolean | undefined;
  /** The recent `checkpoint` of another writer of this history. If its objects exist, the archive is not listed. */
  resume?: WriterCheckpoint | undefined;
}>;

/** Consecutive applied entries. The marks are ascending, and the last is that of the last entry. */
export type Batch = Readonly<{
  entries: readonly Entry[];
  marks: readonly Mark[];
  hashes?: readonly RecordedHash[] | undefined;
}>;
export type BaseCopy = Mark &
  Readonly<{ chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>; hash?: RecordedHash | undefined }>;
export type Written = Readonly<{ name: string; bytes: number }>;

type Tail = Readonly<{ name: string; at: Mark; link: Link | undefined }>;
type Position = TimelineName & Readonly<{ tail?: Tail; base?: (Mark & Written) | undefined; logStart?: number }>;

/** Where a writer stands, as plain JSON. */
export type WriterCheckpoint = Position & Readonly<{ tail: Tail; needsBase: boolean }>;

/** Adds one cluster's history to an archive. Writers may overlap: none replaces another's object. */
export class ArchiveWriter {
  /** True when no timeline of the archive is this history. */
  readonly isNew: boolean;
  readonly #options: WriterOptions;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #name: TimelineName;
  #tail: Tail | undefined;
  #base: (Mark & Written) | undefined;
  /** The first entry after the latest gap. */
  #logStart: number;

  private constructor(options: WriterOptions, clock: Pick<Clock, "wallMs">, found: Position | undefined) {
    this.#options = options;
    this.#clock = clock;
    this.isNew = found === undefined;
    this.#name = found ?? newTimeline(options.cluster);
    this.#tail = found?.tail;
    this.#base = found?.base;
    this.#logStart = found?.logStart ?? 0;
  }

  /**
   * Finds the timeline whose latest request is in this member's log, or prepares a new one. It only reads.
   * @throws ArchiveError for an archive of another cluster, key or format; the store's error.
   */
  static async open(
    options: WriterOptions,
    ports: { clock: Pick<Clock, "wallMs"> },
    signal?: AbortSignal,
  ): Promise<ArchiveWriter> {
    const archive = { ...options, signal };
    const position = (await resumable(archive, options.resume)) ?? (await findPosition(archive, options));
    return new ArchiveWriter(options, ports.clock, position);
  }

  /** Undefined until the timeline has a segment. */
  get checkpoint(): WriterCheckpoint | undefined {
    const { cluster, timeline } = this.#name;
    const [tail, base, logStart] = [this.#tail, this.#base, this.#logStart];
    return tail && { cluster, timeline, tail, base, logStart, needsBase: this.needsBase };
  }

  get timeline(): string {
    return this.#name.timeline;
  }

  /** The end of the archived log. */
  get last(): Mark | undefined {
    return this.#tail?.at;
  }

  /** The newest base. */
  get base(): (Mark & Written) | undefined {
    return this.#base;
  }

  /** True while no base leads to the end of the log. */
  get needsBase(): boolean {
    return this.#base === undefined || this.#base.index + 1 < this.#logStart;
  }

  /**
   * Uploads a segment, one at a time. Entries that begin later than the next one record a gap.
   * After a failure nothing has advanced.
   */
  async append({ entries, marks, hashes = [] }: Batch, signal?: AbortSignal): Promise<Written> {
    const tail = this.#tail;
    const first = entries[0]?.index;
    assert(
      first !== undefined && entries.every(({ index }, n) => index === first + n),
      "a segment has consecutive entries",
    );
    assert(marks.at(-1)?.index === entries.at(-1)?.index, "the last entry of a segment has a mark");
    // Times never decrease along a timeline, although clocks may and those of members differ.
    let timeMs = tail?.at.timeMs ?? 0;
    const timed = marks.map(({ index, revision, timeMs: own }) => {
      timeMs = Math.max(timeMs, Math.floor(own));
      return [index, revision, timeMs] as const;
    });
    const at = { index: first + entries.length - 1, revision: (marks.at(-1) as Mark).revision, timeMs };
    const link = first === (tail?.at.index ?? -1) + 1 ? tail?.link : undefined;
    const encoded = encodeEntries(entries);
    assert(encoded.length <= segmentBytesMax, "a segment fits into the memory of a reader");
    const name = segmentName(this.#name, at, first, uniqueText());
    const content = [encodeMetadata({ ...this.#metadata(hashes), link, marks: timed }), encoded];
    const stored: Uint8Array[] = [];
    for await (const bytes of seal(name, content, this.#options.key)) stored.push(bytes);
    const body = Buffer.concat(stored);
    await this.#options.store.put(name, body, signal);
    if (tail === undefined || first > tail.at.index + 1) this.#logStart = first;
    this.#tail = { name, at, link: linkAfter(link, entries) };
    return { name, bytes: body.length };
  }

  /** Uploads a copy of the database in bounded memory. It may run beside `append`. */
  async writeBase({ index, revision, timeMs, chunks, hash }: BaseCopy, signal?: AbortSignal): Promise<Written> {
    const at = { index, revision, timeMs: Math.floor(timeMs) };
    const name = baseName(this.#name, at, uniqueText());
    const head = encodeMetadata(this.#metadata(hash === undefined ? [] : [hash]));
    const { store, key } = this.#options;
    let bytes = 0;
    async function* content() {
      yield head;
      yield* chunks;
    }
    async function* counted() {
      for await (const piece of seal(name, content(), key)) {
        bytes += piece.length;
        yield piece;
      }
    }
    await store.put(name, counted(), signal);
    this.#base = { ...at, name, bytes };
    return { name, bytes };
  }

  /** Applies the retention limits to the whole archive. Afterwards `needsBase` also reflects bases that others have deleted. */
  async prune(retention: Retention, signal?: AbortSignal): Promise<{ removed: number }> {
    const base = this.#base;
    const { removed, hasBase } = await prune({ ...this.#options, signal }, this.#name, {
      ...retention,
      nowMs: this.#clock.wallMs(),
    });
    if (!hasBase && this.#base === base) this.#base = undefined;
    return { removed };
  }

  #metadata(hashes: readonly RecordedHash[]): Metadata {
    const { minLeaseTtlSeconds } = this.#options;
    const base = this.needsBase ? undefined : this.#base?.name;
    const recorded = hashes.map(({ revision, compactRevision, hash }) => ({ revision, compactRevision, hash }));
    return { minLeaseTtlSeconds, previous: this.#tail?.name, base, hashes: recorded };
  }
}

const uniqueText = (): string => randomBytes(4).toString("hex");
const newTimeline = (cluster: bigint): TimelineName => ({
  cluster: cluster.toString(16),
  timeline: randomBytes(6).toString("hex"),
});

/** The end of a timeline's log, and the spans of entries that it has. */
type LogOutline = { last: SegmentName; spans: [first: number, last: number][] };

async function resumable(archive: Archive, checkpoint: WriterCheckpoint | undefined): Promise<Position | undefined> {
  if (checkpoint === undefined) return undefined;
  const { tail, base } = checkpoint;
  try {
    await Promise.all([tail, base ?? tail].map(({ name }) => readHead(archive, name)));
    return checkpoint;
  } catch (error) {
    // The listing finds out what is missing or damaged, and reports a wrong key.
    if (error instanceof ArchiveError) return undefined;
    throw error;
  }
}

async function findPosition(archive: Archive, options: WriterOptions): Promise<Position | undefined> {
  const cluster = options.cluster.toString(16);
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
  const restoredFrom = Buffer.from(options.restoredFrom ?? []).toString();
  if (clusters.size > 0 && !clusters.has(cluster) && !clusters.has(restoredFrom)) {
    throw new ArchiveError({ code: "archive/other-cluster", cluster, found: [...clusters].join(", ") });
  }
  const outlines = await readOutlines(archive);
  const newestFirst = [...logs.values()].sort((a, b) => b.last.at.timeMs - a.last.at.timeMs);
  // Reading any object shows whether the archive has this key.
  const sample = newestFirst[0]?.last ?? outlines.flatMap(({ bases }) => bases).at(-1);
  if (sample !== undefined) await unlessCorrupt(readHead(archive, sample.name));
  if (options.startsTimeline === true) return undefined;
  const ownLogs = newestFirst.filter(({ last }) => last.cluster === cluster);
  for (const { last, spans } of ownLogs) {
    const outline = outlines.find(({ timeline }) => timeline === last.timeline);
    if (outline?.floor === wholeTimeline) continue;
    const segment = await unlessCorrupt(readSegment(archive, last));
    if (segment === undefined) continue;
    const link = linkAfter(segment.metadata.link, segment.entries);
    const own = link === undefined ? undefined : await options.entryAt(link.index);
    const isSame = own === undefined ? last.timeline === options.knownTimeline : linkOf(own).digest === link?.digest;
    if (!isSame) continue;
    const base = outline?.bases.at(-1);
    return {
      cluster,
      timeline: last.timeline,
      tail: { name: last.name, at: last.at, link },
      base: base && { ...base.at, name: base.name, bytes: base.bytes },
      logStart: startOfLastRun(spans),
    };
  }
  return undefined;
}

/** A damaged object must not stop all further backups: its timeline is left, and a new one begins. */
async function unlessCorrupt<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof ArchiveError && error.fault.code === "archive/corrupt") return undefined;
    throw error;
  }
}

function startOfLastRun(spans: LogOutline["spans"]): number {
  let [start, end] = [0, -2];
  for (const [first, last] of spans.sort((a, b) => a[0] - b[0])) {
    if (first > end + 1) start = first;
    end = Math.max(end, last);
  }
  return start;
}
