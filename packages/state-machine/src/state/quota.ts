import type { Mvcc } from "@quorate/mvcc";
import type { PutRequest, RequestOp, TxnRequest } from "@quorate/proto";

/** What a write counts for besides its key and value, in bytes. */
export const putOverheadBytes = 256;

/** What a put counts for against the quota, in bytes. */
export function putCost(request: PutRequest): number {
  return putOverheadBytes + request.key.length + request.value.length;
}

/** The quota cost of a transaction, which is that of its more expensive branch. Only puts count. */
export function txnCost(request: TxnRequest): number {
  return Math.max(branchCost(request.success), branchCost(request.failure));
}

function branchCost(operations: readonly RequestOp[]): number {
  let cost = 0;
  for (const { request } of operations) {
    if (request?.kind === "requestPut") cost += putCost(request.value);
    else if (request?.kind === "requestTxn") cost += txnCost(request.value);
  }
  return cost;
}

/** What a lease grant counts for against the quota, in bytes. */
export const leaseGrantCost = 64;

/** The size that counts against the quota: the database file plus the unflushed write buffer. */
export function databaseBytesOf(mvcc: Mvcc): number {
  // `chargedBytes` is the size of the file, with very compressible records counted at their original size.
  return mvcc.chargedBytes() + mvcc.writeBufferBytes();
}
