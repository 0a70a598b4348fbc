// Two clusters that have continued one timeline leave two branches, which a restore names as ID/1 and ID/2. A timeline
// is the history of one cluster in a backup archive. A request link is the index and digest of the latest client
// request in a log. Request IDs are unique, so equal links mean equal histories.
import { indexBeforeFork } from "../archive/forks.js";
import type { Overlap } from "../archive/log-summary.js";
import { ArchiveError } from "../archive-error.js";
import { type RequestLink, lastRequestLink, type Segment } from "../format/content.js";
import type { SegmentName } from "../format/names.js";
import { describeMark, noSuchPointError } from "./problem.js";
import type { PrefetchedSegment } from "./read-ahead.js";

export function parseTimelineName(name: string | undefined): { id: string | undefined; branch: 0 | 1 | undefined } {
  const [, id = name, number] = /^(.*)\/([12])$/.exec(name ?? "") ?? [];
  return { id, branch: number === undefined ? undefined : number === "1" ? 0 : 1 };
}

export function forkError(timeline: string, fork: Overlap): ArchiveError {
  const choices = fork.map(({ at }, n) => `--timeline=${timeline}/${n + 1} is the one that has ${describeMark(at)}`);
  return noSuchPointError(
    `two clusters have written to timeline ${timeline}, as after a disk was cloned; choose one: ${choices.join("; ")}; --timeline=${timeline} --to-index=${indexBeforeFork(fork)} is their last common point`,
  );
}

/** Picks the segments of one branch from those of both. */
export class BranchFilter {
  /** The segment with which the branch leaves the other one. */
  readonly first: SegmentName;
  /** The names of the segments offered so far, of either branch. */
  readonly #seen = new Set<string>();
  #hasBegun = false;

  constructor(first: SegmentName) {
    this.first = first;
  }

  /**
   * @param link the branch's request link as of entry `index`.
   * @returns the segment if it continues the branch.
   * @throws ArchiveError for a damaged or lost segment, because it may be this branch's.
   */
  async select(fetched: PrefetchedSegment, index: number, link: RequestLink | undefined): Promise<Segment | undefined> {
    this.#seen.add(fetched.name);
    this.#hasBegun ||= fetched.name === this.first.name;
    if (!this.#hasBegun) return undefined;
    const segment = await fetched.read();
    const { previous } = segment.metadata;
    if (fetched.firstIndex > index + 1 && previous !== undefined && !this.#seen.has(previous))
      throw new ArchiveError({ code: "archive/missing", object: previous });
    if (fetched.at.index <= index || fetched.firstIndex > index + 1) return undefined;
    const found = lastRequestLink(segment.metadata.link, segment.entries, index);
    return link === undefined || found?.digest === link.digest ? segment : undefined;
  }
}
