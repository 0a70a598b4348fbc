import { crc32 } from "node:zlib";
import type { FrontState, ToCore } from "../../../core/contract/core-link.js";
import { ServiceLevel } from "../../../core/contract/service-level.js";
import { type FailoverPorts, type RefusableCall, Refusals } from "./refusals.js";
import { RefusedRequests } from "./refused-requests.js";
import { requiresLeader, retryHabitOf } from "./retry-habit.js";
import { StreamFailover } from "./stream-failover.js";

/**
 * Carries out the member's service level. It refuses only clients that have asked for that, or that are known to try
 * again, and those for a bounded time. Every other client is treated as by etcd.
 * @see docs/decisions/0067-fault-masking.md
 */
export class ClientFailover {
  readonly streams: StreamFailover;
  readonly #refusals: Refusals;
  #requests = new RefusedRequests();

  constructor(front: Readonly<{ state: FrontState }>, ports: FailoverPorts) {
    this.#refusals = new Refusals(front, ports);
    this.streams = new StreamFailover(this.#refusals, ports.clock);
  }

  get isServing(): boolean {
    return this.#refusals.service.level === ServiceLevel.serving;
  }

  /** A degraded member stays ready: a health check would take it away from clients that have no other. */
  get canServe(): boolean {
    return this.#refusals.service.level < ServiceLevel.unavailable;
  }

  /** Refuses a request that has had no effect, unless its client is better off waiting. @returns true if refused. */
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

  /** Refuses the check with which Quorate's client and proxies decide whether their watches stay at this member. */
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
    // A degraded member may respond faster than a refused client returns. On a slow link, only a connection that lasts
    // pays for the refusals, and only once. On a full disk, only a request that would fail does.
    const { prospect, service, hasDiskSpace } = this.#refusals;
    const isSpared = service.cause === "disk-full" || isNewConnection || connection.wasPinned;
    if (prospect === "degraded" && isSpared && (hasDiskSpace || !addsData)) return false;
    const attempt = { content: crc32(message, crc32(call.path)), deadlineMs: call.deadlineMs, nowMs, isNewConnection };
    const verdict = this.#requests.judge(attempt, prospect);
    connection.count(verdict, nowMs);
    return verdict === "refused" || verdict === "refused-again";
  }
}
