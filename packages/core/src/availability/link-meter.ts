import { thresholds } from "../contract/thresholds.js";
import type { Echo, LinkGrade } from "./link-report.js";
import type { Timing } from "./timing.js";

const { link: limits, time } = thresholds;
/** Further unacknowledged reports are not timed. */
const pendingMax = 256;

/**
 * An unacknowledged report. `sentBytes` is the counter when it left, and `bytesBefore` the traffic in both directions
 * up to the last acknowledgement before that.
 */
type Pending = Readonly<{ number: number; atMs: number; sentBytes: number; bytesBefore: number }>;

/**
 * Grades the network link to one peer from the round trips of small numbered reports, which wait in the same queue as
 * entries. A probe is a report that asks for a reply. Silence is counted in ticks, so a pause of this process is not
 * blamed on the link. A period is about one election timeout.
 */
export class LinkMeter {
  /** The last measured round trip. */
  roundTripMs: number | undefined;
  /** The bytes of all message batches with entries. */
  sentBytes = 0;
  receivedBytes = 0;
  /** A member at either end is often paused by its CPU limit or its host. */
  isThrottled = false;
  readonly #timing: Timing;
  readonly #pending: Pending[] = [];
  /** The number of the last report that was sent. `#lastProbe` is that of the last one that asked for a reply. */
  #number = 0;
  #lastProbe = 0;
  /**
   * The last report that the peer has acknowledged, the bytes sent before it, and those received before its
   * acknowledgement.
   */
  #acknowledged = { number: 0, sentBytes: 0, receivedBytes: 0 };
  /** The peer's last report, and when it arrived. */
  #received = { number: 0, atMs: 0 };
  /** The time since the start, counted in ticks. */
  #tickedMs = 0;
  #silentMs = 0;
  /** A moving average of the share of ticks at which an acknowledgement was overdue. */
  #overdueShare = 0;
  /** The shortest round trip of the current interval, which began at `sinceMs`, and that of the previous one. */
  #baseline = { current: Number.POSITIVE_INFINITY, previous: Number.POSITIVE_INFINITY, sinceMs: 0 };
  /** The last late ticks, newest first. */
  #lateAtMs: number[] = [];
  /** When the last stalls began, newest first. A stall is a series of late round trips. */
  #stallsAtMs: number[] = [];
  #slowAtMs = Number.NEGATIVE_INFINITY;
  /** The number of the last probe that was padded to the size of an entry. */
  #lastPadded = 0;
  #isLate = false;
  #isSlow = false;
  #isTooSlow = false;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  get grade(): Exclude<LinkGrade, "unknown"> {
    if (this.#isSilent) return "cut";
    if (this.#isSlow || this.#isTooSlow) return "slow";
    return this.isOverdue || this.#wasLate(1, time.window) || this.#stallsRepeatedly ? "unsteady" : "good";
  }

  /**
   * What has made the link slow. Through TCP, loss appears as stalls between normal round trips, and a delay makes
   * every round trip long.
   */
  get slowness(): "lossy" | "slow" | undefined {
    if (this.#stallsRepeatedly && this.#isWithin(this.#slowAtMs, limits.lossyStalls * time.window)) return "lossy";
    return this.#isLate && (this.#isSlow || this.#isTooSlow) ? "slow" : undefined;
  }

  /** An acknowledgement should have arrived by now. */
  get isOverdue(): boolean {
    return this.#overdueMs > time.jitter * this.#timing.periodMs;
  }

  /** No acknowledgement is overdue, and none was late in the last period. */
  get isPrompt(): boolean {
    return !this.isOverdue && !this.#wasLate(1, 1);
  }

  /** The link is slow, but neither late in quick succession nor stalled for long. */
  get isSlightlySlow(): boolean {
    const isSevere = this.#wasLate(limits.slowTicks, time.window / 2) || this.#overdueShare > limits.severeShare;
    return this.grade === "slow" && !this.#isTooSlow && !isSevere;
  }

  /** Messages arrive, but too late to be of use. */
  get isTooSlow(): boolean {
    return this.#isTooSlow;
  }

  /** The peer has acknowledged nothing for over a period, and neither entries nor a CPU limit explain that. */
  get isUnresponsive(): boolean {
    const arrivingMs = (this.receivedBytes - this.#acknowledged.receivedBytes) / limits.usableBytesPerMs;
    return this.#isSilent && this.#silentMs - arrivingMs > this.#timing.periodMs;
  }

  /** Even the narrowest usable link would have carried the entries ahead of the last reports by now. */
  get isBlocked(): boolean {
    return this.#silentMs > this.#bytesAhead / limits.usableBytesPerMs;
  }

  /** Whether a probe that was padded to the size of an entry is unacknowledged. Later reports wait behind it. */
  get isPaddingInFlight(): boolean {
    return this.#lastPadded > this.#acknowledged.number;
  }

  get lastNumber(): number {
    return this.#number;
  }

  get silentMs(): number {
    return this.#silentMs;
  }

  /** @param isLeader the peer leads, so it reports with each heartbeat. */
  ticked({ isLeader }: { isLeader: boolean }): void {
    const { heartbeatMs, periodMs } = this.#timing;
    this.#tickedMs += heartbeatMs;
    if (isLeader || this.#lastProbe > this.#acknowledged.number) this.#silentMs += heartbeatMs;
    const weight = heartbeatMs / ((time.window / 2) * periodMs);
    this.#overdueShare += (Number(this.isOverdue) - this.#overdueShare) * weight;
    if (!this.#wasLate(1, time.window)) this.#isSlow = false;
    const { current, sinceMs } = this.#baseline;
    if (this.#tickedMs - sinceMs >= limits.distance * periodMs)
      this.#baseline = { current: Number.POSITIVE_INFINITY, previous: current, sinceMs: this.#tickedMs };
  }

  /** Numbers a report that is about to be sent. */
  sending(nowMs: number, { wantsReply, paddingBytes = 0 }: { wantsReply: boolean; paddingBytes?: number }): Echo {
    const number = ++this.#number;
    if (wantsReply) this.#lastProbe = number;
    if (wantsReply && paddingBytes > 0) this.#lastPadded = number;
    const bytesBefore = this.#acknowledged.sentBytes + this.#acknowledged.receivedBytes;
    if (this.#pending.length < pendingMax)
      this.#pending.push({ number, atMs: nowMs, sentBytes: this.sentBytes, bytesBefore });
    return { number, acknowledged: this.#received.number, heldMs: nowMs - this.#received.atMs };
  }

  /**
   * @param isBusy the load at either end explains a delay. @returns false for a report that a later one has overtaken.
   */
  received({ number, acknowledged, heldMs }: Echo, nowMs: number, { isBusy }: { isBusy: boolean }): boolean {
    if (number <= this.#received.number) return false;
    this.#received = { number, atMs: nowMs };
    if (acknowledged <= this.#acknowledged.number || acknowledged > this.#number) return true;
    if (this.#isSilent && !isBusy) this.#recordLateRoundTrip();
    let sent: Pending | undefined;
    while ((this.#pending[0]?.number ?? Number.POSITIVE_INFINITY) <= acknowledged) sent = this.#pending.shift();
    const { receivedBytes } = this;
    this.#acknowledged = { number: acknowledged, sentBytes: sent?.sentBytes ?? this.sentBytes, receivedBytes };
    this.#silentMs = 0;
    if (sent?.number !== acknowledged) return true;
    // `heldMs` is the time for which the peer kept the report before it sent the acknowledgement.
    // After a long hold, the drift between the two clocks would hide anything but a long delay.
    const roundTripMs = Math.max(0, nowMs - sent.atMs - heldMs);
    if (heldMs <= 2 * this.#timing.heartbeatMs || roundTripMs > heldMs)
      this.#recordRoundTrip(roundTripMs, sent, isBusy);
    return true;
  }

  /** The peer has acknowledged entries, so the link works even if reports are queued behind more of them. */
  progressed(): void {
    this.#silentMs = 0;
  }

  /** The peer has restarted, which explains its silence. */
  restarted(): void {
    this.#received = { number: 0, atMs: 0 };
    this.#pending.length = 0;
    this.#isTooSlow = false;
    this.#silentMs = 0;
  }

  #recordRoundTrip(roundTripMs: number, sent: Pending, isBusy: boolean): void {
    const { periodMs } = this.#timing;
    this.roundTripMs = roundTripMs;
    this.#baseline.current = Math.min(this.#baseline.current, roundTripMs);
    const queuedBytes = sent.sentBytes + this.receivedBytes - sent.bytesBefore;
    const excessMs = isBusy ? 0 : roundTripMs - this.#baselineMs;
    this.#isTooSlow = excessMs - queuedBytes / limits.usableBytesPerMs > periodMs;
    if (excessMs - queuedBytes / limits.bytesPerMs > limits.late * periodMs) this.#recordLateRoundTrip();
    // A delay that load or queued entries explain neither begins a stall nor ends one.
    else if (roundTripMs - this.#baselineMs <= limits.late * periodMs) this.#isLate = false;
  }

  #recordLateRoundTrip(): void {
    const nowMs = this.#tickedMs;
    if (!this.#isLate) this.#stallsAtMs = [nowMs, ...this.#stallsAtMs.slice(0, limits.lossyStalls - 1)];
    this.#isLate = true;
    if (this.#lateAtMs[0] !== nowMs) this.#lateAtMs = [nowMs, ...this.#lateAtMs.slice(0, limits.slowTicks - 1)];
    if (this.#wasLate(limits.slowTicks, time.window)) this.#isSlow = true;
    if (this.#isSlow || this.#isTooSlow) this.#slowAtMs = nowMs;
  }

  /** Whether at least `ticks` ticks within the last `periods` periods had a late round trip. */
  #wasLate(ticks: number, periods: number): boolean {
    return this.#isWithin(this.#lateAtMs[ticks - 1], periods);
  }

  #isWithin(atMs: number | undefined, periods: number): boolean {
    return atMs !== undefined && this.#tickedMs - atMs < periods * this.#timing.periodMs;
  }

  get #stallsRepeatedly(): boolean {
    return this.#isWithin(this.#stallsAtMs[limits.lossyStalls - 1], limits.lossyStalls * time.window);
  }

  /** The shortest recent round trip. */
  get #baselineMs(): number {
    const ms = Math.min(this.#baseline.current, this.#baseline.previous);
    return Number.isFinite(ms) ? ms : 0;
  }

  get #isSilent(): boolean {
    return this.#overdueMs > (this.isThrottled ? time.pause : limits.cut) * this.#timing.periodMs;
  }

  /** The entries that were sent before the oldest unacknowledged report. */
  get #bytesAhead(): number {
    const { sentBytes } = this.#acknowledged;
    return (this.#pending[0]?.sentBytes ?? sentBytes) - sentBytes;
  }

  get #overdueMs(): number {
    const { heartbeatMs, periodMs } = this.#timing;
    if (this.#silentMs <= heartbeatMs) return 0;
    const { receivedBytes } = this.#acknowledged;
    const aheadMs = this.#bytesAhead / limits.bytesPerMs;
    // Entries keep arriving over a link that works in one direction only.
    const arrivingMs = Math.min((this.receivedBytes - receivedBytes) / limits.bytesPerMs, periodMs);
    return this.#silentMs - heartbeatMs - this.#baselineMs - aheadMs - arrivingMs;
  }
}
