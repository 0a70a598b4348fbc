import {
  type Clock,
  type LeaseId,
  type MemberId,
  PeerError,
  type PeerNetwork,
  type SpanContext,
  type Timer,
} from "@quorate/common";
import type { LeaseExpiry, LeaseRequestSpan, LeaseSpans, Lessor } from "@quorate/lease";
import { type Fault, MessageBuilder } from "@quorate/state-machine";
import type { Caller } from "../contract/core-link.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Leadership } from "../lead/leadership.js";
import { decodeTrace, encodeTrace } from "../peers/message-batch.js";
import { encodePeerRequest, PeerRequestKind, type PeerRequests } from "../peers/peer-requests.js";
import { AdmissionSlots } from "../respond/admission-slots.js";
import type { Flows } from "../schedule/flows.js";
import type { WorkAccount } from "../schedule/scheduler.js";
import { type LeaseKeyLists, tooManyKeys } from "./lease-key-lists.js";
import {
  decodeLeasePayload,
  encodeLeasePayload,
  leasePayloadBytes,
  readSeconds,
  secondsToBytes,
} from "./lease-payload.js";

/** The delay before a request is retried. */
const retryMs = 50;
/** The most renewals and TTL lookups in flight. A link to a peer allows 1,024 requests of all kinds. */
const inFlightMax = { renewals: 640, lookups: 320 };

/** The result of a lease request, or its error. */
export type LeaseResult<Result> = { result: Result } | { fault: Fault };

/** Undefined if this member cannot serve the request now, so that it must be retried. */
type LeaderResult = LeaseResult<Uint8Array> | undefined;

/** `account` is the client and request to which the time for listing keys is charged. */
type TimeToLiveRequest = Readonly<{ lease: LeaseId; wantsKeys: boolean; account: WorkAccount }>;

/** A lease request that the leader has to serve. */
type LeaderRequest = {
  readonly serial: number;
  readonly payload: Uint8Array;
  readonly account: WorkAccount;
  /** Limits the requests of its kind in flight. It needs one of these slots before it is sent to another member. */
  readonly slots: AdmissionSlots<LeaderRequest>;
  readonly span: LeaseRequestSpan | undefined;
  readonly deadlineMs: number;
  /** Serves the request at this member, if it leads. */
  serveLocally(respond: (response: LeaderResult) => void): void;
  respond(response: LeaseResult<Uint8Array>): void;
  /** The leader whose response is outstanding. */
  sentTo: MemberId | undefined;
};

type ForwardingDependencies = Readonly<{
  member: MemberId;
  requests: Pick<PendingRequests, "recheckPermission">;
  /**
   * `isReady`: this member has published its name and URLs through the log, so it has reached a quorum since its start.
   */
  publishMember: Readonly<{ isReady: boolean }>;
  leadership: Leadership;
  lessor: Pick<Lessor, "timeToLive">;
  leaseExpiry: LeaseExpiry;
  leaseKeys: LeaseKeyLists;
  flows: Flows;
  peerRequests: PeerRequests;
  spans?: LeaseSpans | undefined;
}>;

/**
 * Forwards lease renewals and TTL lookups to the leader, the only member that tracks expiry times. As in etcd, a
 * request waits while there is no leader. It is retried when it or its response is lost, when the leader cannot serve
 * it, and when the leader changes.
 */
export class LeaseForwarding {
  readonly #dependencies: ForwardingDependencies;
  readonly #network: PeerNetwork | undefined;
  readonly #clock: Clock;
  readonly timeoutMs: number;
  readonly #onRenewed: () => void;
  readonly #pending = new Set<LeaderRequest>();
  #retry: Timer | undefined;
  readonly #renewals = new AdmissionSlots<LeaderRequest>(inFlightMax.renewals, () => 1);
  readonly #lookups = new AdmissionSlots<LeaderRequest>(inFlightMax.lookups, () => 1);

  constructor(
    dependencies: ForwardingDependencies,
    options: { requestTimeoutMs: number },
    ports: { clock: Clock; observe: Pick<CoreObserver, "leaseRenewed">; network?: PeerNetwork | undefined },
  ) {
    this.#dependencies = dependencies;
    this.#network = ports.network;
    this.#clock = ports.clock;
    this.#onRenewed = () => ports.observe.leaseRenewed();
    this.timeoutMs = options.requestTimeoutMs;
    const account = { flow: dependencies.flows.internal, request: undefined };
    dependencies.peerRequests.register(PeerRequestKind.leaseRenew, (payload) =>
      this.#servePeer("renew", payload, (respond) => this.#renewLocally(decodeLeasePayload(payload).lease, respond)),
    );
    dependencies.peerRequests.register(PeerRequestKind.leaseTimeToLive, (payload) =>
      this.#servePeer("time-to-live", payload, (respond) =>
        this.#timeToLiveLocally({ ...decodeLeasePayload(payload), account }, respond),
      ),
    );
  }

  get timeoutError(): Fault {
    return { code: this.#dependencies.leadership.leader === undefined ? "server/no-leader" : "server/timed-out" };
  }

  /** The number of pending requests. */
  get size(): number {
    return this.#pending.size;
  }

  /** Renews a lease. @param respond gets the granted TTL in seconds, or 0 for an unknown or expired lease. */
  renew(
    { serial, lease, caller }: Readonly<{ serial: number; lease: LeaseId; caller: Caller }>,
    trace: SpanContext | undefined,
    respond: (response: LeaseResult<number>) => void,
  ): void {
    const span = trace && this.#dependencies.spans?.request("renew", trace, lease);
    const granted = this.#dependencies.leaseExpiry.renewNow(lease);
    if (granted !== undefined) {
      this.#onRenewed();
      span?.end({ ttlSeconds: granted });
      return respond({ result: granted });
    }
    this.#send({
      serial,
      payload: encodePeerRequest(PeerRequestKind.leaseRenew, encodeLeasePayload(lease)),
      account: { flow: this.#dependencies.flows.of(caller), request: undefined },
      slots: this.#renewals,
      span,
      serveLocally: (response) => this.#renewLocally(lease, response),
      respond: (response) => {
        const outcome = "fault" in response ? response : secondsOf(response.result);
        span?.end("fault" in outcome ? { fault: outcome.fault.code } : { ttlSeconds: outcome.result });
        respond(outcome);
      },
    });
  }

  /**
   * Looks up a lease's remaining TTL.
   * @param pendingRequest its `sinceMs` is when the request's timeout began, if not now.
   * @param respond gets the encoded `LeaseTimeToLiveResponse` without its header.
   */
  timeToLive(
    pendingRequest: TimeToLiveRequest & Readonly<{ serial: number; sinceMs?: number | undefined }>,
    trace: SpanContext | undefined,
    respond: (response: LeaseResult<Uint8Array>) => void,
  ): void {
    const { lease, wantsKeys, sinceMs } = pendingRequest;
    const span = trace && this.#dependencies.spans?.request("time-to-live", trace, lease);
    this.#send(
      {
        payload: encodePeerRequest(PeerRequestKind.leaseTimeToLive, encodeLeasePayload(lease, wantsKeys)),
        serial: pendingRequest.serial,
        account: pendingRequest.account,
        slots: this.#lookups,
        serveLocally: (response) => this.#timeToLiveLocally(pendingRequest, response),
        span,
        respond: (response) => {
          span?.end("fault" in response ? { fault: response.fault.code } : {});
          respond(response);
        },
      },
      sinceMs,
    );
  }

  stop(): void {
    this.#retry?.cancel();
    for (const leaderRequest of [...this.#pending].reverse())
      this.#end(leaderRequest, { fault: { code: "server/stopped" } });
  }

  #send(leaderRequest: Omit<LeaderRequest, "deadlineMs" | "sentTo">, sinceMs = this.#clock.monotonicMs()): void {
    const sent: LeaderRequest = { ...leaderRequest, deadlineMs: sinceMs + this.timeoutMs, sentTo: undefined };
    this.#pending.add(sent);
    this.#try(sent);
  }

  #try(leaderRequest: LeaderRequest): void {
    const { leadership, member } = this.#dependencies;
    const network = this.#network;
    const remainingMs = leaderRequest.deadlineMs - this.#clock.monotonicMs();
    const fault = this.#dependencies.requests.recheckPermission(leaderRequest.serial);
    if (fault !== undefined) return this.#end(leaderRequest, { fault });
    // A member that has not reached a quorum since its start may have outdated users and roles, so the request waits.
    const leader = this.#dependencies.publishMember.isReady ? leadership.leader : undefined;
    if (remainingMs <= 0) return this.#end(leaderRequest, { fault: this.timeoutError });
    this.#retryLater();
    leaderRequest.sentTo = leader;
    if (leader === undefined) return;
    const markForRetry = (): void => {
      if (leaderRequest.sentTo === leader) leaderRequest.sentTo = undefined;
    };
    if (leader === member) {
      leaderRequest.serveLocally((response) =>
        response === undefined ? markForRetry() : this.#end(leaderRequest, response),
      );
    } else if (network !== undefined) {
      if (!leaderRequest.slots.tryAcquire(leaderRequest)) {
        // Only the timer ends requests that have waited for a slot. Otherwise each would admit the next, recursively.
        const maySend = (): boolean =>
          leadership.leader === leader && leaderRequest.deadlineMs > this.#clock.monotonicMs();
        return leaderRequest.slots.wait(leaderRequest, () => (maySend() ? this.#try(leaderRequest) : markForRetry()));
      }
      const forwardSpan = leaderRequest.span?.forward(leader);
      const payload =
        forwardSpan === undefined
          ? leaderRequest.payload
          : Buffer.concat([leaderRequest.payload, encodeTrace(forwardSpan.context)]);
      const pendingRequest = network.ask(leader, payload, { timeoutMs: remainingMs });
      if (forwardSpan !== undefined)
        pendingRequest.then(
          () => forwardSpan.end(),
          () => forwardSpan.end({ fault: "server/no-response" }),
        );
      pendingRequest.then(
        (result) => this.#end(leaderRequest, { result }),
        // Any other error is retried until the deadline.
        (error) => (isTooManyKeys(error) ? this.#end(leaderRequest, { fault: tooManyKeys }) : markForRetry()),
      );
    }
  }

  #end(leaderRequest: LeaderRequest, response: LeaseResult<Uint8Array>): void {
    if (!this.#pending.delete(leaderRequest)) return;
    leaderRequest.slots.release(leaderRequest);
    leaderRequest.respond(response);
  }

  #retryLater(): void {
    this.#retry ??= this.#clock.after(retryMs, () => {
      this.#retry = undefined;
      for (const leaderRequest of [...this.#pending]) {
        const isInFlight =
          leaderRequest.sentTo !== undefined && leaderRequest.sentTo === this.#dependencies.leadership.leader;
        if (!isInFlight || leaderRequest.deadlineMs <= this.#clock.monotonicMs()) this.#try(leaderRequest);
      }
      if (this.#pending.size > 0) this.#retryLater();
    });
  }

  #renewLocally(lease: LeaseId, respond: (response: LeaderResult) => void): void {
    this.#dependencies.leaseExpiry.renew(lease, (ttlSeconds) => {
      if (ttlSeconds !== undefined && ttlSeconds > 0) this.#onRenewed();
      respond(ttlSeconds === undefined ? undefined : { result: secondsToBytes(ttlSeconds) });
    });
  }

  #timeToLiveLocally(
    { lease, wantsKeys, account }: TimeToLiveRequest,
    respond: (response: LeaderResult) => void,
  ): void {
    const { leaseExpiry, leaseKeys } = this.#dependencies;
    leaseExpiry.whenReadable((isReadable) => {
      if (!isReadable) return respond(undefined);
      if (!wantsKeys) return respond({ result: this.#encodeTimeToLive(lease) });
      leaseKeys.read(lease, account, (keys) => {
        if ("fault" in keys) return respond(keys);
        if (!leaseExpiry.canServe) return respond(undefined);
        respond({ result: Buffer.concat([this.#encodeTimeToLive(lease), ...keys.result]) });
      });
    });
  }

  /** The `LeaseTimeToLiveResponse` without its header and keys. An unknown lease has a TTL of -1. */
  #encodeTimeToLive(id: LeaseId): Uint8Array {
    const message = new MessageBuilder().int64(2, id);
    const found = this.#dependencies.lessor.timeToLive(id, this.#clock.monotonicMs());
    if (found === undefined) return message.int64(3, -1n).take();
    return message.number(3, found.remainingSeconds).number(4, found.grantedSeconds).take();
  }

  /** Serves the request of another member. If this member cannot serve it now, it rejects, and the sender retries. */
  #servePeer(
    operation: "renew" | "time-to-live",
    payload: Uint8Array,
    serveLocally: (respond: (response: LeaderResult) => void) => void,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const trace = payload.length > leasePayloadBytes ? decodeTrace(payload.subarray(leasePayloadBytes)) : undefined;
      const span = trace && this.#dependencies.spans?.request(operation, trace, decodeLeasePayload(payload).lease);
      serveLocally((response) => {
        span?.end(response === undefined ? { fault: "server/not-leader" } : {});
        if (response !== undefined && "result" in response) resolve(response.result);
        else reject(new Error(response?.fault.code ?? "server/not-leader"));
      });
    });
  }
}

function isTooManyKeys(error: unknown): boolean {
  return (
    error instanceof PeerError && error.fault.code === "peer/refused" && error.fault.reason.includes(tooManyKeys.code)
  );
}

function secondsOf(bytes: Uint8Array): LeaseResult<number> {
  const result = readSeconds(bytes);
  return result === undefined ? { fault: { code: "server/timed-out" } } : { result };
}
