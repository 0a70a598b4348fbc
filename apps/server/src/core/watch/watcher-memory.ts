import type { KeyRange } from "@quorate/mvcc";
import type { CorePorts, Limits } from "../contract/core-options.js";
import { FairShare } from "../contract/fair-share.js";

/** What a watcher takes in the heap beside its keys. */
const watcherBytes = 800;
/** What a range takes in the interval tree, and what a stream takes here and in the transport. */
const spanBytes = 200;
const streamBytes = 4000;

export function watcherShare(limits: Limits, { memoryGauge }: Pick<CorePorts, "memoryGauge">): FairShare {
  return new FairShare({
    shareBytes: () => limits.heapShareBytes,
    hasPressure: () => (memoryGauge?.pressure() ?? "none") !== "none",
    countMax: limits.watchersMax ?? Number.POSITIVE_INFINITY,
    itemBytes: watcherBytes,
  });
}

/** The first watcher of a stream also pays for the stream. */
export function watcherBytesOf(range: KeyRange, { isFirst }: { isFirst: boolean }): number {
  const keyBytes = range.kind === "key" ? range.key.length : spanBytes + range.start.length + (range.end?.length ?? 0);
  return watcherBytes + keyBytes + (isFirst ? streamBytes : 0);
}
