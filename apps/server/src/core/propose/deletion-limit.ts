import { keyRangeFromWire, type Mvcc } from "@quorate/mvcc";
import { DeleteRangeRequest, TxnRequest } from "@quorate/proto";
import { EntryField, viewEntry } from "../wire/entry-codec.js";

/** What a deleted key takes until it is flushed, measured with short keys. */
const deletedKeyBytes = 1200;
/** No key takes less of the database than this. */
const storedKeyBytesMin = 32;

type Store = Pick<Mvcc, "count" | "size" | "headBytes">;

/**
 * True for an entry that deletes more keys than fit into `bytesMax`. An entry is applied whole and
 * in memory, so once it is committed it would exhaust the member, and again at each restart.
 */
export function deletesTooMuch(store: Store, entry: Uint8Array, bytesMax: number): boolean {
  const keysMax = bytesMax / deletedKeyBytes;
  if (store.size().inUseBytes + store.headBytes() < keysMax * storedKeyBytesMin) return false;
  const { field, start, end } = viewEntry(entry);
  if (field === EntryField.txn) return keysOfTxn(store, TxnRequest.decode(entry.subarray(start, end))) > keysMax;
  if (field !== EntryField.deleteRange) return false;
  return keysOf(store, DeleteRangeRequest.decode(entry.subarray(start, end))) > keysMax;
}

function keysOf(store: Store, { key, rangeEnd }: DeleteRangeRequest): number {
  return rangeEnd.length === 0 ? 1 : store.count(keyRangeFromWire(key, rangeEnd));
}

/** The keys that the larger branch deletes. */
function keysOfTxn(store: Store, { success, failure }: TxnRequest): number {
  const keysOfBranch = (operations: TxnRequest["success"]): number => {
    let keys = 0;
    for (const { request } of operations) {
      if (request?.kind === "requestDeleteRange") keys += keysOf(store, request.value);
      else if (request?.kind === "requestTxn") keys += keysOfTxn(store, request.value);
    }
    return keys;
  };
  return Math.max(keysOfBranch(success), keysOfBranch(failure));
}
