import type { LeaseId } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseLeasesRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
} from "@quorate/proto";
import { EntryField, type Fault, leaseGrantCost } from "@quorate/state-machine";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import { checkQuota, propose } from "./kv-service.js";
import type { Routes } from "./failover/rejectable-routes.js";

const service = "/etcdserverpb.Lease/";

/** The lease service. */
export function registerLease(services: Routes, api: ApiLayer): void {
  services.unary(`${service}LeaseGrant`, (call, encodedRequest) => grant(api, call, encodedRequest));
  services.unary(`${service}LeaseRevoke`, (call, encodedRequest) => revoke(api, call, encodedRequest));
  services.unary(`${service}LeaseTimeToLive`, (call, encodedRequest) => timeToLive(api, call, encodedRequest));
  services.unary(`${service}LeaseLeases`, (call, encodedRequest) => list(api, call, encodedRequest));
  services.bidi(`${service}LeaseKeepAlive`, (call) => new KeepAliveStream(api, call));
}

function grant(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, LeaseGrantRequest, encodedRequest);
  if (request === undefined) return;
  const fault = checkQuota(api, leaseGrantCost);
  if (fault !== undefined) return api.fail(call, fault);
  if (request.ID !== 0n) return propose(api, call, EntryField.leaseGrant, encodedRequest);
  const requestWithId = LeaseGrantRequest.encode({ TTL: request.TTL, ID: api.ids.nextLeaseId() });
  propose(api, call, EntryField.leaseGrant, requestWithId);
}

function revoke(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, LeaseRevokeRequest, encodedRequest);
  // The last argument says that the request may touch much more data than it holds: all keys of the lease.
  if (request !== undefined) propose(api, call, EntryField.leaseRevoke, encodedRequest, 0, true);
}

function timeToLive(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, LeaseTimeToLiveRequest, encodedRequest);
  if (request === undefined) return;
  const serial = api.registerWithoutTimeout(call); // The core applies its own deadline, with a more specific error.
  api.link.send({
    ...{ kind: "lease-time-to-live", serial, caller: callerOf(api, call) },
    ...{ lease: request.ID as LeaseId, keys: request.keys, trace: call.span?.spanContext() },
  });
}

function list(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  if (decodeRequest(call, LeaseLeasesRequest, encodedRequest) === undefined) return;
  const trace = call.span?.spanContext();
  api.link.send({ kind: "lease-list", serial: api.register(call), caller: callerOf(api, call), trace });
}

/** With more unanswered renewals than this, a stream is not read until some are answered. */
const pendingRenewalsMax = 1000;

/** Renewals of one stream that the core works on at once. At a follower each takes a round trip to the leader. */
const inFlightRenewalsMax = 64;

/** A renewal that was sent to the core, and its outcome once that is known. */
type Renewal = {
  /** The request ID, which pairs the core's response with this renewal. */
  readonly serial: number;
  readonly span: Span | undefined;
  outcome: { parts: readonly Uint8Array[] } | { fault: Fault } | undefined;
};

/**
 * Renews leases, and responds in request order. The stream ends when the client has half-closed it and all renewals are
 * answered.
 */
class KeepAliveStream {
  readonly #api: ApiLayer;
  readonly #call: StreamCall;
  #queue: LeaseId[] = [];
  /** The oldest first. */
  readonly #inFlight: Renewal[] = [];
  #isPumping = false;
  #isHalfClosed = false;

  constructor(api: ApiLayer, call: StreamCall) {
    this.#api = api;
    this.#call = call;
    api.addStream(this);
    // Lets the member end this stream during an outage, so that the client moves to another member.
    api.failover.streams.track(call, (fault) => this.end(fault));
    call.onMessage((encodedRequest) => this.#onRequest(encodedRequest));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#pump();
    });
    call.onCancel(() => this.#release());
  }

  /** Ends the stream with an error, because the member stops or moves it. */
  end(fault: Fault): void {
    if (!this.#call.isOver) streamChunks.fail(this.#call, fault);
    this.#release();
  }

  #onRequest(encodedRequest: Uint8Array): void {
    if (this.#call.isOver) return;
    const request = decodeRequest(this.#call, LeaseKeepAliveRequest, encodedRequest);
    if (request === undefined) return this.#release();
    this.#queue.push(request.ID as LeaseId);
    if (this.#queue.length + this.#inFlight.length > pendingRenewalsMax) this.#call.pauseReading();
    this.#pump();
  }

  /**
   * Sends finished responses in order, and passes queued renewals to the core. Most complete synchronously, so this
   * loops instead of recursing, which could overflow the stack.
   */
  #pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (!this.#call.isOver) {
      const outcome = this.#inFlight[0]?.outcome;
      if (outcome !== undefined) {
        this.#inFlight.shift();
        if ("fault" in outcome) this.end(outcome.fault);
        else this.#call.sendParts(outcome.parts);
        continue;
      }
      if (this.#queue.length === 0 || this.#inFlight.length >= inFlightRenewalsMax) break;
      const lease = this.#queue.shift() as LeaseId;
      if (this.#queue.length === pendingRenewalsMax >> 1) this.#call.resumeReading();
      this.#sendRenewal(lease);
    }
    this.#isPumping = false;
    if (this.#inFlight.length > 0 || this.#call.isOver || !this.#isHalfClosed) return;
    this.#call.end();
    this.#release();
  }

  #sendRenewal(lease: LeaseId): void {
    const span = this.#startTrace(lease);
    const settle = (outcome: Renewal["outcome"]): void => {
      renewal.outcome = outcome;
      if (outcome !== undefined && "fault" in outcome) span?.setAttribute("error.type", outcome.fault.code);
      span?.end();
      this.#pump();
    };
    const serial = this.#api.registerChunkReader({
      chunk: (parts) => settle({ parts }),
      fail: (fault) => settle({ fault }),
    });
    const renewal: Renewal = { serial, span, outcome: undefined };
    this.#inFlight.push(renewal);
    const trace = span?.spanContext();
    this.#api.link.send({ kind: "lease-renew", serial, caller: callerOf(this.#api, this.#call), lease, trace });
  }

  /** A stream lasts for hours, so each renewal of a traced one is a trace of its own, linked to the stream. */
  #startTrace(lease: LeaseId): Span | undefined {
    const stream = this.#call.span;
    if (stream?.isRecording() !== true) return undefined;
    const links = [{ context: stream.spanContext() }];
    const attributes = { "lease.id": lease.toString(16) };
    return this.#api.tracer?.startSpan("core.keep-alive", { root: true, links, attributes });
  }

  /** Unregisters the stream and cancels its pending renewals. */
  #release(): void {
    this.#api.removeStream(this);
    this.#queue = [];
    for (const { serial, span } of this.#inFlight.splice(0)) {
      this.#api.cancelChunkReader(serial);
      if (span?.isRecording() === true) span.end();
    }
  }
}
