import { crc32 } from "node:zlib";
import type { Clock, Timer } from "@quorate/common";
import { type Fault, publicError } from "@quorate/state-machine";
import type { CallInfo, PeerInfo, StreamCall } from "@quorate/transport";
import type { FrontState, ToCore } from "../../core/contract/core-link.js";
import type { CoreObserver } from "../../core/contract/core-options.js";
import { type ServiceCause, ServiceLevel } from "../../core/contract/service-level.js";
import { thresholds } from "../../core/contract/thresholds.js";
import { RefusedConnection } from "./refused-connection.js";
import { type Prospect, RefusedRequests } from "./refused-requests.js";
import { retryHabitOf } from "./retry-habit.js";

const tryAnother: Fault = { code: "server/try-another-member" };
const watchPath = "/etcdserverpb.Watch/Watch";
const loginPath = "/etcdserverpb.Auth/Authenticate";
/** The level from which streams of a method are moved. Others, such as snapshots, stay. */
const streamLevels: ReadonlyMap<string, ServiceLevel> = new Map([
  ["/etcdserverpb.Lease/LeaseKeepAlive", ServiceLevel.movingKeepAlives],
  [watchPath, ServiceLevel.movingWatches],
]);
const sweepMs = 1000;
/** Keep-alive streams are sent away for `lastsMs`, which is two retries of the Go client, and at most once in `restMs`. */
const keepAliveMove = { lastsMs: 1200, restMs: 30_000 };
/** With more addresses to remember, the streams of further ones are accepted. */
const addressesMax = 4096;
/** A member with one of these causes completes no request before its outage ends. */
const blockingCauses: ReadonlySet<ServiceCause> = new Set(["no-quorum", "no-leader", "disk-stalled"]);

type RefusableCall = CallInfo & Pick<StreamCall, "isOver" | "fail">;
type Stream = {
  readonly call: RefusableCall;
  /** It was opened during this outage and accepted, so its client has no better member. */
  staysIn: number | undefined;
  isMoving: boolean;
  end(fault: Fault): void;
  readonly endResumably: ((servesLogins: boolean) => void) | undefined;
};

/**
 * Carries out the member's service level. It refuses only clients that have asked for that, or that are known to try
 * again, and those for a bounded time. Every other client is treated as by etcd.
 * @see docs/decisions/0067-fault-masking.md
 */
export class ClientFailover {
  readonly #front: Readonly<{ state: FrontState }>;
  readonly #clock: Clock;
  readonly #observe: Pick<CoreObserver, "refused"> | undefined;
  readonly #streams = new Set<Stream>();
  #requests = new RefusedRequests();
  readonly #addresses = new Map<string, RefusedConnection>();
  #hasMovedLeaderStream = false;
  #leaderLostAtMs = Number.NEGATIVE_INFINITY;
  #keepAliveMove = { outage: -1, atMs: Number.NEGATIVE_INFINITY };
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
    if (!this.#movesStream(call) || !mayBeRefused(call)) return false;
    const isRefused = retryHabitOf(call) === "moves" || this.#refusesNewStream(call);
    if (isRefused) this.#noteMove(call);
    return isRefused && this.#fail(call);
  }

  /**
   * Whether a stream that requires a leader is accepted without one. It may be one that this member has ended, and on etcd
   * that would have lasted until `endsLeaderStreams`. Or it comes from a leader that has just ended, which etcd would not have noticed yet.
   */
  readmits(call: CallInfo): boolean {
    const isElecting = this.#nowMs - this.#leaderLostAtMs < thresholds.periodMsMin;
    if (!(this.#hasMovedLeaderStream || isElecting) || this.#front.state.service.endsLeaderStreams) return false;
    return streamLevels.has(call.path) && mayBeRefused(call);
  }

  /** Refuses the check with which Quorate's client and proxies decide whether their watches stay at this member. */
  refuseCheck(call: RefusableCall): boolean {
    const isCheck = requiresLeader(call) && retryHabitOf(call) === "moves";
    return isCheck && this.#level >= ServiceLevel.movingWatches && this.#fail(call);
  }

  /**
   * The error that a call gets for a fault. The Go client logs in before it resumes its watches, and closes them if its
   * last attempt ends with one of etcd's timeout errors. After a refusal it starts again.
   */
  faultFor(call: Partial<CallInfo>, fault: Fault): Fault {
    if (call.path !== loginPath || !fault.code.startsWith("server/timed-out")) return fault;
    return hasToken(call as CallInfo) && retryHabitOf(call as CallInfo) === "retries" ? tryAnother : fault;
  }

  /**
   * A stream has begun.
   * @param end ends it, and what belongs to it.
   * @param endResumably ends a watch stream if its client can resume it, with a revision that has not been compacted and valid credentials.
   */
  join(call: RefusableCall, end: (fault: Fault) => void, endResumably?: (servesLogins: boolean) => void): void {
    if (!requiresLeader(call) && retryHabitOf(call) === "unknown") return;
    const staysIn = this.#movesStream(call) ? this.#outage : undefined;
    this.#streams.add({ call, end, endResumably, staysIn, isMoving: false });
    this.#sweepLater();
  }

  leaderLost(): void {
    this.#leaderLostAtMs = this.#nowMs;
  }

  serviceChanged(): void {
    if (this.isServing) {
      this.#outage++;
      this.#requests = new RefusedRequests();
      this.#connections = new WeakMap();
      this.#addresses.clear();
      this.#hasMovedLeaderStream = false;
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
    if (habit !== "retries") return habit === "moves";
    // The Go client's next request would come here again, and a retry of its own clients would wait for another pause.
    if (this.#front.state.service.refusesLate) return false;
    const nowMs = this.#nowMs;
    const isNewConnection = !this.#connections.has(call.peer);
    const connection = this.#connectionOf(call);
    if (connection.isPinned(nowMs)) return false;
    const attempt = { content: crc32(message, crc32(call.path)), deadlineMs: call.deadlineMs, nowMs, isNewConnection };
    const verdict = this.#requests.judge(attempt, this.#prospect);
    connection.count(verdict, nowMs);
    return verdict === "refused" || verdict === "refused-again";
  }

  get #prospect(): Prospect {
    if (this.canServe) return "degraded";
    return blockingCauses.has(this.#front.state.service.cause) ? "none" : "late";
  }

  /** Behind a proxy each stream may have a new connection, so the first one of a connection counts for its address. */
  #refusesNewStream(call: RefusableCall): boolean {
    const { peer } = call;
    const nowMs = this.#nowMs;
    const known = this.#connections.get(peer);
    // With a token, each refusal costs another member a login.
    const weight = hasToken(call) ? 4 : 1;
    if (known !== undefined) return known.refusesStream(nowMs, weight);
    const address = this.#addresses.get(peer.remoteAddress) ?? new RefusedConnection();
    if (this.#addresses.size >= addressesMax && !this.#addresses.has(peer.remoteAddress)) return false;
    this.#addresses.set(peer.remoteAddress, address);
    return address.refusesStream(nowMs) && this.#connectionOf(call).refusesStream(nowMs, weight);
  }

  #mayMove(call: RefusableCall): boolean {
    const habit = retryHabitOf(call);
    return habit === "moves" || (habit === "retries" && !this.#connectionOf(call).isPinned(this.#nowMs));
  }

  #movesStream(call: RefusableCall): boolean {
    // Renewals need neither this member's disk nor its log, only a way to the leader.
    const { cause } = this.#front.state.service;
    const isKeepAlive = call.path !== watchPath;
    if (isKeepAlive && cause !== "no-quorum" && cause !== "no-leader") return false;
    if (isKeepAlive && retryHabitOf(call) === "retries" && this.#keepsKeepAlive(call)) return false;
    const level = streamLevels.get(call.path);
    return level !== undefined && this.#level >= level;
  }

  /**
   * A move drops the Go client's renewals in flight, and it waits up to a second before the next. On a flapping link that
   * can happen in every cycle. With a token it also logs in first, which takes longer than a renewal at a slow member.
   */
  #keepsKeepAlive(call: RefusableCall): boolean {
    const { outage, atMs } = this.#keepAliveMove;
    const agoMs = this.#nowMs - atMs;
    return hasToken(call) || (outage === this.#outage ? agoMs > keepAliveMove.lastsMs : agoMs < keepAliveMove.restMs);
  }

  #noteMove(call: RefusableCall): void {
    if (call.path === watchPath || retryHabitOf(call) !== "retries" || this.#keepAliveMove.outage === this.#outage)
      return;
    this.#keepAliveMove = { outage: this.#outage, atMs: this.#nowMs };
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
    const { service } = this.#front.state;
    for (const stream of this.#streams) {
      const { call } = stream;
      if (!call.isOver && service.endsLeaderStreams && requiresLeader(call)) stream.end({ code: "server/no-leader" });
      else if (!call.isOver && this.#shouldMove(stream)) this.#move(stream);
      if (call.isOver) this.#streams.delete(stream);
    }
  }

  #shouldMove({ call, staysIn }: Stream): boolean {
    return !this.isServing && staysIn !== this.#outage && this.#movesStream(call) && this.#mayMove(call);
  }

  #move(stream: Stream): void {
    const { call, endResumably } = stream;
    if (!stream.isMoving) {
      stream.isMoving = true;
      this.#hasMovedLeaderStream ||= requiresLeader(call);
      this.#noteMove(call);
      this.#connectionOf(call).streamEnded(this.#nowMs);
      this.#trace(call);
    }
    if (endResumably !== undefined) endResumably(this.#prospect !== "none");
    else stream.end(tryAnother);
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

function mayBeRefused(call: CallInfo): boolean {
  const habit = retryHabitOf(call);
  return habit === "moves" || habit === "retries";
}

function hasToken({ metadata }: CallInfo): boolean {
  return (metadata.get("token") ?? metadata.get("authorization")) !== undefined;
}
