import type { Clock } from "@quorate/common";
import {
  type ApiState,
  type CoreObserver,
  type ServiceCause,
  ServiceLevel,
  type ServiceStatus,
} from "@quorate/core/contract";
import { type Fault, publicError } from "@quorate/state-machine";
import type { PeerInfo, StreamCall } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { RejectionHistory } from "./rejection-history.js";
import type { Outlook } from "./rejected-requests.js";
import { retryBehaviorOf } from "./retry-behavior.js";

export const tryAnotherMember: Fault = { code: "server/try-another-member" };
/** A member with one of these causes completes no request before its outage ends. */
const blockingCauses: ReadonlySet<ServiceCause> = new Set(["no-quorum", "no-leader", "disk-stalled"]);

export type RejectableCall = CallInfo & Pick<StreamCall, "isOver" | "fail">;
export type FailoverPorts = Readonly<{ clock: Clock; observe?: Pick<CoreObserver, "rejected"> }>;

/**
 * Rejects calls so that their clients fail over, and keeps each connection's rejection history for unary calls and
 * streams.
 */
export class FailoverRejections {
  readonly #api: Readonly<{ state: ApiState }>;
  readonly #ports: FailoverPorts;
  #connections = new WeakMap<PeerInfo, RejectionHistory>();

  constructor(api: Readonly<{ state: ApiState }>, ports: FailoverPorts) {
    this.#api = api;
    this.#ports = ports;
  }

  /** How well this member can serve (`level`), and why (`cause`), as the core has decided. */
  get service(): ServiceStatus {
    return this.#api.state.service;
  }

  get hasFreeSpace(): boolean {
    return this.#api.state.hasFreeSpace;
  }

  /** The disk is stalled, the member has stopped applying entries, or the cluster has a CORRUPT alarm. */
  get isImpaired(): boolean {
    return this.#api.state.isImpaired;
  }

  get nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  /**
   * How a request would fare here: a little late ("degraded"), very late ("late"), or not served during the outage
   * ("none").
   */
  get outlook(): Outlook {
    if (this.service.level < ServiceLevel.unavailable) return "degraded";
    return blockingCauses.has(this.service.cause) ? "none" : "late";
  }

  /** True if the call's connection has no rejection history in this outage. */
  isNewConnection({ peer }: RejectableCall): boolean {
    return !this.#connections.has(peer);
  }

  reset(): void {
    this.#connections = new WeakMap();
  }

  /**
   * True if the client has declared another endpoint, or is etcd's Go client and has not kept returning to this member.
   */
  mayFailOver(call: RejectableCall): boolean {
    const retryBehavior = retryBehaviorOf(call);
    return retryBehavior === "moves" || (retryBehavior === "retries" && !this.connectionOf(call).isPinned(this.nowMs));
  }

  fail(call: RejectableCall): true {
    const { status, message } = publicError(tryAnotherMember);
    this.recordRejection(call);
    call.fail({ code: status, message });
    return true;
  }

  recordRejection(call: RejectableCall): void {
    this.#ports.observe?.rejected?.(this.service.cause);
    call.span?.setAttribute("quorate.refusal.cause", this.service.cause);
  }

  connectionOf({ peer }: RejectableCall): RejectionHistory {
    return this.#connections.getOrInsertComputed(peer, () => new RejectionHistory());
  }
}
