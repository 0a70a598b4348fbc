// A link is the network path to one peer. Both ends measure it with small reports on the connection for entries. While
// that is blocked, they also report on a second connection, the bypass. A period is about one election timeout.
import type { MemberId } from "@quorate/common";
import type { LinkState, LinkSummary } from "../contract/link-state.js";
import { thresholds } from "../contract/thresholds.js";
import type { Emit } from "./action.js";
import { LinkMeter } from "./link-meter.js";
import type { BypassReport, LinkGrade, LinkReport, MemberStatus } from "./link-report.js";
import type { Timing } from "./timing.js";

const { link: limits, time } = thresholds;

/** A peer and the link to it. Decisions use `grade`. Metrics and diagnoses use `state`, which names its cause. */
export type LinkView = LinkSummary &
  Pick<LinkMeter, "isOverdue" | "isPrompt" | "isSlightlySlow" | "isTooSlow" | "isUnresponsive"> &
  Readonly<{
    id: MemberId;
    grade: LinkGrade;
    /** The peer's last report, and how long ago that arrived. */
    status: MemberStatus | undefined;
    ageMs: number;
    /** Both ends find the connection for entries blocked, and the peer's reports arrive on the other one. */
    isBypassed: boolean;
  }>;

/** The state of the link to one peer: its measurements, the peer's last status, and the resulting grade. */
export class Link {
  readonly meter: LinkMeter;
  /** Undefined until this process of the peer has sent a report. */
  status: MemberStatus | undefined;
  probedAtMs = Number.NEGATIVE_INFINITY;
  /** The log index that the peer has last acknowledged. */
  acknowledgedIndex = 0;
  /** The peer refuses connections, so its process has probably ended. */
  isRefusing = false;
  readonly #id: MemberId;
  readonly #timing: Timing;
  #isConnected = false;
  /** The position of `status` among the peer's reports, and when it arrived. */
  #statusOrder = 0;
  #statusAtMs = Number.NEGATIVE_INFINITY;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  #sinceBypassReportMs = Number.POSITIVE_INFINITY;
  /** The peer's last bypass report said that the connection for entries is blocked. */
  #isBlockedForPeer = false;
  /** How long the link has been cut without a break, while the peer did not refuse connections. */
  #cutMs = 0;
  /** Small messages on another connection. If they pass while the link is cut, it drops only large packets. */
  #smallProbes = { passed: 0, dueAtCutMs: 0, isPending: false };

  constructor(id: MemberId, timing: Timing) {
    this.#id = id;
    this.#timing = timing;
    this.meter = new LinkMeter(timing);
  }

  /**
   * Whether urgent messages should take the second connection. It stays true through the short periods in which a new
   * connection for entries works, before a large packet blocks it too.
   */
  get needsBypass(): boolean {
    return this.#sinceBypassReportMs < time.window * this.#timing.periodMs;
  }

  view(nowMs: number): LinkView {
    const { meter, status } = this;
    const isMeasured = status !== undefined;
    return {
      id: this.#id,
      grade: this.#grade,
      state: this.#state,
      isOverdue: isMeasured && meter.isOverdue,
      isPrompt: !isMeasured || meter.isPrompt,
      isSlightlySlow: isMeasured && meter.isSlightlySlow,
      isTooSlow: isMeasured && meter.isTooSlow,
      isUnresponsive: isMeasured && meter.isUnresponsive,
      roundTripMs: meter.roundTripMs,
      isReceiving: nowMs - this.#reportedAtMs < this.#timing.periodMs,
      isRefusing: this.isRefusing,
      status,
      ageMs: nowMs - this.#statusAtMs,
      isBypassed:
        this.#grade === "cut" && this.#isBlockedForPeer && this.#sinceBypassReportMs <= 2 * this.#timing.heartbeatMs,
    };
  }

  reported({ status, echo }: LinkReport, nowMs: number): void {
    this.#reportedAtMs = nowMs;
    this.#updateStatus(status, echo.number, nowMs);
  }

  bypassReported({ status, after, isBlocked }: BypassReport, nowMs: number): void {
    // Without an ordinary report from this process, the meter has nothing to grade the link by.
    if (this.status === undefined) return;
    this.#sinceBypassReportMs = 0;
    this.#isBlockedForPeer = isBlocked;
    // A bypass report has no number. It is newer than the report `after`, and older than the next one.
    this.#updateStatus(status, after + 0.5, nowMs);
  }

  ticked(observed: { isLeader: boolean; isConnected: boolean; isThrottled: boolean }, emit: Emit): void {
    const { heartbeatMs, periodMs } = this.#timing;
    const probes = this.#smallProbes;
    this.#isConnected = observed.isConnected;
    this.#sinceBypassReportMs += heartbeatMs;
    this.meter.isThrottled = observed.isThrottled || this.status?.isThrottled === true;
    if (this.#grade !== "cut" || this.isRefusing) this.#cutMs = 0;
    this.meter.ticked(observed);
    if (this.#grade === "cut" && !this.isRefusing) this.#cutMs += heartbeatMs;
    if (this.#cutMs < periodMs) {
      probes.passed = 0;
      probes.dueAtCutMs = 0;
    } else if (!probes.isPending && probes.passed < limits.smallProbes && this.#cutMs >= probes.dueAtCutMs) {
      // A packet that is too large blocks its own connection, but no other.
      probes.isPending = true;
      emit({ kind: "probe-small", peer: this.#id, timeoutMs: (1 + time.pause) * periodMs });
    }
  }

  smallProbeEnded(hasPassed: boolean): void {
    const probes = this.#smallProbes;
    probes.isPending = false;
    probes.dueAtCutMs = this.#cutMs + time.brief * this.#timing.periodMs;
    if (hasPassed) probes.passed++;
  }

  restarted(): void {
    this.meter.restarted();
    this.status = undefined;
    this.#statusOrder = 0;
    this.isRefusing = false;
    this.probedAtMs = Number.NEGATIVE_INFINITY;
  }

  #updateStatus(status: MemberStatus, order: number, nowMs: number): void {
    this.isRefusing = false;
    if (order < this.#statusOrder) return;
    this.status = status;
    this.#statusOrder = order;
    this.#statusAtMs = nowMs;
  }

  get #grade(): LinkGrade {
    if (this.status !== undefined) return this.meter.grade;
    return this.#isConnected ? "unknown" : "cut";
  }

  get #state(): LinkState {
    const grade = this.#grade;
    if (grade === "unknown") return grade;
    if (grade === "cut" && this.isRefusing) return "down";
    const { slowness } = this.meter;
    // Retransmissions explain a short silence, and on a lossy link a longer one.
    if (this.#cutMs >= (time.pause + (slowness === "lossy" ? time.window : 0)) * this.#timing.periodMs)
      return this.#smallProbes.passed >= limits.smallProbes ? "drops-large-packets" : "cut";
    return slowness ?? (grade === "good" ? grade : "unsteady");
  }
}
