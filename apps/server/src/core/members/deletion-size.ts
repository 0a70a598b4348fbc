import { keyRangeFromWire, type Mvcc } from "@quorate/mvcc";
import { DeleteRangeRequest, TxnRequest } from "@quorate/proto";
import { EntryField, viewEntry } from "../wire/entry-codec.js";

/** An estimate of what an entry deletes. */
export type DeletionSize = Readonly<{ keys: number; keyBytes: number }>;

/** The first keys of a range stand for the lengths of all. A range with no more keys does not count. */
const sampleKeys = 16;
const sampleBytes = 65_536;
const none: DeletionSize = { keys: 0, keyBytes: 0 };

type Store = Pick<Mvcc, "range">;

/** @param entry a `DeleteRange` or a `Txn`. Of a transaction, the branch that deletes more counts. */
export function deletionSizeOf(store: Store, entry: Uint8Array): DeletionSize {
  const { field, start, end } = viewEntry(entry);
  return field === EntryField.txn
    ? sizeOfTxn(store, TxnRequest.decode(entry, start, end))
    : sizeOfRange(store, DeleteRangeRequest.decode(entry, start, end));
}

function sizeOfRange(store: Store, { key, rangeEnd }: DeleteRangeRequest): DeletionSize {
  if (rangeEnd.length === 0) return none;
  const range = keyRangeFromWire(key, rangeEnd);
  const { count, records } = store.range({ range, keysOnly: true, limit: sampleKeys, bytesMax: sampleBytes });
  if (count <= sampleKeys) return none;
  const sampled = records.reduce((sum, { length }) => sum + length, 0);
  return { keys: count, keyBytes: (count * sampled) / records.length };
}

function sizeOfTxn(store: Store, { success, failure }: TxnRequest): DeletionSize {
  const [one, other] = [sizeOfBranch(store, success), sizeOfBranch(store, failure)];
  return one.keyBytes > other.keyBytes ? one : other;
}

function sizeOfBranch(store: Store, operations: TxnRequest["success"]): DeletionSize {
  let [keys, keyBytes] = [0, 0];
  for (const { request } of operations) {
    let size = none;
    if (request?.kind === "requestDeleteRange") size = sizeOfRange(store, request.value);
    else if (request?.kind === "requestTxn") size = sizeOfTxn(store, request.value);
    keys += size.keys;
    keyBytes += size.keyBytes;
  }
  return { keys, keyBytes };
}
