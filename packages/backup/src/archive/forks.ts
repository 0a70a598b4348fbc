// Detects forks. A clone of a member's disk has the same IDs and the same log as the original, so both can continue
// one timeline, which is the history of one cluster in a backup archive. Their log segments then hold different entries
// under the same indexes.
//
// A request link is the index and digest of the latest client request in a log. Request IDs are unique, so equal links
// mean equal histories.
import { Readable } from "node:stream";
import { lastRequestLink } from "../format/content.js";
import type { Overlap } from "./log-summary.js";
import { type Archive, readSegment, unlessCorruptOrMissing } from "./objects.js";

const comparisonConcurrency = 4;

/** @returns the first overlap whose segments belong to different histories. */
export async function findFork(archive: Archive, overlaps: readonly Overlap[]): Promise<Overlap | undefined> {
  if (overlaps.length === 0) return undefined;
  const isFork = async (overlap: Overlap): Promise<boolean> => {
    const [earlier, later] = await Promise.all(
      // Takes each segment's link as of the last entry (`at`) of the earlier one. `metadata.link` is the link from
      // before the segment, and applies if the segment has no request up to there.
      overlap.map(async (name) => {
        const segment = await unlessCorruptOrMissing(readSegment(archive, name));
        return segment && lastRequestLink(segment.metadata.link, segment.entries, overlap[0].at.index);
      }),
    );
    archive.onProgress?.();
    return earlier !== undefined && later !== undefined && earlier.digest !== later.digest;
  };
  return Readable.from(overlaps)
    .filter(isFork, { concurrency: comparisonConcurrency })
    .find(() => true);
}

/** The last entry that both histories surely share. */
export const indexBeforeFork = ([earlier, later]: Overlap): number =>
  Math.min(earlier.firstIndex, later.firstIndex) - 1;
