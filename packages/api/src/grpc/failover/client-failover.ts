import { crc32 } from "node:zlib";
import { type ApiState, ServiceLevel, type ToCore } from "@quorate/core/contract";
import { type FailoverPorts, type RejectableCall, FailoverRejections } from "./rejections.js";
import { RejectedRequests } from "./rejected-requests.js";
import { requiresLeader, retryBehaviorOf } from "./retry-behavior.js";
import { StreamFailover } from "./stream-failover.js";

/**
 * Sends clients to other members while this member is faulty, by rejecting their calls with a retryable error. The core
 * decides the *service level*, which says how impaired the member is, and this class enforces it. It rejects only
 * clients that have opted in, and, for a bounded time, clients that are known to retry. All others wait, as on etcd.
 * @see contributing/decisions/0067-fault-masking.md
 */
export class ClientFailover {
  readonly streams: StreamFailover;
  readonly #rejections: FailoverRejections;
  #requests = new RejectedRequests();

  constructor(api: Readonly<{ state: ApiState }>, ports: FailoverPorts) {
    this.#rejections = new FailoverRejections(api, ports);
    this.streams = new StreamFailover(this.#rejections, ports.clock);
  }

  /** True while the member has no fault, so that no call is rejected. Compare `canServe`. */
  get isServing(): boolean {
    return this.#rejections.service.level === ServiceLevel.serving;
  }

  /**
   * A degraded member still reports ready, because a failed health check would hide it from clients that have no other.
   */
  get canServe(): boolean {
    return this.#rejections.service.level < ServiceLevel.unavailable;
  }

  /**
   * Rejects a request that has had no effect, unless its client is better off waiting. With `addsData`, the request
   * needs disk space. @returns true if rejected.
   */
  reject(call: RejectableCall, encodedRequest: Uint8Array, { addsData }: Readonly<{ addsData: boolean }>): boolean {
    return this.#shouldReject(call, encodedRequest, addsData) && this.#rejections.fail(call);
  }

  /** Refuses a call that is waiting for the core, if it is a client's linearizable read. */
  rejectWaiting(waiting: Readonly<{ context?: unknown }>): void {
    const request = waiting.context as ToCore | undefined;
    if ((request?.kind !== "range" && request?.kind !== "read-txn") || request.serializable) return;
    const call = waiting as RejectableCall;
    if (this.#rejections.mayFailOver(call)) this.#rejections.fail(call);
  }

  /**
   * Rejects the `MemberList` call by which Quorate's client and proxies check whether their watches should stay here.
   */
  rejectLeaderCheck(call: RejectableCall): boolean {
    // "moves": the client has declared in a header that it has another endpoint.
    const isCheck = requiresLeader(call) && retryBehaviorOf(call) === "moves";
    return isCheck && this.#rejections.service.level >= ServiceLevel.movingWatches && this.#rejections.fail(call);
  }

  serviceChanged(): void {
    if (this.isServing) {
      this.#requests = new RejectedRequests();
      this.#rejections.reset();
    }
    this.streams.serviceChanged();
  }

  #shouldReject(call: RejectableCall, encodedRequest: Uint8Array, addsData: boolean): boolean {
    const retryBehavior = retryBehaviorOf(call);
    // A client that "moves" has opted in. "retries" is etcd's Go client, which may have no other endpoint.
    if (retryBehavior !== "retries") return retryBehavior === "moves";
    const nowMs = this.#rejections.nowMs;
    const isNewConnection = this.#rejections.isNewConnection(call);
    const connection = this.#rejections.connectionOf(call);
    // A connection is pinned to this member if most of its rejected requests have come back.
    if (connection.isPinned(nowMs)) return false;
    // A degraded member may respond faster than a rejected client can retry. On a slow link, a rejection pays off only
    // for a long-lived connection that was never pinned. On a full disk, it pays off only for a request that would fail
    // here.
    const { outlook, service, hasFreeSpace } = this.#rejections;
    const isExempt = service.cause === "disk-full" || isNewConnection || connection.wasPinned;
    if (outlook === "degraded" && isExempt && (hasFreeSpace || !addsData)) return false;
    const attempt = {
      checksum: crc32(encodedRequest, crc32(call.path)),
      deadlineMs: call.deadlineMs,
      nowMs,
      isNewConnection,
    };
    // The verdict "returned" accepts the request, because it has kept coming back to this member.
    const verdict = this.#requests.decide(attempt, outlook);
    connection.record(verdict, nowMs);
    return verdict === "refused" || verdict === "refused-again";
  }
}
