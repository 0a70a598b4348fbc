import type { Clock, Timer } from "@quorate/common";
import { type ServiceCause, ServiceLevel, thresholds } from "@quorate/core/contract";
import type { Fault } from "@quorate/state-machine";
import type { PeerInfo } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { type RejectableCall, type FailoverRejections, tryAnotherMember } from "./rejections.js";
import { RejectionHistory } from "./rejection-history.js";
import { hasToken, mayBeRejected, requiresLeader, retryBehaviorOf } from "./retry-behavior.js";

const watchPath = "/etcdserverpb.Watch/Watch";
/**
 * The service level from which a method's streams are moved to other members. The level rises the worse this member
 * serves. Other streams, such as snapshots, stay.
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
/** The interval at which the open streams are checked, to end or move those that should not stay. */
const sweepMs = 1000;
/** Keep-alive streams are sent away for `durationMs`, which is two retries of the Go client, and at most once in `cooldownMs`. */
const keepAliveMove = { durationMs: 1200, cooldownMs: 30_000 };
/** The record of a move of keep-alive streams, with the values that mean that there has been none. */
const noMove = { outageNumber: -1, atMs: Number.NEGATIVE_INFINITY };
/** With more addresses to remember, the streams of further ones are accepted. */
const addressesMax = 4096;

type Stream = {
  readonly call: RejectableCall;
  /**
   * The outage during which the stream was opened and accepted. Its client has no better member until that one ends.
   */
  acceptedInOutage: number | undefined;
  end(fault: Fault): void;
  readonly requestMove: (() => void) | undefined;
};

/**
 * Moves watch and keep-alive streams to other members during an outage, by ending them with a retryable error. It also
 * ends the streams that require a leader when there is none.
 *
 * Only two kinds of client are moved: one that has declared another endpoint (retry behavior "moves"), and etcd's Go
 * client ("retries").
 */
export class StreamFailover {
  readonly #rejections: FailoverRejections;
  readonly #clock: Clock;
  readonly #streams = new Set<Stream>();
  /** The stream rejections in this outage, by client address. */
  readonly #addresses = new Map<string, RejectionHistory>();
  /** A stream that requires a leader was moved during this outage. */
  #hasMovedLeaderStream = false;
  #leaderLostAtMs = Number.NEGATIVE_INFINITY;
  /** When keep-alive streams were last moved: for each connection, and for the member as a whole. */
  readonly #keepAliveMoves = new WeakMap<PeerInfo, typeof noMove>();
  #keepAliveMove = noMove;
  /** Identifies the current or next outage. It increases whenever the member serves normally again. */
  #outageNumber = 0;
  #timer: Timer | undefined;

  constructor(rejections: FailoverRejections, clock: Clock) {
    this.#rejections = rejections;
    this.#clock = clock;
  }

  /** Refuses a new stream, unless its client is better off here. @returns true if refused. */
  reject(call: RejectableCall): boolean {
    // Only its first request shows whether a watch stream expects progress notifications.
    return (call.path !== watchPath || retryBehaviorOf(call) === "moves") && this.#reject(call);
  }

  /** Like `reject`, for a watch stream whose first watch asks for progress notifications. */
  rejectWatch(call: RejectableCall): boolean {
    return this.#reject(call);
  }

  /**
   * Whether a stream that requires a leader is accepted although this member reports none, because etcd would serve it:
   * - It may reopen a stream that this member has moved, which on etcd would have lasted until `endsLeaderStreams`.
   * - The leader has only just gone, which etcd would not have noticed yet.
   * - The member has a leader, but reports none because its disk is stalled.
   */
  admitsWithoutLeader(call: CallInfo): boolean {
    const { nowMs, service, isImpaired } = this.#rejections;
    if (!streamLevels.has(call.path) || service.endsLeaderStreams) return false;
    const isElecting = nowMs - this.#leaderLostAtMs < thresholds.periodMsMin;
    return isImpaired || ((isElecting || this.#hasMovedLeaderStream) && mayBeRejected(call));
  }

  /**
   * Starts tracking a new stream.
   * @param end ends the stream and releases its resources.
   * @param requestMove for a watch stream, asks the core whether it can move. If so, the stream's owner calls `moved`.
   */
  track(call: RejectableCall, end: (fault: Fault) => void, requestMove?: () => void): void {
    if (!requiresLeader(call) && retryBehaviorOf(call) === "unknown") return;
    const acceptedInOutage = this.#movesStream(call) ? this.#outageNumber : undefined;
    this.#streams.add({ call, end, requestMove, acceptedInOutage });
    this.#sweepLater();
  }

  /** An open stream is being ended, so that its client opens it at another member. */
  moved(call: RejectableCall): void {
    this.#hasMovedLeaderStream ||= requiresLeader(call);
    this.#recordMove(call);
    this.#rejections.connectionOf(call).streamEnded(this.#rejections.nowMs);
    this.#rejections.recordRejection(call);
  }

  leaderLost(): void {
    this.#leaderLostAtMs = this.#rejections.nowMs;
  }

  serviceChanged(): void {
    if (this.#isServing) {
      this.#outageNumber++;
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
    return this.#rejections.service.level === ServiceLevel.serving;
  }

  #reject(call: RejectableCall): boolean {
    if (!this.#movesStream(call) || !mayBeRejected(call)) return false;
    const isRejected = retryBehaviorOf(call) === "moves" || this.#rejectsNewStream(call);
    if (isRejected) this.#recordMove(call);
    return isRejected && this.#rejections.fail(call);
  }

  /** Behind a proxy each stream may have a new connection, so the first one of a connection counts for its address. */
  #rejectsNewStream(call: RejectableCall): boolean {
    const { peer } = call;
    const nowMs = this.#rejections.nowMs;
    if (!this.#rejections.isNewConnection(call)) return this.#rejections.connectionOf(call).rejectsStream(nowMs);
    const address = this.#addresses.get(peer.remoteAddress) ?? new RejectionHistory();
    if (this.#addresses.size >= addressesMax && !this.#addresses.has(peer.remoteAddress)) return false;
    this.#addresses.set(peer.remoteAddress, address);
    return address.rejectsStream(nowMs) && this.#rejections.connectionOf(call).rejectsStream(nowMs);
  }

  #movesStream(call: RejectableCall): boolean {
    const { cause } = this.#rejections.service;
    const isKeepAlive = call.path !== watchPath;
    if (isKeepAlive && !renewalCauses.has(cause)) return false;
    // With a token, the Go client has to log in before it opens a stream again, which can fail or outlast a lease.
    if (
      retryBehaviorOf(call) === "retries" &&
      (hasToken(call) || (isKeepAlive && this.#isKeepAliveMoveThrottled(call)))
    )
      return false;
    const level = streamLevels.get(call.path);
    return level !== undefined && this.#rejections.service.level >= level;
  }

  /**
   * A move drops the Go client's renewals in flight, and it waits up to a second before the next. On a flapping link that
   * can happen in every cycle.
   * Each client has its own limit, because it may arrive after the others have left. A new connection may be a proxy's
   * next attempt, so it shares the member's.
   */
  #isKeepAliveMoveThrottled(call: RejectableCall): boolean {
    const shared = this.#rejections.isNewConnection(call) ? this.#keepAliveMove : noMove;
    const { outageNumber, atMs } = this.#keepAliveMoves.get(call.peer) ?? shared;
    const agoMs = this.#rejections.nowMs - atMs;
    return outageNumber === this.#outageNumber ? agoMs > keepAliveMove.durationMs : agoMs < keepAliveMove.cooldownMs;
  }

  #recordMove(call: RejectableCall): void {
    if (call.path === watchPath || retryBehaviorOf(call) !== "retries") return;
    const move = { outageNumber: this.#outageNumber, atMs: this.#rejections.nowMs };
    if (this.#keepAliveMove.outageNumber !== move.outageNumber) this.#keepAliveMove = move;
    if (this.#keepAliveMoves.get(call.peer)?.outageNumber !== move.outageNumber)
      this.#keepAliveMoves.set(call.peer, move);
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
    const { service } = this.#rejections;
    for (const stream of this.#streams) {
      const { call } = stream;
      if (!call.isOver && service.endsLeaderStreams && requiresLeader(call)) stream.end({ code: "server/no-leader" });
      else if (!call.isOver && this.#shouldMove(stream)) this.#move(stream);
      if (call.isOver) this.#streams.delete(stream);
    }
  }

  #shouldMove({ call, acceptedInOutage }: Stream): boolean {
    return (
      !this.#isServing &&
      acceptedInOutage !== this.#outageNumber &&
      this.#movesStream(call) &&
      this.#rejections.mayFailOver(call)
    );
  }

  #move({ call, end, requestMove }: Stream): void {
    if (requestMove !== undefined) return requestMove();
    this.moved(call);
    end(tryAnotherMember);
  }
}
