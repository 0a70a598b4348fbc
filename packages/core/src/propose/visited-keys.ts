import type { LeaseId } from "@quorate/common";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { DeleteRangeRequest, LeaseRevokeRequest, TxnRequest } from "@quorate/proto";
import { EntryField, viewEntry } from "@quorate/state-machine";

export type KeyCounter = Pick<Mvcc, "count" | "leasedKeys">;
type Range = Readonly<{ key: Uint8Array; rangeEnd: Uint8Array }>;

/** Only this many ranges of a transaction are counted. The rest are extrapolated. */
const countedRangesMax = 16;
/** A lease's keys can only be counted one by one. One with more than `counted` is assumed to have `assumed`. */
const leaseKeys = { counted: 256, assumed: 16_384 };

/** Estimates how many keys the apply of an entry compares or deletes as parts of a range or a lease. */
export function visitedKeysOf(store: KeyCounter, entry: Uint8Array): number {
  const { field, start, end } = viewEntry(entry);
  try {
    if (field === EntryField.txn) return keysIn(store, [...rangesOf(TxnRequest.decode(entry, start, end))]);
    if (field === EntryField.deleteRange) return keysIn(store, [DeleteRangeRequest.decode(entry, start, end)]);
    if (field !== EntryField.leaseRevoke) return 0;
    let count = 0;
    for (const _ of store.leasedKeys(LeaseRevokeRequest.decode(entry, start, end).ID as LeaseId))
      if (++count > leaseKeys.counted) return leaseKeys.assumed;
    return count;
  } catch (error) {
    if (error instanceof MvccError) return 0; // Apply will meet the same error, and report it.
    throw error;
  }
}

/** Reads are left out, because their responses are built after apply, as scheduled client work. */
function* rangesOf({ compare, success, failure }: TxnRequest): Generator<Range> {
  yield* compare.filter(({ rangeEnd }) => rangeEnd.length > 0);
  for (const { request } of [...success, ...failure]) {
    if (request?.kind === "requestTxn") yield* rangesOf(request.value);
    else if (request?.kind === "requestDeleteRange" && request.value.rangeEnd.length > 0) yield request.value;
  }
}

function keysIn(store: KeyCounter, ranges: readonly Range[]): number {
  const counted = ranges.slice(0, countedRangesMax);
  const keys = counted.reduce((sum, { key, rangeEnd }) => sum + store.count(keyRangeFromWire(key, rangeEnd)), 0);
  return counted.length === 0 ? 0 : (keys * ranges.length) / counted.length;
}
