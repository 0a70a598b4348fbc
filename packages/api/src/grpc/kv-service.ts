// The KV service, where every read and write enters the server.
//
// A handler decodes its request only to validate it. It runs the checks in etcd's order, so that a request with several
// problems gets the same error as on etcd. A read then goes as a query to the core, the part of a member that runs
// Raft, apply and reads. A write is not encoded again: the client's bytes are wrapped in a log entry with a request ID
// (`serial`) and proposed. When the entry is applied, the ID leads back to the waiting call.
import type { ToCore } from "@quorate/core/contract";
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
  type Fault,
  isReadOnly,
  isSerializable,
  newestRevisionOf,
  putCost,
  rangeQueryFromWire,
  type ServerFault,
  txnCost,
  txnMessagesMax,
} from "@quorate/state-machine";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import { callerOf, clientDescriptionOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import type { Routes } from "./failover/rejectable-routes.js";

const service = "/etcdserverpb.KV/";
/** Writes are rejected while more entries than this are committed but not yet applied. */
const applyBacklogMax = 5000;

/** Registers the methods of the KV service. */
export function registerKv(services: Routes, api: ApiLayer): void {
  services.unary(`${service}Range`, (call, encodedRequest) => range(api, call, encodedRequest));
  services.unary(`${service}Put`, (call, encodedRequest) => put(api, call, encodedRequest));
  services.unary(`${service}DeleteRange`, (call, encodedRequest) => deleteRange(api, call, encodedRequest));
  services.unary(`${service}Txn`, (call, encodedRequest) => txn(api, call, encodedRequest));
  services.unary(`${service}Compact`, (call, encodedRequest) => compact(api, call, encodedRequest));
  services.serverStream(`${service}RangeStream`, (call, encodedRequest) => rangeStream(api, call, encodedRequest));
}

function range(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, RangeRequest, encodedRequest);
  if (request === undefined) return;
  // As in etcd, a learner serves only serializable reads.
  if (api.state.isLearner && !request.serializable) return api.fail(call, { code: "server/learner" });
  const fault = checkRange(request);
  if (fault !== undefined) return api.fail(call, fault);
  const query = rangeQueryFromWire(request);
  const trace = call.span?.spanContext();
  const caller = callerOf(api, call);
  const { serializable } = request;
  sendToCore(api, call, { kind: "range", serial: api.register(call), caller, query, serializable, trace });
}

function rangeStream(api: ApiLayer, call: StreamCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, RangeRequest, encodedRequest);
  if (request === undefined) return;
  const fault = checkRangeStream(request);
  if (fault !== undefined) return streamChunks.fail(call, fault);
  const query = rangeQueryFromWire(request);
  const caller = callerOf(api, call);
  const trace = call.span?.spanContext();
  streamChunks.open(api, call, (serial) => {
    api.link.send({ kind: "range-stream", serial, caller, query, serializable: request.serializable, trace });
  });
}

function put(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, PutRequest, encodedRequest);
  if (request === undefined) return;
  const fault = checkQuota(api, putCost(request)) ?? checkPut(request);
  if (fault !== undefined) return api.fail(call, fault);
  // `roomAroundMessage` is the number of spare bytes on either side of the request in the transport's buffer.
  propose(api, call, EntryField.put, encodedRequest, call.roomAroundMessage, request.ignoreValue);
}

function deleteRange(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, DeleteRangeRequest, encodedRequest);
  if (request === undefined) return;
  const fault = checkDeleteRange(request);
  if (fault !== undefined) return api.fail(call, fault);
  propose(api, call, EntryField.deleteRange, encodedRequest, 0, request.rangeEnd.length > 0);
}

function txn(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, TxnRequest, encodedRequest, txnMessagesMax(api.limits.txnOperationsMax));
  if (request === undefined) return;
  const fault: ServerFault | undefined =
    checkQuota(api, txnCost(request)) ?? checkTxn(request, api.limits.txnOperationsMax);
  if (fault !== undefined) return api.fail(call, fault);
  if (!isReadOnly(request))
    return propose(api, call, EntryField.txn, encodedRequest, call.roomAroundMessage, mayTouchManyBytes(request));
  const serializable = isSerializable(request);
  const trace = call.span?.spanContext();
  const newestRevision = serializable ? newestRevisionOf(request) : undefined;
  const fields = { request: new Uint8Array(encodedRequest), serializable, newestRevision, trace };
  sendToCore(api, call, { kind: "read-txn", serial: api.register(call), caller: callerOf(api, call), ...fields });
}

/**
 * Whether a transaction may read or write much more than its own size: it has a key range, or a put that reuses a
 * value.
 */
function mayTouchManyBytes({ compare, success, failure }: TxnRequest): boolean {
  return (
    compare.some(({ rangeEnd }) => rangeEnd.length > 0) ||
    success.some(opMayTouchManyBytes) ||
    failure.some(opMayTouchManyBytes)
  );
}

function opMayTouchManyBytes({ request }: RequestOp): boolean {
  if (request === undefined) return false;
  if (request.kind === "requestPut") return request.value.ignoreValue;
  return request.kind === "requestTxn" ? mayTouchManyBytes(request.value) : request.value.rangeEnd.length > 0;
}

function compact(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, CompactionRequest, encodedRequest);
  if (request === undefined) return;
  propose(api, call, EntryField.compaction, encodedRequest);
}

/**
 * Wraps a request in a log entry, with its bytes as the client sent them, and proposes the entry.
 * @param field the type of the request, a value of `EntryField`.
 * @param paddingBytes spare bytes on either side of `encodedRequest`, in which the entry can be built without a copy.
 * @param coversRange whether applying the request may touch much more data than the request holds.
 */
export function propose(
  api: ApiLayer,
  call: UnaryCall,
  field: number,
  encodedRequest: Uint8Array,
  paddingBytes = 0,
  coversRange = false,
): void {
  if (api.state.applyBacklog > applyBacklogMax) return api.fail(call, { code: "server/too-many-requests" });
  const serial = api.ids.next();
  const entry = encodeEntry(field, encodedRequest, { proposer: api.ids.proposer, serial }, paddingBytes);
  // With authentication enabled, its errors take precedence, so the core checks the size after the credentials.
  if (entry.length > api.limits.requestBytesMax && !api.state.isAuthEnabled)
    return api.fail(call, { code: "server/request-too-large" } satisfies Fault);
  api.registerWithId(serial, call);
  const trace = call.span?.spanContext();
  const caller = callerOf(api, call);
  sendToCore(api, call, {
    kind: "propose",
    serial,
    caller,
    entry,
    trace,
    client: clientDescriptionOf(call),
    coversRange,
  });
}

/** Sends a request to the core. The call keeps a reference to it for the slow-request log line. */
function sendToCore(api: ApiLayer, call: UnaryCall, request: ToCore): void {
  call.context = request;
  api.link.send(request);
}

/**
 * Rejects a write for which memory, disk space or the quota is lacking, and raises the NOSPACE alarm for the quota. A
 * request that adds no data always passes.
 */
export function checkQuota(api: ApiLayer, costBytes: number): ServerFault | undefined {
  const { databaseBytes, quotaBytes, hasFreeSpace } = api.state;
  if (costBytes > 0 && !api.state.hasMemory) return { code: "server/too-many-requests" };
  // A full disk affects only this member, so it does not raise the cluster-wide alarm.
  if (costBytes > 0 && !hasFreeSpace) return { code: "server/no-space" };
  if (costBytes === 0 || quotaBytes === undefined || databaseBytes + costBytes < quotaBytes) return undefined;
  api.link.send({ kind: "raise-no-space" });
  return { code: "server/no-space" };
}
