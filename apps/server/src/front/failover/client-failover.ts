import { crc32 } from "node:zlib";
import type { Clock, Timer } from "@quorate/common";
import { type Fault, publicError } from "@quorate/state-machine";
import type { CallInfo, PeerInfo, StreamCall } from "@quorate/transport";
import type { FrontState, ToCore } from "../../core/contract/core-link.js";
import type { CoreObserver } from "../../core/contract/core-options.js";
import { ServiceLevel } from "../../core/contract/service-level.js";
import { RefusedConnection } from "./refused-connection.js";
import { retryHabitOf } from "./retry-habit.js";

const tryAnother: Fault = { code: "server/try-another-member" };
const watchPath = "/etcdserverpb.Watch/Watch";
/** The level from which streams of a method are moved. Others, such as snapshots, stay. */
const streamLevels: ReadonlyMap<string, ServiceLevel> = new Map([
  ["/etcdserverpb.Lease/LeaseKeepAlive", ServiceLevel.movingKeepAlives],
  [watchPath, ServiceLevel.movingWatches],
]);
const sweepMs = 1000;
/** A client that is not known to pause between attempts is refused once in this time, by its address. */
const unknownClients = { pauseMs: 1000, addressesMax: 4096 };

type RefusableCall = CallInfo & Pick<StreamCall, "isOver" | "fail">;
type Stream = {
  readonly call: RefusableCall;
  readonly compactedRevision: number;
  /** It was opened during this outage and accepted, so its client has no better member. */
  staysIn: number | undefined;
  end(fault: Fault): void;
};

/**
 * Carries out the member's service level: sends clients to other members, as far as that cannot harm them.
 * @see docs/decisions/0067-fault-masking.md
 */
export class ClientFailover {
  readonly #front: Readonly<{ state: FrontState }>;
  readonly #clock: Clock;
  readonly #observe: Pick<CoreObserver, "refused"> | undefined;
  readonly #streams = new Set<Stream>();
  #refusedUnknown = { untilMs: 0, addresses: new Set<string>() };
  #connections = new WeakMap<PeerInfo, RefusedConnection>();
  #outage = 0;
  #timer: Timer | undefined;

  constructor(
    front: Readonly<{ state: FrontState }>,
    ports: { clock: Clock; observe?: Pick<CoreObserver, "refused"> },
  ) {
    this.#front = front;
    this.#clock = ports.clock;
    this.#observe = ports.observe;
  }

  get isServing(): boolean {
    return this.#level === ServiceLevel.serving;
  }

  /** A degraded member stays ready: a health check would take it away from clients that have no other. */
  get canServe(): boolean {
    return this.#level < ServiceLevel.unavailable;
  }

  /** Refuses a request that has had no effect, unless its client is better off waiting. @returns true if refused. */
  refuse(call: RefusableCall, message: Uint8Array): boolean {
    return this.#shouldRefuse(call, message) && this.#fail(call);
  }

  /** Refuses a call that is waiting for the core, if it is a client's linearizable read. */
  refuseWaiting(waiting: Readonly<{ context?: unknown }>): void {
    const asked = waiting.context as ToCore | undefined;
    if ((asked?.kind !== "range" && asked?.kind !== "read-txn") || asked.serializable) return;
    const call = waiting as RefusableCall;
    if (this.#mayMove(call)) this.#fail(call);
  }

  /** Like `refuse`, for a new watch or keep-alive stream. */
  refuseStream(call: RefusableCall): boolean {
    if (!this.#movesStream(call) || !this.#mayMove(call)) return false;
    const isRefused = retryHabitOf(call) === "moves" || this.#connectionOf(call).refusesStream(this.#nowMs);
    return isRefused && this.#fail(call);
  }

  /** A stream has begun. @param end ends it, and what belongs to it. */
  join(call: RefusableCall, end: (fault: Fault) => void): void {
    if (!requiresLeader(call) && retryHabitOf(call) === "unknown") return;
    const staysIn = this.#movesStream(call) ? this.#outage : undefined;
    this.#streams.add({ call, end, staysIn, compactedRevision: this.#front.state.compactedRevision });
    this.#sweepLater();
  }

  serviceChanged(): void {
    if (this.isServing) {
      this.#outage++;
      this.#connections = new WeakMap();
    }
    this.#sweep();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#streams.clear();
  }

  get #level(): ServiceLevel {
    return this.#front.state.service.level;
  }

  get #nowMs(): number {
    return this.#clock.monotonicMs();
  }

  #shouldRefuse(call: RefusableCall, message: Uint8Array): boolean {
    const habit = retryHabitOf(call);
    const nowMs = this.#nowMs;
    if (habit === "retries")
      return this.#connectionOf(call).refusesRequest(
        crc32(message, crc32(call.path)),
        call.deadlineMs,
        nowMs,
        this.canServe,
      );
    if (habit !== "unknown") return habit === "moves";
    if (this.#level < ServiceLevel.refusingAll) return false;
    if (nowMs >= this.#refusedUnknown.untilMs)
      this.#refusedUnknown = { untilMs: nowMs + unknownClients.pauseMs, addresses: new Set() };
    const { addresses } = this.#refusedUnknown;
    if (addresses.has(call.peer.remoteAddress) || addresses.size >= unknownClients.addressesMax) return false;
    addresses.add(call.peer.remoteAddress);
    return true;
  }

  #mayMove(call: RefusableCall): boolean {
    const habit = retryHabitOf(call);
    return habit === "moves" || (habit === "retries" && !this.#connectionOf(call).isPinned(this.#nowMs));
  }

  #movesStream(call: RefusableCall): boolean {
    // Renewals need neither this member's disk nor its log, only a way to the leader.
    const { cause } = this.#front.state.service;
    if (call.path !== watchPath && cause !== "no-quorum" && cause !== "no-leader") return false;
    const level = streamLevels.get(call.path);
    return level !== undefined && this.#level >= level;
  }

  #sweepLater(): void {
    if (this.#timer !== undefined || this.#streams.size === 0) return;
    const sweep = (): void => {
      this.#timer = undefined;
      this.#sweep();
      this.#sweepLater();
    };
    this.#timer = this.#clock.after(sweepMs, sweep, "coarse");
  }

  #sweep(): void {
    for (const stream of this.#streams) {
      const fault = stream.call.isOver ? undefined : this.#findEnd(stream);
      if (fault === tryAnother) {
        this.#connectionOf(stream.call).streamEnded(this.#nowMs);
        this.#trace(stream.call);
      }
      if (fault !== undefined) stream.end(fault);
      if (fault !== undefined || stream.call.isOver) this.#streams.delete(stream);
    }
  }

  #findEnd({ call, staysIn, compactedRevision }: Stream): Fault | undefined {
    const { state } = this.#front;
    if (state.service.endsLeaderStreams && requiresLeader(call)) return { code: "server/no-leader" };
    if (this.isServing || staysIn === this.#outage || !this.#movesStream(call) || !this.#mayMove(call))
      return undefined;
    // A Go client loses watches that it cannot resume, for want of a leader, a valid token or the history. That is
    // only better than silence if it has another endpoint.
    const lacksLeader = state.leader === undefined && requiresLeader(call);
    const mayNotResume = call.path === watchPath && (hasToken(call) || compactedRevision !== state.compactedRevision);
    const isAtRisk = (lacksLeader || mayNotResume) && retryHabitOf(call) === "retries";
    if (isAtRisk && !this.#connectionOf(call).hasOtherEndpoint(this.#nowMs)) return undefined;
    return lacksLeader && call.path === watchPath ? { code: "server/no-leader" } : tryAnother;
  }

  #fail(call: RefusableCall): true {
    const { status, message } = publicError(tryAnother);
    this.#trace(call);
    call.fail({ code: status, message });
    return true;
  }

  #trace(call: RefusableCall): void {
    this.#observe?.refused?.(this.#front.state.service.cause);
    call.span?.setAttribute("quorate.refusal.cause", this.#front.state.service.cause);
  }

  #connectionOf({ peer }: RefusableCall): RefusedConnection {
    const connection = this.#connections.get(peer) ?? new RefusedConnection();
    this.#connections.set(peer, connection);
    return connection;
  }
}

function requiresLeader({ metadata }: CallInfo): boolean {
  return metadata.get("hasleader") === "true";
}

function hasToken({ metadata }: CallInfo): boolean {
  return (metadata.get("token") ?? metadata.get("authorization")) !== undefined;
}
