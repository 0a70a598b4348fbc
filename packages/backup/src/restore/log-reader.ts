// Reads the archived log for a restore. A timeline is the history of one cluster in a backup archive. A range is a part
// of it without a gap. A request link is the index and digest of the latest client request in a log. Request IDs are
// unique, so equal links mean equal histories.
import type { RestoreRange, Timeline } from "../archive/catalog.js";
import { nameOf } from "../archive/lineage.js";
import { type Archive, listSegments } from "../archive/objects.js";
import { ArchiveError, corrupt } from "../archive-error.js";
import { type RequestLink, lastRequestLink, type Segment } from "../format/content.js";
import type { SegmentName } from "../format/names.js";
import { BranchFilter } from "./branches.js";
import { type PrefetchedSegment, readAhead } from "./read-ahead.js";

export type LogSource = Readonly<{
  timeline: Timeline;
  range: RestoreRange;
  /** If two clusters have written to the timeline, the first segment of the branch to follow. */
  branch?: SegmentName | undefined;
}>;

/** Gives the segments of a range one after another, and checks that they belong to one history. */
export class LogReader {
  readonly #archive: Archive;
  readonly #source: LogSource;
  readonly #onSkipped: ((error: ArchiveError) => void) | undefined;
  readonly #branch: BranchFilter | undefined;
  #segments: AsyncGenerator<PrefetchedSegment> | undefined;
  #current: Segment | undefined;
  /** The last request before `#current`. */
  #link: RequestLink | undefined;

  constructor(archive: Archive, source: LogSource, onSkipped?: (error: ArchiveError) => void) {
    this.#archive = archive;
    this.#source = source;
    this.#onSkipped = onSkipped;
    this.#branch = source.branch && new BranchFilter(source.branch);
  }

  /**
   * The segment with the entry after `index`. Where uploaders overlapped, another segment may replace a corrupt one.
   * @returns undefined at the end of the range or branch.
   * @throws ArchiveError.
   */
  async segmentAfter(index: number): Promise<Segment | undefined> {
    const { timeline, range } = this.#source;
    this.#archive.signal?.throwIfAborted();
    if (index >= range.to.index) return undefined;
    const current = this.#current;
    if (current !== undefined && index < (current.entries.at(-1)?.index ?? 0)) return current;
    this.#link = current && lastRequestLink(this.#link ?? current.metadata.link, current.entries);
    const indexes = { from: index + 1, to: range.to.index };
    this.#segments ??= readAhead(this.#archive, listSegments(this.#archive, nameOf(timeline), indexes));
    const branch = this.#branch;
    const isInBranch = branch !== undefined && index + 1 >= branch.first.firstIndex;
    this.#current = await (isInBranch
      ? this.#nextOfBranch(this.#segments, branch, index)
      : this.#next(this.#segments, index));
    return this.#current;
  }

  async #next(segments: AsyncGenerator<PrefetchedSegment>, index: number): Promise<Segment> {
    const { id, log } = this.#source.timeline;
    const corruption: ArchiveError[] = [];
    for (let next = await segments.next(); next.done !== true; next = await segments.next()) {
      const { firstIndex, at, read } = next.value;
      if (at.index > index + log.segmentEntriesMax) break;
      if (at.index <= index || firstIndex > index + 1) continue;
      const segment = await read().catch((error: unknown) => {
        if (!(error instanceof ArchiveError)) throw error;
        corruption.push(error);
      });
      if (segment === undefined) continue;
      const link = lastRequestLink(segment.metadata.link, segment.entries, index);
      if (link !== undefined && this.#link !== undefined && link.digest !== this.#link.digest) {
        throw corrupt(segment.name, `it continues another history than the one up to entry ${index}`);
      }
      for (const error of corruption) this.#onSkipped?.(error);
      return segment;
    }
    throw corruption[0] ?? new ArchiveError({ code: "archive/missing-entry", timeline: id, index: index + 1 });
  }

  async #nextOfBranch(
    segments: AsyncGenerator<PrefetchedSegment>,
    branch: BranchFilter,
    index: number,
  ): Promise<Segment | undefined> {
    for (let next = await segments.next(); next.done !== true; next = await segments.next()) {
      const segment = await branch.select(next.value, index, this.#link);
      if (segment !== undefined) return segment;
    }
    return undefined;
  }

  async close(): Promise<void> {
    await this.#segments?.return(undefined);
  }
}
