import type { KeyRange } from "@quorate/mvcc";
import type { CorePorts, Limits } from "../contract/core-options.js";
import { FairShare } from "../contract/fair-share.js";

/** The heap size of a watcher, excluding its keys. */
const watcherBytes = 800;
/** The heap size of a range in the interval tree, and that of a stream here and in the transport. */
const intervalBytes = 200;
const streamBytes = 4000;

/** The part of the memory budget that watchers may use. Beyond it, the client with the most is rejected first. */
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
  const keyBytes =
    range.kind === "key" ? range.key.length : intervalBytes + range.start.length + (range.end?.length ?? 0);
  return watcherBytes + keyBytes + (isFirst ? streamBytes : 0);
}
