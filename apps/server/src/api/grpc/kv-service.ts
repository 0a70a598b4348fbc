// The KV service, where every read and write enters the server.
//
// A handler decodes its request only to validate it. It runs the checks in etcd's order, so that a request with several
// problems gets the same error as on etcd. A read then goes to the core as a query. A write is not encoded again: the
// client's bytes are wrapped in a log entry with a request ID (`serial`) and proposed. When the entry is applied, the
// ID leads back to the waiting call.
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from "@quorate/proto";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkRangeStream,
  checkTxn,
  encodeEntry,
  EntryField,
  type ErrorDetail,
  isReadOnly,
  isSerializable,
  newestRevisionOf,
  putCost,
  rangeQueryFromWire,
  type ServerErrorDetail,
  txnCost,
  txnMessagesMax,
} from "@quorate/state-machine";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import type { ToCore } from "../../core/contract/core-link.js";
import { callerOf, clientOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type Front } from "./front.js";
import type { Routes } from "./failover/refusable-routes.js";

const service = "/etcdserverpb.KV/";
/** Writes are rejected while more entries than this are committed but not yet applied. */
const applyBacklogMax = 5000;

/** Registers the methods of the KV service. */
export function registerKv(services: Routes, front: Front): void {
  services.unary(`${service}Range`, (call, message) => range(front, call, message));
  services.unary(`${service}Put`, (call, message) => put(front, call, message));
  services.unary(`${service}DeleteRange`, (call, message) => deleteRange(front, call, message));
  services.unary(`${service}Txn`, (call, message) => txn(front, call, message));
  services.unary(`${service}Compact`, (call, message) => compact(front, call, message));
  services.serverStream(`${service}RangeStream`, (call, message) => rangeStream(front, call, message));
}

function range(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, RangeRequest, message);
  if (request === undefined) return;
  // As in etcd, a learner serves only serializable reads.
  if (front.state.isLearner && !request.serializable) return front.fail(call, { code: "server/learner" });
  const fault = checkRange(request);
  if (fault !== undefined) return front.fail(call, fault);
  const query = rangeQueryFromWire(request);
  const trace = call.span?.spanContext();
  const caller = callerOf(front, call);
  const { serializable } = request;
  ask(front, call, { kind: "range", serial: front.expect(call), caller, query, serializable, trace });
}

function rangeStream(front: Front, call: StreamCall, message: Uint8Array): void {
  const request = decodeRequest(call, RangeRequest, message);
  if (request === undefined) return;
  const fault = checkRangeStream(request);
  if (fault !== undefined) return streamChunks.fail(call, fault);
  const query = rangeQueryFromWire(request);
  const caller = callerOf(front, call);
  const trace = call.span?.spanContext();
  streamChunks.open(front, call, (serial) => {
    front.link.send({ kind: "range-stream", serial, caller, query, serializable: request.serializable, trace });
  });
}

function put(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, PutRequest, message);
  if (request === undefined) return;
  const fault = findQuotaFault(front, putCost(request)) ?? checkPut(request);
  if (fault !== undefined) return front.fail(call, fault);
  propose(front, call, EntryField.put, message, call.roomAroundMessage, request.ignoreValue);
}

function deleteRange(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, DeleteRangeRequest, message);
  if (request === undefined) return;
  const fault = checkDeleteRange(request);
  if (fault !== undefined) return front.fail(call, fault);
  propose(front, call, EntryField.deleteRange, message, 0, request.rangeEnd.length > 0);
}

function txn(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, TxnRequest, message, txnMessagesMax(front.limits.txnOperationsMax));
  if (request === undefined) return;
  const fault: ServerErrorDetail | undefined =
    findQuotaFault(front, txnCost(request)) ?? checkTxn(request, front.limits.txnOperationsMax);
  if (fault !== undefined) return front.fail(call, fault);
  if (!isReadOnly(request))
    return propose(front, call, EntryField.txn, message, call.roomAroundMessage, hasRange(request));
  const serializable = isSerializable(request);
  const trace = call.span?.spanContext();
  const newestRevision = serializable ? newestRevisionOf(request) : undefined;
  const asked = { request: new Uint8Array(message), serializable, newestRevision, trace };
  ask(front, call, { kind: "read-txn", serial: front.expect(call), caller: callerOf(front, call), ...asked });
}

/**
 * Whether a transaction may read or write much more than its own size: it has a key range, or a put that reuses a
 * value.
 */
function hasRange({ compare, success, failure }: TxnRequest): boolean {
  return compare.some(({ rangeEnd }) => rangeEnd.length > 0) || success.some(isRange) || failure.some(isRange);
}

function isRange({ request }: RequestOp): boolean {
  if (request === undefined) return false;
  if (request.kind === "requestPut") return request.value.ignoreValue;
  return request.kind === "requestTxn" ? hasRange(request.value) : request.value.rangeEnd.length > 0;
}

function compact(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, CompactionRequest, message);
  if (request === undefined) return;
  propose(front, call, EntryField.compaction, message);
}

/**
 * Wraps a request in a log entry, with its bytes as the client sent them, and proposes the entry.
 * @param field the type of the request, a value of `EntryField`.
 * @param room spare bytes on either side of `body`, in which the entry can be built without a copy.
 * @param coversRange whether applying the request may touch much more data than the request holds.
 */
export function propose(
  front: Front,
  call: UnaryCall,
  field: number,
  body: Uint8Array,
  room = 0,
  coversRange = false,
): void {
  if (front.state.applyBacklog > applyBacklogMax) return front.fail(call, { code: "server/too-many-requests" });
  const serial = front.ids.next();
  const entry = encodeEntry(field, body, { proposer: front.ids.proposer, serial }, room);
  // With authentication enabled, its errors take precedence, so the core checks the size after the credentials.
  if (entry.length > front.limits.requestBytesMax && !front.state.isAuthEnabled)
    return front.fail(call, { code: "server/request-too-large" } satisfies ErrorDetail);
  front.expectAs(serial, call);
  const trace = call.span?.spanContext();
  const caller = callerOf(front, call);
  ask(front, call, { kind: "propose", serial, caller, entry, trace, client: clientOf(call), coversRange });
}

/** Sends a request to the core. The call keeps a reference to it for the slow-request log line. */
function ask(front: Front, call: UnaryCall, question: ToCore): void {
  call.context = question;
  front.link.send(question);
}

/**
 * Rejects a write for which memory, disk space or the quota is lacking, and raises the NOSPACE alarm for the quota. A
 * request that adds no data always passes.
 */
export function findQuotaFault(front: Front, cost: number): ServerErrorDetail | undefined {
  const { databaseBytes, quotaBytes, hasFreeSpace: hasRoom } = front.state;
  if (cost > 0 && !front.state.hasMemory) return { code: "server/too-many-requests" };
  // A full disk affects only this member, so it does not raise the cluster-wide alarm.
  if (cost > 0 && !hasRoom) return { code: "server/no-space" };
  if (cost === 0 || quotaBytes === undefined || databaseBytes + cost < quotaBytes) return undefined;
  front.link.send({ kind: "raise-no-space" });
  return { code: "server/no-space" };
}
