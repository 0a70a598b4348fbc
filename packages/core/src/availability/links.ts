import type { MemberId } from "@quorate/common";
import { thresholds } from "../contract/thresholds.js";
import type { Emit } from "./action.js";
import type { Facts, Settings } from "./facts.js";
import type { BypassReport, LinkReport, MemberStatus } from "./link-report.js";
import { Link, type LinkView } from "./link.js";

const { link: limits, time } = thresholds;
/** Fills a jumbo frame. */
const paddingBytesMax = 9000;
/** The factor by which the remembered largest entry size decays with each further message. */
const paddingDecay = 0.99;

/**
 * Exchanges link reports with the peers, which measure the network path (link) to each and carry the sender's health.
 * The leader's reports travel with its heartbeats, and the replies with the heartbeat responses. Followers probe each
 * other (send a report that asks for a reply) rarely, but often while any link is suspect. Probes of a cut link are
 * padded to the size of recent entries, since small packets may pass where large ones do not. If only the connection
 * for entries is cut, reports and urgent messages take the second one (the bypass).
 */
export class Links {
  readonly #settings: Settings;
  readonly #emit: Emit;
  readonly #links = new Map<MemberId, Link>();
  /** This member's own status, which each report carries. */
  #status: MemberStatus | undefined;
  /** The size of recent entries. A link only has to carry what the cluster really sends. */
  #entryBytes = 0;
  #leader: MemberId | undefined;
  #tickDueMs = Number.POSITIVE_INFINITY;
  /** Until this time, this member's own load explains a delay. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(settings: Settings, emit: Emit) {
    this.#settings = settings;
    this.#emit = emit;
  }

  ticked({ nowMs, peers, connected, leader, replication, cpu }: Facts): void {
    const { heartbeatMs, periodMs } = this.#settings.timing;
    const isSendingSnapshot = replication?.progress.some(({ state }) => state === "snapshot") === true;
    if (isSendingSnapshot || this.#isTickLate(nowMs) || cpu.isThrottled)
      this.#busyUntilMs = nowMs + time.brief * periodMs;
    this.#tickDueMs = nowMs + heartbeatMs;
    if (this.#links.size > peers.length)
      for (const id of this.#links.keys()) if (!peers.includes(id)) this.#links.delete(id);
    const isThrottled = this.#status?.isThrottled === true;
    for (const id of peers) {
      const observed = { isLeader: id === leader, isConnected: connected.includes(id), isThrottled };
      this.#linkTo(id).ticked(observed, this.#emit);
    }
  }

  views({ nowMs, peers }: Facts): LinkView[] {
    return peers.map((id) => this.#linkTo(id).view(nowMs));
  }

  /** Sends the probes that are due. */
  publish(status: MemberStatus, { nowMs, leader }: Facts): void {
    this.#status = status;
    this.#leader = leader;
    const { self, timing, isMasking, isPreVoteOn } = this.#settings;
    const { heartbeatMs, periodMs } = timing;
    const leaderStatus = leader === undefined ? undefined : this.#links.get(leader)?.status;
    const probesOften = leader === self || !status.isHealthy || hasSuspectLink(status) || hasSuspectLink(leaderStatus);
    const isRateLimited = leader !== self && nowMs < this.#busyUntilMs + time.window * periodMs;
    const everyTicks = isRateLimited ? Math.floor((status.links.size - 1) ** 2 / limits.busyProbes) : 1;
    for (const [id, grade] of status.links) {
      const link = this.#linkTo(id);
      const isMeasured = link.status !== undefined;
      if (isMeasured && link.meter.silentMs >= periodMs) this.#emit({ kind: "suspect", peer: id });
      // Without a pre-vote, only the election timeout replaces a leader, and heartbeats on a bypass would prevent that.
      if (isMasking && isPreVoteOn && isMeasured && grade === "cut" && !link.isRefusing) {
        const { lastNumber: after, isBlocked } = link.meter;
        const report = { status, after, entryBytes: Math.ceil(this.#entryBytes), isBlocked };
        this.#emit({ kind: "send-bypass-report", to: id, report });
      }
      // Enough ticks have passed since the last probe of this link.
      const hasPaused = everyTicks <= 1 || Math.round((nowMs - link.probedAtMs) / heartbeatMs) >= everyTicks;
      const isDue =
        isMeasured && id === leader ? link.meter.isOverdue : probesOften && hasPaused && grade !== "unknown";
      if (!isDue && nowMs - link.probedAtMs < limits.idleProbe * periodMs) continue;
      link.probedAtMs = nowMs;
      // Small packets may pass where entries do not.
      const isSuspect = isMeasured && (grade === "cut" || leaderStatus?.links.get(id) === "cut");
      // More padding would keep a link with little bandwidth saturated. After a long silence the connection may be a new one.
      const isPadded = isSuspect && (!link.meter.isPaddingInFlight || link.meter.silentMs >= periodMs);
      this.#report(id, link, nowMs, { wantsReply: true, paddingBytes: isPadded ? Math.ceil(this.#entryBytes) : 0 });
    }
  }

  reported(peer: MemberId, report: LinkReport, nowMs: number): void {
    const link = this.#linkTo(peer);
    if (!link.meter.received(report.echo, nowMs, { isBusy: report.isBusy || this.#isBusy(nowMs) })) return;
    link.reported(report, nowMs);
    const paddingBytes = Math.min(report.paddingBytes, paddingBytesMax);
    if (report.wantsReply) this.#report(peer, link, nowMs, { wantsReply: false, paddingBytes });
  }

  bypassReported(peer: MemberId, report: BypassReport, nowMs: number): void {
    this.#linkTo(peer).bypassReported(report, nowMs);
    // Only the leader's size is adopted, because only it decays with further entries. A follower's would keep every new
    // connection blocked.
    if (peer === this.#leader) this.#entryBytes = Math.min(report.entryBytes, paddingBytesMax);
  }

  /**
   * Whether urgent messages should take the bypass. This depends on receiving the peer's bypass reports, so a leader
   * that receives nothing does not prolong its term.
   */
  needsBypass(peer: MemberId): boolean {
    return this.#links.get(peer)?.needsBypass === true;
  }

  restarted(peer: MemberId): void {
    this.#linkTo(peer).restarted();
  }

  entriesSent(peer: MemberId, bytes: number): void {
    this.#linkTo(peer).meter.sentBytes += bytes;
    this.#recordEntrySize(bytes);
  }

  entriesReceived(peer: MemberId, bytes: number): void {
    this.#linkTo(peer).meter.receivedBytes += bytes;
    this.#recordEntrySize(bytes);
  }

  entriesAcknowledged(peer: MemberId, index: number): void {
    const link = this.#linkTo(peer);
    if (index > link.acknowledgedIndex) link.meter.progressed();
    link.acknowledgedIndex = index;
  }

  connectionRefused(peer: MemberId): void {
    this.#linkTo(peer).isRefusing = true;
  }

  smallProbeEnded(peer: MemberId, hasPassed: boolean): void {
    this.#links.get(peer)?.smallProbeEnded(hasPassed);
  }

  #recordEntrySize(bytes: number): void {
    this.#entryBytes = Math.min(Math.max(bytes, this.#entryBytes * paddingDecay), paddingBytesMax);
  }

  #report(to: MemberId, link: Link, nowMs: number, kind: { wantsReply: boolean; paddingBytes: number }): void {
    const status = this.#status;
    if (status === undefined) return;
    const echo = link.meter.sending(nowMs, kind);
    const { wantsReply, paddingBytes } = kind;
    this.#emit({
      kind: "send-report",
      to,
      report: { echo, status, isBusy: this.#isBusy(nowMs), wantsReply, paddingBytes },
    });
  }

  /** This member's own load explains a delay. */
  #isBusy(nowMs: number): boolean {
    return nowMs < this.#busyUntilMs || this.#isTickLate(nowMs);
  }

  #isTickLate(nowMs: number): boolean {
    return nowMs - this.#tickDueMs > time.jitter * this.#settings.timing.periodMs;
  }

  #linkTo(peer: MemberId): Link {
    let link = this.#links.get(peer);
    if (link === undefined) {
      link = new Link(peer, this.#settings.timing);
      this.#links.set(peer, link);
    }
    return link;
  }
}

function hasSuspectLink(status: MemberStatus | undefined): boolean {
  for (const grade of status?.links.values() ?? []) if (grade !== "good" && grade !== "unknown") return true;
  return false;
}
