import { chargeOfPut, type PrefixIndex } from "@quorate/mvcc/internal";
import { PutRequest, type RequestOp, TxnRequest } from "@quorate/proto";
import { EntryField, type EntryView, loggedDepthMax } from "@quorate/state-machine";
import type { Quota } from "./quota-table.js";

/** What a write adds to the use of a quota. */
export type Demand = { readonly quota: Quota; bytes: number; keys: number };
export type Demands = readonly Readonly<Demand>[];

/** What one put adds to each quota of its key. */
export type PutSize = (put: PutRequest) => Readonly<{ bytes: number; keys: number }>;

/** The most that a put can add, whatever is applied before it. A put with `ignore_value` stores the old value again. */
export function largestSize(valueBytesMax: number): PutSize {
  return ({ key, value, ignoreValue }) => ({
    bytes: chargeOfPut(key.length, ignoreValue ? valueBytesMax : value.length),
    keys: 1,
  });
}

/** The demands of an entry, with the innermost quota of a key first. Deletions add nothing. */
export function demandsOf(entry: Uint8Array, view: EntryView, index: PrefixIndex<Quota>, sizeOf: PutSize): Demand[] {
  const { field, start, end } = view;
  if (field === EntryField.put) return demandsOfPut(PutRequest.decode(entry, start, end), index, sizeOf);
  if (field !== EntryField.txn) return [];
  return [...demandsOfTxn(TxnRequest.decode(entry, start, end, undefined, loggedDepthMax), index, sizeOf)];
}

function demandsOfPut(put: PutRequest, index: PrefixIndex<Quota>, sizeOf: PutSize): Demand[] {
  const innermost = index.find(put.key);
  if (innermost === undefined) return [];
  const { bytes, keys } = sizeOf(put);
  const demands = [{ quota: innermost.value, bytes, keys }];
  for (let node = innermost.parent; node !== undefined; node = node.parent)
    demands.push({ quota: node.value, bytes, keys });
  return demands;
}

/** The branch is not known before apply, so for each quota the larger one counts. */
function demandsOfTxn({ success, failure }: TxnRequest, index: PrefixIndex<Quota>, sizeOf: PutSize): Iterable<Demand> {
  const larger = sumBranch(success, index, sizeOf);
  for (const other of sumBranch(failure, index, sizeOf).values()) {
    const demand = larger.getOrInsert(other.quota, other);
    demand.bytes = Math.max(demand.bytes, other.bytes);
    demand.keys = Math.max(demand.keys, other.keys);
  }
  return larger.values();
}

function sumBranch(operations: readonly RequestOp[], index: PrefixIndex<Quota>, sizeOf: PutSize): Map<Quota, Demand> {
  const sums = new Map<Quota, Demand>();
  const add = (demands: Iterable<Demand>): void => {
    for (const { quota, bytes, keys } of demands) {
      const sum = sums.getOrInsert(quota, { quota, bytes: 0, keys: 0 });
      sum.bytes += bytes;
      sum.keys += keys;
    }
  };
  for (const { request } of operations) {
    if (request?.kind === "requestPut") add(demandsOfPut(request.value, index, sizeOf));
    else if (request?.kind === "requestTxn") add(demandsOfTxn(request.value, index, sizeOf));
  }
  return sums;
}
