import type { Clock, Timer } from "@quorate/common";
import type { ErrorDetail } from "@quorate/state-machine";
import type { PeerInfo } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { type ServiceCause, ServiceLevel } from "../../../core/contract/service-level.js";
import { thresholds } from "../../../core/contract/thresholds.js";
import { type RefusableCall, type Refusals, tryAnother } from "./refusals.js";
import { RefusedConnection } from "./refused-connection.js";
import { hasToken, mayBeRefused, requiresLeader, retryHabitOf } from "./retry-habit.js";

const watchPath = "/etcdserverpb.Watch/Watch";
/**
 * The service level from which a method's streams are moved to other members. Other streams, such as snapshots, stay.
 */
const streamLevels: ReadonlyMap<string, ServiceLevel> = new Map([
  ["/etcdserverpb.Lease/LeaseKeepAlive", ServiceLevel.movingKeepAlives],
  [watchPath, ServiceLevel.movingWatches],
]);
/**
 * The outages that affect lease renewals, which need only a connection to the leader and neither the local disk nor the
 * log.
 */
const renewalCauses: ReadonlySet<ServiceCause> = new Set(["no-quorum", "no-leader", "slow-link"]);
const sweepMs = 1000;
/** Keep-alive streams are sent away for `lastsMs`, which is two retries of the Go client, and at most once in `restMs`. */
const keepAliveMove = { lastsMs: 1200, restMs: 30_000 };
const noMove = { outage: -1, atMs: Number.NEGATIVE_INFINITY };
/** With more addresses to remember, the streams of further ones are accepted. */
const addressesMax = 4096;

type Stream = {
  readonly call: RefusableCall;
  /**
   * The outage during which the stream was opened and accepted. Its client has no better member until that one ends.
   */
  staysIn: number | undefined;
  end(fault: ErrorDetail): void;
  readonly askToMove: (() => void) | undefined;
};

/**
 * Moves watch and keep-alive streams to other members during an outage, by ending them with a retryable error. It also
 * ends the streams that require a leader when there is none.
 */
export class StreamFailover {
  readonly #refusals: Refusals;
  readonly #clock: Clock;
  readonly #streams = new Set<Stream>();
  readonly #addresses = new Map<string, RefusedConnection>();
  #hasMovedLeaderStream = false;
  #leaderLostAtMs = Number.NEGATIVE_INFINITY;
  /** When keep-alive streams were last moved: for each connection, and for the member as a whole. */
  readonly #keepAliveMoves = new WeakMap<PeerInfo, typeof noMove>();
  #keepAliveMove = noMove;
  #outage = 0;
  #timer: Timer | undefined;

  constructor(refusals: Refusals, clock: Clock) {
    this.#refusals = refusals;
    this.#clock = clock;
  }

  /** Refuses a new stream, unless its client is better off here. @returns true if refused. */
  refuse(call: RefusableCall): boolean {
    // Only its first request shows whether a watch stream expects progress notifications.
    return (call.path !== watchPath || retryHabitOf(call) === "moves") && this.#refuse(call);
  }

  /** Like `refuse`, for a watch stream whose first watch asks for progress notifications. */
  refuseWatch(call: RefusableCall): boolean {
    return this.#refuse(call);
  }

  /**
   * Whether a stream that requires a leader is accepted although this member reports none, because etcd would serve it:
   * - It may reopen a stream that this member has moved, which on etcd would have lasted until `endsLeaderStreams`.
   * - The leader has only just gone, which etcd would not have noticed yet.
   * - The member has a leader, but reports none because its disk is stalled.
   */
  readmits(call: CallInfo): boolean {
    const { nowMs, service, isImpaired } = this.#refusals;
    if (!streamLevels.has(call.path) || service.endsLeaderStreams) return false;
    const isElecting = nowMs - this.#leaderLostAtMs < thresholds.periodMsMin;
    return isImpaired || ((isElecting || this.#hasMovedLeaderStream) && mayBeRefused(call));
  }

  /**
   * Starts tracking a new stream.
   * @param end ends the stream and releases its resources.
   * @param askToMove for a watch stream, asks the core whether it can move. If so, the stream's owner calls `moved`.
   */
  join(call: RefusableCall, end: (fault: ErrorDetail) => void, askToMove?: () => void): void {
    if (!requiresLeader(call) && retryHabitOf(call) === "unknown") return;
    const staysIn = this.#movesStream(call) ? this.#outage : undefined;
    this.#streams.add({ call, end, askToMove, staysIn });
    this.#sweepLater();
  }

  /** An open stream is being ended, so that its client opens it at another member. */
  moved(call: RefusableCall): void {
    this.#hasMovedLeaderStream ||= requiresLeader(call);
    this.#noteMove(call);
    this.#refusals.connectionOf(call).streamEnded(this.#refusals.nowMs);
    this.#refusals.trace(call);
  }

  leaderLost(): void {
    this.#leaderLostAtMs = this.#refusals.nowMs;
  }

  serviceChanged(): void {
    if (this.#isServing) {
      this.#outage++;
      this.#addresses.clear();
      this.#hasMovedLeaderStream = false;
    }
    this.#sweep();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#streams.clear();
  }

  get #isServing(): boolean {
    return this.#refusals.service.level === ServiceLevel.serving;
  }

  #refuse(call: RefusableCall): boolean {
    if (!this.#movesStream(call) || !mayBeRefused(call)) return false;
    const isRefused = retryHabitOf(call) === "moves" || this.#refusesNewStream(call);
    if (isRefused) this.#noteMove(call);
    return isRefused && this.#refusals.fail(call);
  }

  /** Behind a proxy each stream may have a new connection, so the first one of a connection counts for its address. */
  #refusesNewStream(call: RefusableCall): boolean {
    const { peer } = call;
    const nowMs = this.#refusals.nowMs;
    if (!this.#refusals.isNewConnection(call)) return this.#refusals.connectionOf(call).refusesStream(nowMs);
    const address = this.#addresses.get(peer.remoteAddress) ?? new RefusedConnection();
    if (this.#addresses.size >= addressesMax && !this.#addresses.has(peer.remoteAddress)) return false;
    this.#addresses.set(peer.remoteAddress, address);
    return address.refusesStream(nowMs) && this.#refusals.connectionOf(call).refusesStream(nowMs);
  }

  #movesStream(call: RefusableCall): boolean {
    const { cause } = this.#refusals.service;
    const isKeepAlive = call.path !== watchPath;
    if (isKeepAlive && !renewalCauses.has(cause)) return false;
    // With a token, the Go client has to log in before it opens a stream again, which can fail or outlast a lease.
    if (retryHabitOf(call) === "retries" && (hasToken(call) || (isKeepAlive && this.#keepsKeepAlive(call))))
      return false;
    const level = streamLevels.get(call.path);
    return level !== undefined && this.#refusals.service.level >= level;
  }

  /**
   * A move drops the Go client's renewals in flight, and it waits up to a second before the next. On a flapping link that
   * can happen in every cycle.
   * Each client has its own limit, because it may arrive after the others have left. A new connection may be a proxy's
   * next attempt, so it shares the member's.
   */
  #keepsKeepAlive(call: RefusableCall): boolean {
    const shared = this.#refusals.isNewConnection(call) ? this.#keepAliveMove : noMove;
    const { outage, atMs } = this.#keepAliveMoves.get(call.peer) ?? shared;
    const agoMs = this.#refusals.nowMs - atMs;
    return outage === this.#outage ? agoMs > keepAliveMove.lastsMs : agoMs < keepAliveMove.restMs;
  }

  #noteMove(call: RefusableCall): void {
    if (call.path === watchPath || retryHabitOf(call) !== "retries") return;
    const move = { outage: this.#outage, atMs: this.#refusals.nowMs };
    if (this.#keepAliveMove.outage !== move.outage) this.#keepAliveMove = move;
    if (this.#keepAliveMoves.get(call.peer)?.outage !== move.outage) this.#keepAliveMoves.set(call.peer, move);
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
    const { service } = this.#refusals;
    for (const stream of this.#streams) {
      const { call } = stream;
      if (!call.isOver && service.endsLeaderStreams && requiresLeader(call)) stream.end({ code: "server/no-leader" });
      else if (!call.isOver && this.#shouldMove(stream)) this.#move(stream);
      if (call.isOver) this.#streams.delete(stream);
    }
  }

  #shouldMove({ call, staysIn }: Stream): boolean {
    return !this.#isServing && staysIn !== this.#outage && this.#movesStream(call) && this.#refusals.mayMove(call);
  }

  #move({ call, end, askToMove }: Stream): void {
    if (askToMove !== undefined) return askToMove();
    this.moved(call);
    end(tryAnother);
  }
}
