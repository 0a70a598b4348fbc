import type { Revision } from "@quorate/common";
import type { DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from "@quorate/proto";
import { requestedRevision } from "../wire/from-wire.js";
import type { ServerFault } from "../server-fault.js";
import { findOverlap } from "./txn-overlap.js";

const lastSortOrder = 2;
const lastSortTarget = 4;

/**
 * How many messages a transaction may contain at all depths; an operation is two, and a comparison
 * one. etcd limits each level only, so 1.5 MB can hold 200,000 operations, and they take a hundred
 * times that much memory on every member. This admits any transaction of two levels by default.
 */
export function txnMessagesMax(operationsMax: number): number {
  return 512 * Math.max(operationsMax, 128);
}

/**
 * Validates a range request, in etcd's order.
 * @returns the first error, or undefined.
 */
export function checkRange(request: RangeRequest): ServerFault | undefined {
  if (request.key.length === 0) return { code: "server/empty-key" };
  const hasKnownSort =
    request.sortOrder >= 0 &&
    request.sortOrder <= lastSortOrder &&
    request.sortTarget >= 0 &&
    request.sortTarget <= lastSortTarget;
  return hasKnownSort ? undefined : { code: "server/invalid-sort" };
}

/** Validates a streamed range, which supports neither custom sort orders nor revision filters. */
export function checkRangeStream(request: RangeRequest): ServerFault | undefined {
  const fault = checkRange(request);
  if (fault !== undefined) return fault;
  const isDefaultOrder = request.sortOrder === 0 || (request.sortOrder === 1 && request.sortTarget === 0);
  if (!isDefaultOrder) return { code: "server/range-stream-sort" };
  const isFiltered =
    request.minModRevision !== 0n ||
    request.maxModRevision !== 0n ||
    request.minCreateRevision !== 0n ||
    request.maxCreateRevision !== 0n;
  return isFiltered ? { code: "server/range-stream-filter" } : undefined;
}

/** Validates a put request, in etcd's order. */
export function checkPut(request: PutRequest): ServerFault | undefined {
  if (request.key.length === 0) return { code: "server/empty-key" };
  if (request.ignoreValue && request.value.length !== 0) return { code: "server/value-provided" };
  if (request.ignoreLease && request.lease !== 0n) return { code: "server/lease-provided" };
  return undefined;
}

export function checkDeleteRange(request: DeleteRangeRequest): ServerFault | undefined {
  return request.key.length === 0 ? { code: "server/empty-key" } : undefined;
}

/** Validates a transaction at every depth, and then checks each branch for overlapping writes. */
export function checkTxn(request: TxnRequest, operationsMax: number): ServerFault | undefined {
  return checkTxnArguments(request, operationsMax) ?? findOverlap(request.success) ?? findOverlap(request.failure);
}

/** @param budget what the enclosing transactions have left of `--max-txn-ops`. */
function checkTxnArguments(request: TxnRequest, budget: number): ServerFault | undefined {
  const operations = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (operations > budget) return { code: "server/too-many-operations" };
  for (const compare of request.compare) if (compare.key.length === 0) return { code: "server/empty-key" };
  for (const branch of [request.success, request.failure]) {
    for (const operation of branch) {
      const fault = checkOperation(operation, budget - operations);
      if (fault !== undefined) return fault;
    }
  }
  return undefined;
}

function checkOperation(operation: RequestOp, budget: number): ServerFault | undefined {
  const request = operation.request;
  switch (request?.kind) {
    case "requestRange":
      return checkRange(request.value);
    case "requestPut":
      return checkPut(request.value);
    case "requestDeleteRange":
      return checkDeleteRange(request.value);
    case "requestTxn":
      return checkTxnArguments(request.value, budget);
    case undefined:
      return { code: "server/key-not-found" };
  }
}

/**
 * True when the transaction only reads: every operation at the top is a range. One without
 * operations only compares, so it reads.
 */
export function isReadOnly(request: TxnRequest): boolean {
  return everyOperation(request, (operation) => operation.request?.kind === "requestRange");
}

/**
 * True when every range of a transaction that only reads may be answered without asking a quorum.
 */
export function isSerializable(request: TxnRequest): boolean {
  return everyOperation(
    request,
    (operation) => operation.request?.kind === "requestRange" && operation.request.value.serializable,
  );
}

/** The newest revision that a range at the top of a transaction names. */
export function newestRevisionOf(request: TxnRequest): Revision | undefined {
  let newest = 0n;
  for (const branch of [request.success, request.failure]) {
    for (const { request: opRequest } of branch) {
      if (opRequest?.kind === "requestRange" && opRequest.value.revision > newest) newest = opRequest.value.revision;
    }
  }
  return requestedRevision(newest);
}

function everyOperation(request: TxnRequest, holds: (operation: RequestOp) => boolean): boolean {
  return request.success.every(holds) && request.failure.every(holds);
}
