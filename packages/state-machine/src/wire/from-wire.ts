import type { LeaseId, Revision } from "@quorate/common";
import type { RangeQuery, Write } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import type { PutRequest, RangeRequest } from "@quorate/proto";

const orders = ["none", "ascend", "descend"] as const;
const targets = ["key", "version", "create", "mod", "value"] as const;
const safeIntegerMax = BigInt(Number.MAX_SAFE_INTEGER);

/**
 * Reads a revision a client asks for. Any int64 is legal: zero and below mean "the latest", a huge
 * one "in the future".
 */
export function requestedRevision(value: bigint): Revision | undefined {
  if (value <= 0n) return undefined;
  return Number(value > safeIntegerMax ? safeIntegerMax : value) as Revision;
}

/** Reads a limit or a revision filter a client sets: zero and below switch it off. */
export function requestedBound(value: bigint): number | undefined {
  return requestedRevision(value);
}

/**
 * Converts an int64 revision that is only compared, and clamps it to the safe integers. All values below -1 become -2.
 */
export function clampedRevision(value: bigint): Revision {
  return Number(value > safeIntegerMax ? safeIntegerMax : value < -2n ? -2n : value) as Revision;
}

/** Reads a lease a client names; 0 means none. */
export function requestedLease(value: bigint): LeaseId | undefined {
  return value === 0n ? undefined : (value as LeaseId);
}

/** A client's put as the store understands it. */
export function putFromWire(request: PutRequest): Write & { kind: "put" } {
  const lease = request.ignoreLease ? "keep" : requestedLease(request.lease);
  return { kind: "put", key: request.key, value: request.ignoreValue ? "keep" : request.value, lease };
}

const noBytes = new Uint8Array(0);
const byKey = { order: "none", target: "key" } as const;

/**
 * Converts a client's range request to the store's query. The keys are copied, so that the query does not keep a
 * socket's buffer in memory.
 */
export function rangeQueryFromWire(request: RangeRequest): RangeQuery {
  return {
    // Most requests are for a single key, and their empty range end needs no copy.
    range: keyRangeFromWire(
      new Uint8Array(request.key),
      request.rangeEnd.length === 0 ? noBytes : request.rangeEnd.slice(),
    ),
    revision: requestedRevision(request.revision),
    limit: requestedBound(request.limit),
    sort: sortFromWire(request),
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    minMod: revisionFilter(request.minModRevision),
    maxMod: revisionFilter(request.maxModRevision),
    minCreate: revisionFilter(request.minCreateRevision),
    maxCreate: revisionFilter(request.maxCreateRevision),
  };
}

function sortFromWire({ sortOrder, sortTarget }: RangeRequest): RangeQuery["sort"] {
  if (sortOrder === 0 && sortTarget === 0) return byKey;
  return { order: orders[sortOrder] ?? "none", target: targets[sortTarget] ?? "key" };
}

/**
 * A filter of 0 is off. A negative one is on: as a lower bound it lets everything through, as an
 * upper bound nothing.
 */
function revisionFilter(value: bigint): Revision | undefined {
  if (value === 0n) return undefined;
  const bounded = value > safeIntegerMax ? safeIntegerMax : value < -safeIntegerMax ? -safeIntegerMax : value;
  return Number(bounded) as Revision;
}
