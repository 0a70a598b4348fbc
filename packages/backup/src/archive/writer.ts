// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A mark is a log index with its revision and time. A request link is the index and digest of
// the latest client request in a log. Request IDs are unique, so equal links mean equal histories.
import { randomBytes } from "node:crypto";
import { assert } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { ArchiveError } from "../archive-error.js";
import {
  type EtcdDeviations,
  encodeEntries,
  encodeMetadata,
  type FirstBases,
  lastRequestLink,
  type Metadata,
  type RecordedHash,
  segmentBytesMax,
} from "../format/content.js";
import { seal } from "../format/envelope.js";
import type { ArchiveKey } from "../format/key.js";
import { baseName, folderOf, type Mark, segmentName, type TimelineName } from "../format/names.js";
import type { ObjectStore } from "../store/object-store.js";
import { type RestoreRange, readCatalog, type Timeline } from "./catalog.js";
import { confirmUpload, readBackBytes } from "./confirm-upload.js";
import {
  type Base,
  type FoundPosition,
  findPosition,
  type LocalHistory,
  type Position,
  type Tail,
  type Written,
} from "./find-position.js";
import { type BatchMark, timeMarks } from "./mark-times.js";
import { type Archive, hasObject, readObjectMetadata } from "./objects.js";
import { OtherTimelines } from "./other-timelines.js";
import { settleRetention } from "./remembered-retention.js";
import { markStepMs, prune, type Retention } from "./retention.js";
import { TimelineAudit, type WriterClock } from "./timeline-audit.js";

/** A key in the bucket "cluster" of a restored database. It holds the ID, in hex, of the cluster that was backed up. */
export const restoredFromKey = "backupRestoredFrom";
/** A key in the same bucket. It holds the revision, in decimal, at which the restored cluster started. */
export const restoredRevisionKey = "backupRestoredRevision";

export type WriterOptions = LocalHistory &
  Readonly<{
    store: ObjectStore;
    key: ArchiveKey | undefined;
    minLeaseTtlSeconds: number;
    /** The recent `checkpoint` of another writer of this history. If its objects exist, the archive is not listed. */
    resume?: WriterCheckpoint | undefined;
    /** Called while `open` advances, which takes long in a large archive. */
    onProgress?: Archive["onProgress"];
  }>;

/** Consecutive applied entries. The marks are ascending, and the last is that of the last entry. */
export type Batch = Readonly<{
  entries: readonly Entry[];
  marks: readonly BatchMark[];
  hashes?: readonly RecordedHash[] | undefined;
  /** The entries that were applied by the rules of an older etcd release, during a migration from etcd. */
  departures?: EtcdDeviations | undefined;
}>;
/**
 * A copy of the database to upload: its mark, its bytes, and optionally a HashKV result to verify it by. A chunk is no
 * longer used once the next one has been requested.
 */
export type BaseCopy = Mark &
  Readonly<{ chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>; hash?: RecordedHash | undefined }>;

/** The position of a writer as plain JSON, from which another can resume. */
export type WriterCheckpoint = Position & Readonly<{ tail: Tail; needsBase: boolean }>;

/** Adds one cluster's history to an archive. Writers may overlap: none replaces another's object. */
export class ArchiveWriter {
  /** True when no timeline of the archive is this history. */
  readonly isNew: boolean;
  readonly #options: WriterOptions;
  readonly #clock: WriterClock;
  /** The timeline that this writer adds to. */
  readonly #name: TimelineName;
  /** The last segment of the timeline. */
  #tail: Tail | undefined;
  #base: Base | undefined;
  /** The first entry after the latest gap. */
  #logStart: number;
  #firstBases: FirstBases;
  /** The last entry that this writer has found in the archive or has tried to upload. */
  #sentIndex: number;
  readonly #others: OtherTimelines;
  readonly #audit: TimelineAudit;
  #restorable: readonly Pick<RestoreRange, "from" | "to">[] | undefined;
  #oldest: Mark | undefined;
  #retention: Retention | undefined;
  #listedCount = 0;
  #isOvertaken = false;

  private constructor(options: WriterOptions, clock: WriterClock, found: FoundPosition) {
    const { cluster, timeline, tail, base, logStart = 0, firstBase, baseBeforeGap } = found.position;
    this.#options = options;
    this.#clock = clock;
    this.isNew = tail === undefined;
    this.#name = { cluster, timeline };
    this.#tail = tail;
    this.#base = base;
    this.#logStart = logStart;
    this.#firstBases = { firstBase: this.isNew ? null : firstBase, baseBeforeGap };
    this.#noteFirstBase();
    this.#sentIndex = tail?.at.index ?? 0;
    this.#others = new OtherTimelines(found);
    this.#audit = new TimelineAudit(clock);
  }

  /**
   * Finds the timeline whose latest request is in this member's log, or prepares a new one. It only reads.
   * @throws ArchiveError for an archive of another cluster, key or format; the store's error.
   */
  static async open(
    options: WriterOptions,
    ports: { clock: WriterClock },
    signal?: AbortSignal,
  ): Promise<ArchiveWriter> {
    if (options.key?.legacy !== undefined) {
      // Release 0.3.0 and earlier derived another key (`legacy`) from the same file. An archive keeps its one key, so
      // that members of such a release can still continue it.
      const { legacy, ...key } = options.key;
      return ArchiveWriter.open({ ...options, key }, ports, signal).catch((error: unknown) => {
        if (!(error instanceof ArchiveError) || error.fault.code !== "archive/wrong-key") throw error;
        return ArchiveWriter.open({ ...options, key: legacy }, ports, signal);
      });
    }
    const archive = { ...options, signal };
    const position = await validateCheckpoint(archive, options.resume);
    const found = position
      ? { position, notes: [], catalog: [], competitor: undefined }
      : await findPosition(archive, options, newTimeline(options.cluster));
    return new ArchiveWriter(options, ports.clock, found);
  }

  /** Undefined until the timeline has a segment. */
  get checkpoint(): WriterCheckpoint | undefined {
    const { cluster, timeline } = this.#name;
    const [tail, base, logStart] = [this.#tail, this.#base, this.#logStart];
    return tail && { cluster, timeline, tail, base, logStart, ...this.#firstBases, needsBase: this.needsBase };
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

  /** The ranges of this timeline that the last `prune` has found in the archive. */
  get restorable(): readonly Pick<RestoreRange, "from" | "to">[] | undefined {
    return this.#restorable;
  }

  /** The oldest point of this timeline that the last `prune` has left. */
  get oldest(): Mark | undefined {
    return this.#oldest;
  }

  /** The limits that the last `prune` has applied, including those that the archive remembers. */
  get retention(): Retention | undefined {
    return this.#retention;
  }

  /** About how many objects the last `prune` has listed. */
  get listedCount(): number {
    return this.#listedCount;
  }

  /** Another timeline because of which a restore would not take this one by default. */
  get competitor(): string | undefined {
    return this.#others.competitor;
  }

  /**
   * True once `prune` has found segments in this timeline that may be another cluster's. The caller
   * then opens a new writer without `resume`, which compares them with the log.
   */
  get isOvertaken(): boolean {
    return this.#isOvertaken;
  }

  /** Whether the last listing has shown a timeline. */
  hasSeen(timeline: string): boolean {
    return this.#others.hasSeen(timeline);
  }

  /** True while no base leads to the end of the log. */
  get needsBase(): boolean {
    return this.#base === undefined || this.#base.index + 1 < this.#logStart;
  }

  /**
   * Uploads a segment. Calls must not overlap. Entries that do not follow the previous segment leave a gap in the
   * timeline. The segment counts only after it has been read back, so a failure advances nothing.
   * @throws UnconfirmedUpload; the store's error.
   */
  async append({ entries, marks, hashes = [], departures }: Batch, signal?: AbortSignal): Promise<Written> {
    const tail = this.#tail;
    const first = entries[0]?.index;
    assert(
      first !== undefined && entries.every(({ index }, n) => index === first + n),
      "a segment has consecutive entries",
    );
    assert(marks.at(-1)?.index === entries.at(-1)?.index, "the last entry of a segment has a mark");
    const timed = timeMarks(marks, tail?.at.timeMs ?? 0);
    const [index, revision, timeMs] = timed.marks.at(-1) as (typeof timed.marks)[number];
    const at = { index, revision, timeMs };
    const link = first === (tail?.at.index ?? -1) + 1 ? tail?.link : undefined;
    const encoded = encodeEntries(entries);
    assert(encoded.length <= segmentBytesMax, "a segment fits into the memory of a reader");
    const name = segmentName(this.#name, at, first, randomSuffix());
    const followsGap = tail !== undefined && first > tail.at.index + 1;
    const bases = followsGap && afterGap(this.#firstBases);
    const content = [encodeMetadata({ ...this.#metadata(hashes), ...bases, link, ...timed, departures }), encoded];
    const stored: Uint8Array[] = [];
    for await (const bytes of seal(name, content, this.#options.key)) stored.push(bytes);
    const body = Buffer.concat(stored);
    await this.#others.writePendingMarkers(this.#archive(signal));
    this.#sentIndex = Math.max(this.#sentIndex, index);
    const { store } = this.#options;
    await store.put(name, body, signal);
    // Listing a folder of many segments is slow, so later ones are left to the listing of `prune`.
    const listedUnder = tail === undefined ? folderOf(this.#name, "log") : undefined;
    const upload = { name, bytes: body.length, start: Buffer.from(body.subarray(0, readBackBytes)), listedUnder };
    const next = { name, at, link: lastRequestLink(link, entries) };
    return confirmUpload(store, upload, () => {
      assert(this.#tail === tail, "a segment is confirmed before the next one");
      if (tail === undefined || followsGap) this.#logStart = first;
      if (followsGap) this.#firstBases = afterGap(this.#firstBases);
      this.#noteFirstBase();
      this.#tail = next;
    })(signal);
  }

  /**
   * Uploads a copy of the database in bounded memory. It may run concurrently with `append`. The base counts only after
   * it has been listed and its start has been read back.
   * @throws UnconfirmedUpload; the store's error.
   */
  async writeBase({ index, revision, timeMs, chunks, hash }: BaseCopy, signal?: AbortSignal): Promise<Written> {
    const at = { index, revision, timeMs: Math.floor(timeMs) };
    const name = baseName(this.#name, at, randomSuffix());
    const metadata = encodeMetadata(this.#metadata(hash === undefined ? [] : [hash]));
    const { store, key } = this.#options;
    let bytes = 0;
    // The first bytes of the stored object, which are compared with what is read back.
    let start = Buffer.alloc(0);
    async function* content() {
      yield metadata;
      yield* chunks;
    }
    async function* counted() {
      for await (const chunk of seal(name, content(), key)) {
        if (bytes < readBackBytes) start = Buffer.concat([start, chunk.subarray(0, readBackBytes - bytes)]);
        bytes += chunk.length;
        yield chunk;
      }
    }
    await store.put(name, counted(), signal);
    return confirmUpload(store, { name, bytes, start, listedUnder: folderOf(this.#name, "base") }, () => {
      this.#base = { ...at, name, bytes };
      this.#noteFirstBase();
    })(signal);
  }

  /** Makes a new base necessary if the newest one has this name. */
  discardBase(name: string): void {
    if (this.#base?.name === name) this.#base = undefined;
  }

  /** The name of an object that the end of the timeline depends on and that the target does not have. */
  async findMissing(signal?: AbortSignal): Promise<string | undefined> {
    const [tail, base] = [this.#tail, this.#base];
    // Retention may delete a segment that ends before the newest base.
    const needed = [base, tail !== undefined && tail.at.index >= (base?.index ?? 0) ? tail : undefined];
    const found = await Promise.all(needed.map((one) => !one || hasObject(this.#archive(signal), one.name)));
    return base?.name === this.#base?.name ? needed[found.indexOf(false)]?.name : undefined;
  }

  /**
   * Records that this timeline is still in use if others have appeared, so that it takes precedence over them.
   * @param isCurrent confirms that no other member has taken over.
   * @returns the new value of `competitor`.
   * @throws StoreError also if the listing lacks this timeline's newest base, which a restore would then not find.
   */
  async meetOthers(isCurrent: () => Promise<boolean>, signal?: AbortSignal): Promise<string | undefined> {
    await this.#others.refresh(this.#archive(signal), { isCurrent, newestBase: () => this.#base });
    return this.competitor;
  }

  /**
   * Lists the archive and applies the retention limits to this timeline. Afterwards `needsBase` and
   * `restorable` also reflect lost objects. Nothing is deleted if the writer `isOvertaken`.
   */
  async prune(retention: Retention, signal?: AbortSignal, onProgress?: () => void): Promise<{ removed: number }> {
    const archive = { ...this.#archive(signal), onProgress };
    const [base, tail] = [this.#base, this.#tail];
    const catalog = await readCatalog(archive, markStepMs(retention));
    this.#others.updateFromCatalog(catalog);
    this.#listedCount = catalog.reduce((sum, { log }) => sum + (log.marks.at(-1)?.ordinal ?? 0), 0);
    const ownTimeline = catalog.find(({ id }) => id === this.timeline);
    const loggedIndex = ownTimeline?.log.runs.at(-1)?.last.at.index ?? 0;
    this.#isOvertaken =
      ownTimeline !== undefined &&
      (loggedIndex > this.#sentIndex || (await this.#audit.isForked(archive, ownTimeline)));
    if (this.#isOvertaken) return { removed: 0 };
    if (base !== undefined) await this.#checkEnd(archive, ownTimeline, base, tail);
    const limits = ownTimeline
      ? await settleRetention(archive, { timeline: ownTimeline, catalog }, retention)
      : retention;
    this.#retention = limits;
    const { removed, floor } = ownTimeline
      ? await prune(archive, ownTimeline, limits, this.#audit.retentionContext(archive, ownTimeline))
      : { removed: 0, floor: 0 };
    this.#restorable = (ownTimeline?.ranges ?? []).flatMap(({ bases, to }) => {
      const from = bases.find(({ at }) => at.index >= floor)?.at;
      return from === undefined ? [] : [{ from, to }];
    });
    const keepsDailyBases = Boolean(limits.days) || limits.defaulted?.includes("days") === true;
    this.#oldest = (keepsDailyBases ? ownTimeline?.earlierPoints[0]?.from : undefined) ?? this.#restorable[0]?.from;
    return { removed };
  }

  /** Makes a new base necessary unless the listed objects lead from `base` to `tail`. */
  async #checkEnd(
    archive: Archive,
    ownTimeline: Timeline | undefined,
    base: Base,
    tail: Tail | undefined,
  ): Promise<void> {
    const range = ownTimeline?.ranges.find(({ bases }) => bases.some(({ name }) => name === base.name));
    const listed = range?.bases.find(({ name }) => name === base.name);
    const isUsable =
      range !== undefined &&
      listed !== undefined &&
      listed.bytes >= base.bytes &&
      (base.isUnread !== true || (await this.#audit.isComplete(archive, listed)));
    const isLinked =
      isUsable && (tail === undefined || (await this.#audit.isContiguousBackTo(archive, tail.name, range.to.index)));
    if (this.#base !== base) return;
    if (!isUsable) this.#base = undefined;
    else if (base.isUnread === true) this.#base = { ...base, isUnread: undefined };
    if (isUsable && !isLinked) this.#logStart = Math.max(this.#logStart, (tail?.at.index ?? 0) + 1);
  }

  #noteFirstBase(): void {
    const { firstBase, baseBeforeGap } = this.#firstBases;
    const name = this.#base?.name;
    this.#firstBases = this.needsBase
      ? { firstBase, baseBeforeGap: baseBeforeGap ?? name }
      : { firstBase: firstBase ?? name, baseBeforeGap };
  }

  #archive(signal: AbortSignal | undefined): Archive {
    return { store: this.#options.store, key: this.#options.key, signal };
  }

  #metadata(hashes: readonly RecordedHash[]): Metadata {
    const { minLeaseTtlSeconds } = this.#options;
    const base = this.needsBase ? undefined : this.#base?.name;
    const recorded = hashes.map(({ revision, compactRevision, hash }) => ({ revision, compactRevision, hash }));
    return { minLeaseTtlSeconds, previous: this.#tail?.name, base, ...this.#firstBases, hashes: recorded };
  }
}

const afterGap = ({ firstBase, baseBeforeGap }: FirstBases): FirstBases => ({
  firstBase: null,
  baseBeforeGap: baseBeforeGap ?? firstBase ?? undefined,
});
const randomSuffix = (): string => randomBytes(4).toString("hex");
const newTimeline = (cluster: bigint): TimelineName => ({
  cluster: cluster.toString(16),
  timeline: randomBytes(6).toString("hex"),
});

async function validateCheckpoint(
  archive: Archive,
  checkpoint: WriterCheckpoint | undefined,
): Promise<Position | undefined> {
  if (checkpoint === undefined) return undefined;
  const { tail, base } = checkpoint;
  try {
    await Promise.all([tail, base ?? tail].map(({ name }) => readObjectMetadata(archive, name)));
    return checkpoint;
  } catch (error) {
    // The listing finds out what is missing or damaged, and reports a wrong key.
    if (error instanceof ArchiveError) return undefined;
    throw error;
  }
}
