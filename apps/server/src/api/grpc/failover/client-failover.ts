import { crc32 } from "node:zlib";
import type { ApiState, ToCore } from "../../../core/contract/core-link.js";
import { ServiceLevel } from "../../../core/contract/service-level.js";
import { type FailoverPorts, type RefusableCall, Refusals } from "./refusals.js";
import { RefusedRequests } from "./refused-requests.js";
import { requiresLeader, retryHabitOf } from "./retry-habit.js";
import { StreamFailover } from "./stream-failover.js";

/**
 * Sends clients to other members while this member is faulty, by rejecting their calls with a retryable error. The core
 * decides the *service level*, which says how impaired the member is, and this class enforces it. It rejects only
 * clients that have opted in, and, for a bounded time, clients that are known to retry. All others wait, as on etcd.
 * @see docs/decisions/0067-fault-masking.md
 */
export class ClientFailover {
  readonly streams: StreamFailover;
  readonly #refusals: Refusals;
  #requests = new RefusedRequests();

  constructor(front: Readonly<{ state: ApiState }>, ports: FailoverPorts) {
    this.#refusals = new Refusals(front, ports);
    this.streams = new StreamFailover(this.#refusals, ports.clock);
  }

  get isServing(): boolean {
    return this.#refusals.service.level === ServiceLevel.serving;
  }

  /**
   * A degraded member still reports ready, because a failed health check would hide it from clients that have no other.
   */
  get canServe(): boolean {
    return this.#refusals.service.level < ServiceLevel.unavailable;
  }

  /** Rejects a request that has had no effect, unless its client is better off waiting. @returns true if rejected. */
  refuse(call: RefusableCall, message: Uint8Array, { addsData }: Readonly<{ addsData: boolean }>): boolean {
    return this.#shouldRefuse(call, message, addsData) && this.#refusals.fail(call);
  }

  /** Refuses a call that is waiting for the core, if it is a client's linearizable read. */
  refuseWaiting(waiting: Readonly<{ context?: unknown }>): void {
    const asked = waiting.context as ToCore | undefined;
    if ((asked?.kind !== "range" && asked?.kind !== "read-txn") || asked.serializable) return;
    const call = waiting as RefusableCall;
    if (this.#refusals.mayMove(call)) this.#refusals.fail(call);
  }

  /**
   * Rejects the `MemberList` call by which Quorate's client and proxies check whether their watches should stay here.
   */
  refuseCheck(call: RefusableCall): boolean {
    const isCheck = requiresLeader(call) && retryHabitOf(call) === "moves";
    return isCheck && this.#refusals.service.level >= ServiceLevel.movingWatches && this.#refusals.fail(call);
  }

  serviceChanged(): void {
    if (this.isServing) {
      this.#requests = new RefusedRequests();
      this.#refusals.forget();
    }
    this.streams.serviceChanged();
  }

  #shouldRefuse(call: RefusableCall, message: Uint8Array, addsData: boolean): boolean {
    const habit = retryHabitOf(call);
    if (habit !== "retries") return habit === "moves";
    const nowMs = this.#refusals.nowMs;
    const isNewConnection = this.#refusals.isNewConnection(call);
    const connection = this.#refusals.connectionOf(call);
    if (connection.isPinned(nowMs)) return false;
    // A degraded member may respond faster than a rejected client can retry. On a slow link, a rejection pays off only
    // for
    // a long-lived connection that was never pinned. On a full disk, it pays off only for a request that would fail
    // here.
    const { prospect, service, hasDiskSpace } = this.#refusals;
    const isSpared = service.cause === "disk-full" || isNewConnection || connection.wasPinned;
    if (prospect === "degraded" && isSpared && (hasDiskSpace || !addsData)) return false;
    const attempt = { content: crc32(message, crc32(call.path)), deadlineMs: call.deadlineMs, nowMs, isNewConnection };
    const verdict = this.#requests.judge(attempt, prospect);
    connection.count(verdict, nowMs);
    return verdict === "refused" || verdict === "refused-again";
  }
}
