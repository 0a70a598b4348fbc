import type { LeaseId } from "@quorate/common";
import type { KeyVolume, Mvcc } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { DeleteRangeRequest, TxnRequest } from "@quorate/proto";
import { EntryField, viewEntry } from "@quorate/state-machine";

/** A range or a lease with no more keys counts as empty: small deletions must work on a full disk. */
const smallKeysMax = 16;
const none: KeyVolume = { keys: 0, bytes: 0 };

type Store = Pick<Mvcc, "count" | "keyVolume" | "leasedKeys">;

/**
 * Estimates the number and the total length of the keys that an entry deletes.
 * @param entry a `DeleteRange` or a `Txn`. Of a transaction, the branch that deletes more counts.
 */
export function deletionSizeOf(store: Store, entry: Uint8Array): KeyVolume {
  const { field, start, end } = viewEntry(entry);
  return field === EntryField.txn
    ? sizeOfTxn(store, TxnRequest.decode(entry, start, end))
    : sizeOfRange(store, DeleteRangeRequest.decode(entry, start, end));
}

/** False for a lease whose revocation is a small deletion. */
export function hasManyKeys(store: Store, lease: LeaseId): boolean {
  let count = 0;
  for (const _ of store.leasedKeys(lease)) if (++count > smallKeysMax) return true;
  return false;
}

function sizeOfRange(store: Store, { key, rangeEnd }: DeleteRangeRequest): KeyVolume {
  if (rangeEnd.length === 0) return none;
  const range = keyRangeFromWire(key, rangeEnd);
  const keys = store.count(range);
  if (keys <= smallKeysMax) return none;
  const estimate = store.keyVolume(range);
  return { keys, bytes: (estimate.bytes * keys) / Math.max(estimate.keys, 1) };
}

function sizeOfTxn(store: Store, { success, failure }: TxnRequest): KeyVolume {
  const [one, other] = [sizeOfBranch(store, success), sizeOfBranch(store, failure)];
  return one.bytes > other.bytes ? one : other;
}

function sizeOfBranch(store: Store, operations: TxnRequest["success"]): KeyVolume {
  let [keys, bytes] = [0, 0];
  for (const { request } of operations) {
    let size = none;
    if (request?.kind === "requestDeleteRange") size = sizeOfRange(store, request.value);
    else if (request?.kind === "requestTxn") size = sizeOfTxn(store, request.value);
    keys += size.keys;
    bytes += size.bytes;
  }
  return { keys, bytes };
}
