import type { LeaseId } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseLeasesRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
} from "@quorate/proto";
import { EntryField, type ErrorDetail, leaseGrantCost } from "@quorate/state-machine";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type Front } from "./front.js";
import { findQuotaFault, propose } from "./kv-service.js";
import type { Routes } from "./failover/refusable-routes.js";

const service = "/etcdserverpb.Lease/";

/** The lease service. */
export function registerLease(services: Routes, front: Front): void {
  services.unary(`${service}LeaseGrant`, (call, message) => grant(front, call, message));
  services.unary(`${service}LeaseRevoke`, (call, message) => revoke(front, call, message));
  services.unary(`${service}LeaseTimeToLive`, (call, message) => timeToLive(front, call, message));
  services.unary(`${service}LeaseLeases`, (call, message) => list(front, call, message));
  services.bidi(`${service}LeaseKeepAlive`, (call) => new KeepAliveStream(front, call));
}

function grant(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, LeaseGrantRequest, message);
  if (request === undefined) return;
  const fault = findQuotaFault(front, leaseGrantCost);
  if (fault !== undefined) return front.fail(call, fault);
  if (request.ID !== 0n) return propose(front, call, EntryField.leaseGrant, message);
  const chosen = LeaseGrantRequest.encode({ TTL: request.TTL, ID: front.ids.nextLeaseId() });
  propose(front, call, EntryField.leaseGrant, chosen);
}

function revoke(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, LeaseRevokeRequest, message);
  if (request !== undefined) propose(front, call, EntryField.leaseRevoke, message, 0, true);
}

function timeToLive(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, LeaseTimeToLiveRequest, message);
  if (request === undefined) return;
  const serial = front.expectLong(call); // The core applies its own deadline, with a more specific error.
  front.link.send({
    ...{ kind: "lease-time-to-live", serial, caller: callerOf(front, call) },
    ...{ lease: request.ID as LeaseId, keys: request.keys, trace: call.span?.spanContext() },
  });
}

function list(front: Front, call: UnaryCall, message: Uint8Array): void {
  if (decodeRequest(call, LeaseLeasesRequest, message) === undefined) return;
  const trace = call.span?.spanContext();
  front.link.send({ kind: "lease-list", serial: front.expect(call), caller: callerOf(front, call), trace });
}

/** With more unanswered renewals than this, a stream is not read until some are answered. */
const waitingMax = 1000;

/** Renewals of one stream that the core works on at once. At a follower each takes a round trip to the leader. */
const askedMax = 64;

/** A renewal that was sent to the core, and its outcome once that is known. */
type Renewal = {
  readonly serial: number;
  readonly span: Span | undefined;
  outcome: { parts: readonly Uint8Array[] } | { fault: ErrorDetail } | undefined;
};

/**
 * Renews leases, and responds in request order. The stream ends when the client has half-closed it and all renewals are
 * answered.
 */
class KeepAliveStream {
  readonly #front: Front;
  readonly #call: StreamCall;
  #queue: LeaseId[] = [];
  /** The oldest first. */
  readonly #asked: Renewal[] = [];
  #isAsking = false;
  #isHalfClosed = false;

  constructor(front: Front, call: StreamCall) {
    this.#front = front;
    this.#call = call;
    front.joinStreams(this);
    front.failover.streams.join(call, (fault) => this.end(fault));
    call.onMessage((message) => this.#take(message));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      this.#next();
    });
    call.onCancel(() => this.#leave());
  }

  /** Ends the stream with an error, because the member stops or moves it. */
  end(fault: ErrorDetail): void {
    if (!this.#call.isOver) streamChunks.fail(this.#call, fault);
    this.#leave();
  }

  #take(message: Uint8Array): void {
    if (this.#call.isOver) return;
    const request = decodeRequest(this.#call, LeaseKeepAliveRequest, message);
    if (request === undefined) return this.#leave();
    this.#queue.push(request.ID as LeaseId);
    if (this.#queue.length + this.#asked.length > waitingMax) this.#call.pauseReading();
    this.#next();
  }

  /**
   * Sends finished responses in order, and passes queued renewals to the core. Most complete synchronously, so this
   * loops instead of recursing, which could overflow the stack.
   */
  #next(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    while (!this.#call.isOver) {
      const outcome = this.#asked[0]?.outcome;
      if (outcome !== undefined) {
        this.#asked.shift();
        if ("fault" in outcome) this.end(outcome.fault);
        else this.#call.sendParts(outcome.parts);
        continue;
      }
      if (this.#queue.length === 0 || this.#asked.length >= askedMax) break;
      const lease = this.#queue.shift() as LeaseId;
      if (this.#queue.length === waitingMax >> 1) this.#call.resumeReading();
      this.#ask(lease);
    }
    this.#isAsking = false;
    if (this.#asked.length > 0 || this.#call.isOver || !this.#isHalfClosed) return;
    this.#call.end();
    this.#leave();
  }

  #ask(lease: LeaseId): void {
    const span = this.#startTrace(lease);
    const settle = (outcome: Renewal["outcome"]): void => {
      renewal.outcome = outcome;
      if (outcome !== undefined && "fault" in outcome) span?.setAttribute("error.type", outcome.fault.code);
      span?.end();
      this.#next();
    };
    const serial = this.#front.expectChunks({
      chunk: (parts) => settle({ parts }),
      fail: (fault) => settle({ fault }),
    });
    const renewal: Renewal = { serial, span, outcome: undefined };
    this.#asked.push(renewal);
    const trace = span?.spanContext();
    this.#front.link.send({ kind: "lease-renew", serial, caller: callerOf(this.#front, this.#call), lease, trace });
  }

  /** A stream lasts for hours, so each renewal of a traced one is a trace of its own, linked to the stream. */
  #startTrace(lease: LeaseId): Span | undefined {
    const stream = this.#call.span;
    if (stream?.isRecording() !== true) return undefined;
    const links = [{ context: stream.spanContext() }];
    const attributes = { "lease.id": lease.toString(16) };
    return this.#front.tracer?.startSpan("core.keep-alive", { root: true, links, attributes });
  }

  /** Unregisters the stream and cancels its pending renewals. */
  #leave(): void {
    this.#front.leaveStreams(this);
    this.#queue = [];
    for (const { serial, span } of this.#asked.splice(0)) {
      this.#front.forgetChunks(serial);
      if (span?.isRecording() === true) span.end();
    }
  }
}
