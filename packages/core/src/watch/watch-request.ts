import type { Revision } from "@quorate/common";
import { compareBytes } from "@quorate/common";
import type { KeyRange } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { WatchCreateRequest_FilterType as FilterType, type WatchCreateRequest } from "@quorate/proto";
import { requestedRevision } from "@quorate/state-machine";

const zero = new Uint8Array([0]);

/** The validated settings of a new watcher. */
export type WatchPlan = Readonly<{
  range: KeyRange;
  startRevision: Revision | undefined;
  noPut: boolean;
  noDelete: boolean;
  /** `prev_kv`: each event includes the key's previous value. */
  previous: boolean;
  progressNotify: boolean;
  fragment: boolean;
}>;

/**
 * Validates a `WatchCreateRequest` and checks the client's permission, in etcd's order.
 * @returns the watcher's settings, or etcd's message for the error.
 */
export function planWatch(
  request: WatchCreateRequest,
  findRejection: (range: KeyRange) => string | undefined,
): WatchPlan | { reason: string } {
  if (request.startRevision < 0n) return { reason: "etcdserver: mvcc: required revision has been compacted" };
  const key = request.key.length === 0 ? zero : request.key.slice();
  const rangeEnd = request.rangeEnd.slice();
  const isKeyOrUnbounded = rangeEnd.length === 0 || compareBytes(rangeEnd, zero) === 0;
  const range = keyRangeFromWire(key, rangeEnd);
  const rejection = findRejection(range);
  if (rejection !== undefined) return { reason: rejection };
  if (!isKeyOrUnbounded && compareBytes(key, rangeEnd) >= 0) return { reason: "mvcc: watcher range is empty" };
  return {
    range,
    startRevision: requestedRevision(request.startRevision),
    noPut: request.filters.includes(FilterType.NOPUT),
    noDelete: request.filters.includes(FilterType.NODELETE),
    previous: request.prevKv,
    progressNotify: request.progressNotify,
    fragment: request.fragment,
  };
}
