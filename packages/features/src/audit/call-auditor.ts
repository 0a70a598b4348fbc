import { type ApiLayer, callerOf, type LabeledPeer } from "@quorate/api/grpc";
import { joinHostPort, VarintReader } from "@quorate/common/internal";
import { anonymousCaller, type Caller } from "@quorate/core/contract";
import { ResponseHeader, WatchResponse } from "@quorate/proto";
import { txnMessagesMax } from "@quorate/state-machine";
import { Code, type GrpcServices, type StreamCall, type UnaryCall } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { type AuditedMethod, auditedMethods, type RequestFacts, watchMethod } from "./methods.js";

/** A request has arrived. It is reported before its handler runs, which may revoke its token or its lease. */
export type AuditedRequest = Readonly<{
  id: number;
  method: string;
  caller: Caller;
  address: string;
  certificate: string | undefined;
  facts: RequestFacts;
}>;

export type Outcome = Readonly<{ code: number; error?: string | undefined; revision?: number | undefined }>;

/** What a thread that serves clients reports to the audit log. */
export type AuditEvent = AuditedRequest | Readonly<{ id: number; outcome: Outcome }>;

type AuditedCall = {
  readonly method: AuditedMethod;
  /** The IDs of the requests that have no outcome yet, oldest first. The handler holds as many, and limits them. */
  readonly open: number[];
  hasRequests: boolean;
  error: string | undefined;
};

/** Where a call keeps its state. An entry in a `WeakMap` for each call would slow down every garbage collection. */
const auditState = Symbol("audit");
type ObservedCall = CallInfo & { [auditState]?: AuditedCall };

/** The fixed part of a public error. The reason that may follow can quote the request. */
const fixedError = /^(?:etcdserver|quorate): (?:mvcc: )?[^:]*/;
/** A response that creates or refuses a watcher is shorter than this. */
const createdBytesMax = 1024;

/**
 * Observes the calls of one thread, whichever protocol has carried them. The outcome of a request is reported with the
 * first bytes of its response, so a client cannot hide a read by stalling or cancelling it.
 *
 * It replaces methods of the registry and of each call. That way the handlers and the transport do no work for an audit
 * log on a member that has none, and a new handler cannot forget it.
 */
export class CallAuditor {
  readonly #methods = auditedMethods();
  readonly #report: (event: AuditEvent) => void;
  readonly #mayGetLine: (facts: RequestFacts) => boolean;
  #lastId = 0;
  #api: ApiLayer | undefined;

  /** @param mayGetLine saves the work for requests that the log would leave out anyway. */
  constructor(report: (event: AuditEvent) => void, mayGetLine: (facts: RequestFacts) => boolean = () => true) {
    this.#report = report;
    this.#mayGetLine = mayGetLine;
  }

  /** Call it before any other interceptor or handler is registered. */
  attach(services: GrpcServices, api: ApiLayer): void {
    this.#api = api;
    services.intercept((call) => void this.#begin(call as UnaryCall & StreamCall));
    const audited =
      <Call extends CallInfo>(handler: (call: Call, message: Uint8Array) => void) =>
      (call: Call, message: Uint8Array): void => {
        this.#received(call, message);
        return handler(call, message);
      };
    const [unary, serverStream] = [services.unary.bind(services), services.serverStream.bind(services)];
    services.unary = (path, handler) => unary(path, audited(handler));
    services.serverStream = (path, handler) => serverStream(path, audited(handler));
  }

  /** A call has ended. @param response the response of a unary call, unless it was sent in chunks. */
  ended(call: ObservedCall, code: number, response: readonly Uint8Array[] | undefined): void {
    const audited = call[auditState];
    if (audited === undefined) return;
    if (!audited.hasRequests) this.#open(call, audited, audited.method.unread);
    else if (audited.open.length === 0) return;
    // As in etcd, `Observe` ends without an error if its read is denied.
    const isUnanswered = code === Code.OK && response === undefined;
    const outcome = isUnanswered
      ? { code: Code.Unknown, error: "the stream ended without a response" }
      : { code, error: audited.error, revision: revisionOf(audited.method, response) };
    for (const id of audited.open.splice(0)) this.#report({ id, outcome });
  }

  /** The JSON gateway has refused a request before it became a call. */
  refused(path: string, peer: LabeledPeer, code: number): void {
    const method = this.#methods.get(path);
    if (method === undefined) return;
    const id = this.#reportRequest(method, peer, anonymousCaller, method.unread);
    this.#report({ id, outcome: { code } });
  }

  #begin(call: UnaryCall & StreamCall & ObservedCall): void {
    const method = this.#methods.get(call.path);
    if (method === undefined) return;
    const audited: AuditedCall = { method, open: [], hasRequests: false, error: undefined };
    call[auditState] = audited;
    const { fail, sendPiece, sendParts, onMessage } = call;
    call.fail = (status, trailers) => {
      audited.error = fixedError.exec(status.message)?.[0];
      fail.call(call, status, trailers);
    };
    call.sendPiece = (parts, restBytes) => {
      if (method.name !== watchMethod) this.#responded(audited, parts);
      return sendPiece.call(call, parts, restBytes);
    };
    if (call.kind === "unary") return;
    call.sendParts = (parts) => {
      this.#responded(audited, parts);
      return sendParts.call(call, parts);
    };
    call.onMessage = (callback) =>
      onMessage.call(call, (message) => {
        this.#received(call, message);
        return callback(message);
      });
  }

  #received(call: ObservedCall, message: Uint8Array): void {
    const audited = call[auditState];
    const facts = audited?.method.describe(message, txnMessagesMax((this.#api as ApiLayer).limits.txnOperationsMax));
    if (audited !== undefined && facts !== undefined) this.#open(call, audited, facts);
  }

  #open(call: CallInfo, audited: AuditedCall, facts: RequestFacts): void {
    audited.hasRequests = true;
    // A stream needs all of its requests, to match them with its responses.
    if (call.kind === "unary" && !this.#mayGetLine(facts)) return;
    audited.open.push(this.#reportRequest(audited.method, call.peer, callerOf(this.#api as ApiLayer, call), facts));
  }

  #reportRequest({ name }: AuditedMethod, peer: LabeledPeer, caller: Caller, facts: RequestFacts): number {
    const id = ++this.#lastId;
    const address = peer.remotePort === 0 ? "unix" : joinHostPort(peer.remoteAddress, peer.remotePort);
    this.#report({ id, method: name, caller, address, certificate: peer.commonName ?? peer.label, facts });
    return id;
  }

  /** A stream answers its requests in order. Further responses, such as events, belong to no request. */
  #responded({ method, open }: AuditedCall, parts: readonly Uint8Array[]): void {
    if (open.length === 0) return;
    const outcome =
      method.name === watchMethod ? watchOutcomeOf(parts) : { code: Code.OK, revision: revisionOf(method, parts) };
    if (outcome !== undefined) this.#report({ id: open.shift() as number, outcome });
  }
}

/** The revision in the header with which a response begins. */
function revisionOf({ hasHeader }: AuditedMethod, parts: readonly Uint8Array[] | undefined): number | undefined {
  const start = parts?.[0];
  if (!hasHeader || start?.[0] !== 0x0a) return undefined;
  const reader = new VarintReader(start, 1);
  const end = reader.next() + reader.at;
  return end <= start.length ? Number(ResponseHeader.decode(start, reader.at, end).revision) || undefined : undefined;
}

/** @returns undefined unless the response answers a request to create a watcher. */
function watchOutcomeOf(parts: readonly Uint8Array[]): Outcome | undefined {
  if (parts.reduce((bytes, { length }) => bytes + length, 0) > createdBytesMax) return undefined;
  const { header, created, canceled, cancelReason } = WatchResponse.decode(Buffer.concat(parts));
  if (!created) return undefined;
  if (!canceled) return { code: Code.OK, revision: Number(header?.revision) };
  const [, name, error = cancelReason] = /^rpc error: code = (\w+) desc = (.*)/.exec(cancelReason) ?? [];
  return { code: Code[name as keyof typeof Code] ?? Code.Unknown, error };
}
