import type { Clock } from "@quorate/common";
import { type ErrorDetail, publicError } from "@quorate/state-machine";
import type { PeerInfo, StreamCall } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import type { ApiState } from "../../../core/contract/core-link.js";
import type { CoreObserver } from "../../../core/contract/core-options.js";
import { type ServiceStatus, type ServiceCause, ServiceLevel } from "../../../core/contract/service-level.js";
import { RefusedConnection } from "./refused-connection.js";
import type { Prospect } from "./refused-requests.js";
import { retryHabitOf } from "./retry-habit.js";

export const tryAnother: ErrorDetail = { code: "server/try-another-member" };
/** A member with one of these causes completes no request before its outage ends. */
const blockingCauses: ReadonlySet<ServiceCause> = new Set(["no-quorum", "no-leader", "disk-stalled"]);

export type RefusableCall = CallInfo & Pick<StreamCall, "isOver" | "fail">;
export type FailoverPorts = Readonly<{ clock: Clock; observe?: Pick<CoreObserver, "rejected"> }>;

/**
 * Rejects calls so that their clients fail over, and keeps each connection's rejection history for unary calls and
 * streams.
 */
export class Refusals {
  readonly #front: Readonly<{ state: ApiState }>;
  readonly #ports: FailoverPorts;
  #connections = new WeakMap<PeerInfo, RefusedConnection>();

  constructor(front: Readonly<{ state: ApiState }>, ports: FailoverPorts) {
    this.#front = front;
    this.#ports = ports;
  }

  get service(): ServiceStatus {
    return this.#front.state.service;
  }

  get hasDiskSpace(): boolean {
    return this.#front.state.hasFreeSpace;
  }

  get isImpaired(): boolean {
    return this.#front.state.isImpaired;
  }

  get nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  get prospect(): Prospect {
    if (this.service.level < ServiceLevel.unavailable) return "degraded";
    return blockingCauses.has(this.service.cause) ? "none" : "late";
  }

  isNewConnection({ peer }: RefusableCall): boolean {
    return !this.#connections.has(peer);
  }

  forget(): void {
    this.#connections = new WeakMap();
  }

  mayMove(call: RefusableCall): boolean {
    const habit = retryHabitOf(call);
    return habit === "moves" || (habit === "retries" && !this.connectionOf(call).isPinned(this.nowMs));
  }

  fail(call: RefusableCall): true {
    const { status, message } = publicError(tryAnother);
    this.trace(call);
    call.fail({ code: status, message });
    return true;
  }

  trace(call: RefusableCall): void {
    this.#ports.observe?.rejected?.(this.service.cause);
    call.span?.setAttribute("quorate.refusal.cause", this.service.cause);
  }

  connectionOf({ peer }: RefusableCall): RefusedConnection {
    const connection = this.#connections.get(peer) ?? new RefusedConnection();
    this.#connections.set(peer, connection);
    return connection;
  }
}
