// A timeline has hundreds of thousands of segments, so no reader keeps their names. A listing is
// condensed into this summary while it streams, and a replay lists the segments that it needs again.
//
// A timeline is the history of one cluster in a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. A mark is a log index with its revision and time.
import type { Mark, SegmentName } from "../format/names.js";

/** Segments that hold consecutive entries. */
export type SegmentRun = Readonly<{ first: SegmentName; last: SegmentName }>;

/** Two segments with common entries. They come from overlapping uploaders, or from two clusters. */
export type Overlap = readonly [earlier: SegmentName, later: SegmentName];

export type LogSummary = Readonly<{
  /** Ascending, with missing entries between any two. */
  runs: readonly SegmentRun[];
  /**
   * The ends of enough segments to follow the uploader's clock: those beside a base, a gap or a
   * backward step, and otherwise one for each `stepMs`. `ordinal` counts all segments from 1.
   */
  marks: readonly (Mark & Readonly<{ ordinal: number }>)[];
  /** Ascending. A sample if there are more than `overlapsMax`. */
  overlaps: readonly Overlap[];
  /** The second to last segment. */
  penultimate: SegmentName | undefined;
  /** The number of entries in the longest segment. */
  segmentEntriesMax: number;
}>;

export const overlapsMax = 256;

/** Builds the summary of one timeline's segments, which arrive in the order of their names. */
export class LogSummarizer {
  readonly #baseIndexes: readonly number[];
  readonly #stepMs: number;
  readonly #runs: SegmentRun[] = [];
  readonly #marks: LogSummary["marks"][number][] = [];
  #overlaps: Overlap[] = [];
  #penultimate: SegmentName | undefined;
  #segmentEntriesMax = 0;
  /** The number of bases before the end of the last segment. */
  #basesPassed = 0;
  /** The last mark lies beside a base, a gap or a backward step, so the next mark must not replace it. */
  #keepsLastMark = true;

  /** @param baseIndexes ascending. */
  constructor(baseIndexes: readonly number[], stepMs: number) {
    this.#baseIndexes = baseIndexes;
    this.#stepMs = stepMs;
  }

  add(segment: SegmentName): void {
    const previous = this.#runs.at(-1)?.last;
    this.#penultimate = previous;
    this.#segmentEntriesMax = Math.max(this.#segmentEntriesMax, segment.at.index - segment.firstIndex + 1);
    if (previous !== undefined && segment.firstIndex <= previous.at.index) {
      if (this.#overlaps.length === overlapsMax) this.#overlaps = this.#overlaps.filter((_, n) => n % 2 === 0);
      this.#overlaps.push([previous, segment]);
    }
    this.#addMark(segment, previous);
    let first = segment;
    for (let run = this.#runs.at(-1); run && run.last.at.index + 1 >= first.firstIndex; run = this.#runs.at(-1)) {
      if (run.first.firstIndex <= first.firstIndex) first = run.first;
      this.#runs.pop();
    }
    this.#runs.push({ first, last: segment });
  }

  get summary(): LogSummary {
    return {
      runs: this.#runs,
      marks: this.#marks,
      overlaps: this.#overlaps,
      penultimate: this.#penultimate,
      segmentEntriesMax: this.#segmentEntriesMax,
    };
  }

  #addMark({ at, firstIndex }: SegmentName, previous: SegmentName | undefined): void {
    const basesBefore = this.#basesPassed;
    while ((this.#baseIndexes[this.#basesPassed] ?? at.index) < at.index) this.#basesPassed++;
    const isBoundary =
      previous === undefined ||
      this.#basesPassed > basesBefore ||
      firstIndex > previous.at.index + 1 ||
      at.timeMs < previous.at.timeMs;
    const ordinal = (this.#marks.at(-1)?.ordinal ?? 0) + 1;
    const isNear = at.timeMs - (this.#marks.at(-2)?.timeMs ?? 0) <= this.#stepMs;
    if (!isBoundary && !this.#keepsLastMark && isNear) this.#marks.pop();
    this.#marks.push({ index: at.index, revision: at.revision, timeMs: at.timeMs, ordinal });
    this.#keepsLastMark = isBoundary;
  }
}
