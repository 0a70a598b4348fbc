import type { Echo, LinkGrade } from "./link-report.js";
import type { Timing } from "./timing.js";

/** In periods, beyond the link's usual round trip. A retransmission by TCP takes at least 200 ms. */
const lateAfter = 0.15;
const cutAfter = 0.25;
/** A CPU limit can pause a healthy member for over a second. */
const throttledCutAfter = 2;
/** A link is slow from this many late ticks within `periods`, until it has had none for `recovery` periods. */
const slow = { ticks: 5, periods: 5, recovery: 4 };
/** A slow link is severely so if it has had those ticks within `periods`, or has been overdue for this share of about that time. */
const severe = { periods: 2.5, overdueShare: 0.2 };
/** A good link has had no late tick within `slow.periods`, or within `recovery` if it was late repeatedly. */
const repeated = { ticks: 3, periods: 30, recovery: 8 };
/** A delay that has lasted for this many periods, or twice as many, is the link's distance. */
const baselinePeriods = 3600;
/** Entries ahead of a report excuse the delay that they would cause at 1 MB/s. */
const bytesPerMs = 1000;
/** A link that is far behind is still of use if it carries this much. */
const trickleBytesPerMs = 100;
/** Further unacknowledged reports are not timed. */
const pendingMax = 256;

type Pending = Readonly<{ number: number; atMs: number; sentBytes: number; bytesBefore: number }>;

/**
 * Grades one link from the round trips of reports, which wait in the same queue as entries. Silence is
 * counted in ticks, so a pause of this process is not blamed on the link.
 */
export class LinkMeter {
  /** The last measured round trip. */
  roundTripMs: number | undefined;
  /** The bytes of all frames with entries. */
  sentBytes = 0;
  receivedBytes = 0;
  /** A member at either end is paused by its CPU limit. */
  isThrottled = false;
  readonly #timing: Timing;
  readonly #pending: Pending[] = [];
  #number = 0;
  #lastProbe = 0;
  #acknowledged = { number: 0, sentBytes: 0, receivedBytes: 0 };
  #received = { number: 0, atMs: 0 };
  #tickedMs = 0;
  #silentMs = 0;
  #overdueShare = 0;
  #baseline = { current: Number.POSITIVE_INFINITY, previous: Number.POSITIVE_INFINITY, sinceMs: 0 };
  /** The last late ticks, newest first. */
  #lateAtMs: number[] = [];
  #isSlow = false;
  #isTooSlow = false;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  get grade(): Exclude<LinkGrade, "unknown"> {
    if (this.#isSilent) return "cut";
    if (this.#isSlow || this.#isTooSlow) return "slow";
    const isRepeated = this.#wasLate(repeated.ticks, repeated.periods);
    const isUnsteady = this.isOverdue || this.#wasLate(1, isRepeated ? repeated.recovery : slow.periods);
    return isUnsteady ? "unsteady" : "good";
  }

  /** An acknowledgement should have arrived by now. */
  get isOverdue(): boolean {
    return this.#overdueMs > 0.05 * this.#timing.periodMs;
  }

  /** Nothing is overdue, or has been late in the last period. */
  get isPrompt(): boolean {
    return !this.isOverdue && !this.#wasLate(1, 1);
  }

  /** It is slow, but neither late in quick succession nor stalled for long. */
  get isSlightlySlow(): boolean {
    const isSevere = this.#wasLate(slow.ticks, severe.periods) || this.#overdueShare > severe.overdueShare;
    return this.grade === "slow" && !this.#isTooSlow && !isSevere;
  }

  /** Messages arrive, but too late to be of use. */
  get isTooSlow(): boolean {
    return this.#isTooSlow;
  }

  /** The peer has acknowledged nothing for over a period, and neither entries nor a CPU limit explain that. */
  get isDeaf(): boolean {
    const arrivingMs = (this.receivedBytes - this.#acknowledged.receivedBytes) / trickleBytesPerMs;
    return this.#isSilent && this.#silentMs - arrivingMs > this.#timing.periodMs;
  }

  get silentMs(): number {
    return this.#silentMs;
  }

  /** The shortest recent round trip. */
  get baselineMs(): number {
    const ms = Math.min(this.#baseline.current, this.#baseline.previous);
    return Number.isFinite(ms) ? ms : 0;
  }

  /** @param isLeader the peer leads, so it reports with each heartbeat. */
  ticked({ isLeader }: { isLeader: boolean }): void {
    const { heartbeatMs, periodMs } = this.#timing;
    this.#tickedMs += heartbeatMs;
    if (isLeader || this.#lastProbe > this.#acknowledged.number) this.#silentMs += heartbeatMs;
    this.#overdueShare += ((Number(this.isOverdue) - this.#overdueShare) * heartbeatMs) / (severe.periods * periodMs);
    if (!this.#wasLate(1, slow.recovery)) this.#isSlow = false;
    const { current, sinceMs } = this.#baseline;
    if (this.#tickedMs - sinceMs >= baselinePeriods * periodMs)
      this.#baseline = { current: Number.POSITIVE_INFINITY, previous: current, sinceMs: this.#tickedMs };
  }

  /** Numbers a report that is about to be sent. */
  sending(nowMs: number, { wantsReply }: { wantsReply: boolean }): Echo {
    const number = ++this.#number;
    if (wantsReply) this.#lastProbe = number;
    const bytesBefore = this.#acknowledged.sentBytes + this.#acknowledged.receivedBytes;
    if (this.#pending.length < pendingMax)
      this.#pending.push({ number, atMs: nowMs, sentBytes: this.sentBytes, bytesBefore });
    return { number, acknowledged: this.#received.number, heldMs: nowMs - this.#received.atMs };
  }

  /** @returns false for a report that a later one has overtaken. */
  received({ number, acknowledged, heldMs }: Echo, nowMs: number, { isBusy }: { isBusy: boolean }): boolean {
    if (number <= this.#received.number) return false;
    this.#received = { number, atMs: nowMs };
    if (acknowledged <= this.#acknowledged.number || acknowledged > this.#number) return true;
    if (this.#isSilent && !isBusy) this.#late();
    let sent: Pending | undefined;
    while ((this.#pending[0]?.number ?? Number.POSITIVE_INFINITY) <= acknowledged) sent = this.#pending.shift();
    const { receivedBytes } = this;
    this.#acknowledged = { number: acknowledged, sentBytes: sent?.sentBytes ?? this.sentBytes, receivedBytes };
    this.#silentMs = 0;
    if (sent?.number !== acknowledged) return true;
    // Over a longer time, the drift between the two clocks would hide anything but a long delay.
    const roundTripMs = Math.max(0, nowMs - sent.atMs - heldMs);
    if (heldMs <= 2 * this.#timing.heartbeatMs || roundTripMs > heldMs) this.#measured(roundTripMs, sent, isBusy);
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

  #measured(roundTripMs: number, sent: Pending, isBusy: boolean): void {
    const { periodMs } = this.#timing;
    this.roundTripMs = roundTripMs;
    this.#baseline.current = Math.min(this.#baseline.current, roundTripMs);
    const queuedBytes = sent.sentBytes + this.receivedBytes - sent.bytesBefore;
    const excessMs = isBusy ? 0 : roundTripMs - this.baselineMs;
    this.#isTooSlow = excessMs - queuedBytes / trickleBytesPerMs > periodMs;
    if (excessMs - queuedBytes / bytesPerMs > lateAfter * periodMs) this.#late();
  }

  #late(): void {
    if (this.#lateAtMs[0] === this.#tickedMs) return;
    this.#lateAtMs = [this.#tickedMs, ...this.#lateAtMs.slice(0, slow.ticks - 1)];
    if (this.#wasLate(slow.ticks, slow.periods)) this.#isSlow = true;
  }

  #wasLate(ticks: number, periods: number): boolean {
    if (this.#lateAtMs.length < ticks) return false;
    return this.#tickedMs - (this.#lateAtMs[ticks - 1] as number) < periods * this.#timing.periodMs;
  }

  get #isSilent(): boolean {
    return this.#overdueMs > (this.isThrottled ? throttledCutAfter : cutAfter) * this.#timing.periodMs;
  }

  get #overdueMs(): number {
    const { heartbeatMs, periodMs } = this.#timing;
    if (this.#silentMs <= heartbeatMs) return 0;
    const { sentBytes, receivedBytes } = this.#acknowledged;
    const aheadMs = ((this.#pending[0]?.sentBytes ?? sentBytes) - sentBytes) / bytesPerMs;
    // Entries keep arriving over a link that works in one direction only.
    const arrivingMs = Math.min((this.receivedBytes - receivedBytes) / bytesPerMs, periodMs);
    return this.#silentMs - heartbeatMs - this.baselineMs - aheadMs - arrivingMs;
  }
}
