import { chargeOfPut, latin1FromBytes, type PrefixIndex } from "@quorate/mvcc/internal";
import { PutRequest, type RequestOp, TxnRequest } from "@quorate/proto";
import { EntryField, type EntryView, loggedDepthMax } from "@quorate/state-machine";
import type { Quota } from "./quota-table.js";

/** What a write adds to the use of a quota. */
export type Demand = { readonly quota: Quota; bytes: number; keys: number };

/** What one put adds to each quota of its key. */
export type PutSize = (put: PutRequest) => Readonly<{ bytes: number; keys: number }>;

/** The puts of an entry, as the operations of a transaction. */
export function operationsOf(entry: Uint8Array, { field, start, end }: EntryView): readonly RequestOp[] {
  if (field === EntryField.put)
    return [{ request: { kind: "requestPut", value: PutRequest.decode(entry, start, end) } }];
  if (field !== EntryField.txn) return [];
  return [{ request: { kind: "requestTxn", value: TxnRequest.decode(entry, start, end, undefined, loggedDepthMax) } }];
}

/** The most that a put can add, whatever is applied before it. A put with `ignore_value` stores the old value again. */
export function largestSize(valueBytesMax: number): PutSize {
  return ({ key, value, ignoreValue }) => ({
    bytes: chargeOfPut(key.length, ignoreValue ? valueBytesMax : value.length),
    keys: 1,
  });
}

/**
 * The demands of some operations, with the innermost quota of a key first. A transaction's branch is not known before
 * apply, so for each quota the larger one counts. Deletions add nothing.
 */
export function demandsOf(operations: readonly RequestOp[], index: PrefixIndex<Quota>, sizeOf: PutSize): Demands {
  const demands = new Demands();
  for (const { request } of operations) {
    if (request?.kind === "requestPut") {
      let node = index.find(latin1FromBytes(request.value.key));
      if (node === undefined) continue;
      for (const size = sizeOf(request.value); node !== undefined; node = node.parent) demands.add(node.value, size);
    } else if (request?.kind === "requestTxn") {
      const larger = demandsOf(request.value.success, index, sizeOf);
      for (const other of demandsOf(request.value.failure, index, sizeOf).values()) {
        const demand = larger.getOrInsert(other.quota, other);
        demand.bytes = Math.max(demand.bytes, other.bytes);
        demand.keys = Math.max(demand.keys, other.keys);
      }
      for (const demand of larger.values()) demands.add(demand.quota, demand);
    }
  }
  return demands;
}

export class Demands extends Map<Quota, Demand> {
  add(quota: Quota, { bytes, keys }: ReturnType<PutSize>): void {
    const demand = this.getOrInsert(quota, { quota, bytes: 0, keys: 0 });
    demand.bytes += bytes;
    demand.keys += keys;
  }
}
