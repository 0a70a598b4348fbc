// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries.
import type { Clock } from "@quorate/common";
import type { Metadata } from "../format/content.js";
import { type BaseName, type ObjectName, parseName } from "../format/names.js";
import { allRanges, type Timeline } from "./catalog.js";
import { findFork } from "./forks.js";
import type { Overlap } from "./log-summary.js";
import { type Archive, readBase, readObjectMetadata, unlessCorruptOrMissing } from "./objects.js";
import type { RetentionContext } from "./retention.js";

/** Without `monotonicMs`, retention goes by the times in the archive alone, and keeps more of a quiet history. */
export type WriterClock = Pick<Clock, "wallMs"> & Partial<Pick<Clock, "monotonicMs">>;

/** A listing may lag behind by this many segments. If more are absent, they count as lost. */
const unlistedSegmentsMax = 64;

/** Checks what the names of a timeline's objects cannot show, by reading them. It caches results that cannot change. */
export class TimelineAudit {
  readonly #clock: WriterClock;
  /** When each base was first listed, on the monotonic clock. */
  #baseFirstSeenMs = new Map<string, number>();
  /** A damaged base is not downloaded again each time that retention runs. */
  #corruptBases = new Set<string>();
  /** Pairs of segments with common indexes whose entries have been found to agree. */
  #harmlessOverlaps = new Set<string>();

  constructor(clock: WriterClock) {
    this.#clock = clock;
  }

  /** Whether two clusters have written different entries under the same indexes. */
  async isForked(archive: Archive, { log }: Timeline): Promise<boolean> {
    const keyOf = (overlap: Overlap): string => overlap.map(({ name }) => name).join();
    const unknown = log.overlaps.filter((overlap) => !this.#harmlessOverlaps.has(keyOf(overlap)));
    if ((await findFork(archive, unknown)) !== undefined) return true;
    this.#harmlessOverlaps = new Set(log.overlaps.map(keyOf));
    return false;
  }

  /** Downloads a base to check that it can be read to its end. */
  async isComplete(archive: Archive, { name }: BaseName): Promise<boolean> {
    if (this.#corruptBases.has(name)) return false;
    const isComplete =
      (await unlessCorruptOrMissing(readBase(archive, name, () => archive.onProgress?.()))) !== undefined;
    if (!isComplete) this.#corruptBases.add(name);
    return isComplete;
  }

  /** Whether the segments that end with `last` exist back to the entry after `index`. A listing can lack the newest ones. */
  async isContiguousBackTo(archive: Archive, last: string, index: number): Promise<boolean> {
    let name: string | undefined = last;
    // The index that the next older segment must reach for there to be no gap.
    let needed = 0;
    for (let count = 0; count < unlistedSegmentsMax; count++) {
      const segment: ObjectName | undefined = name === undefined ? undefined : parseName(name);
      if (segment?.kind !== "log" || segment.at.index < needed) return false;
      if (segment.at.index <= index) return true;
      const metadata: Metadata | undefined = await unlessCorruptOrMissing(readObjectMetadata(archive, segment.name));
      if (metadata === undefined) return false;
      archive.onProgress?.();
      name = metadata.previous;
      needed = segment.firstIndex - 1;
      if (needed <= index) return true;
    }
    return false;
  }

  retentionContext(archive: Archive, timeline: Timeline): RetentionContext {
    const names = allRanges(timeline).flatMap(({ bases }) => bases.map(({ name }) => name));
    const monotonicMs = this.#clock.monotonicMs?.() ?? 0;
    this.#baseFirstSeenMs = new Map(names.map((name) => [name, this.#baseFirstSeenMs.get(name) ?? monotonicMs]));
    this.#corruptBases = new Set(names.filter((name) => this.#corruptBases.has(name)));
    return {
      nowMs: this.#clock.wallMs(),
      knownForMs: ({ name }) => monotonicMs - (this.#baseFirstSeenMs.get(name) ?? monotonicMs),
      isComplete: (base) => this.isComplete(archive, base),
    };
  }
}
