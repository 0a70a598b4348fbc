import type { MemberId } from "@quorate/common";
import type { CorePorts } from "../contract/core-options.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { LinkObserver } from "../peers/link-observer.js";
import type { LinkFacts } from "./facts.js";
import { LinkMeter } from "./link-meter.js";
import { decodeReport, encodeReport, type Standing } from "./link-report.js";
import type { Timing } from "./timing.js";

/** Periods between two probes of a link between followers while nothing is wrong. */
const quietPeriods = 2;
/** Followers that have been busy within `periods` share about so many probes a tick. With more, their overload would last. */
const overload = { probes: 9, periods: 5 };
/** In periods: a tick that is this late shows a busy thread, which excuses delays for a while. */
const busy = { after: 0.04, lasts: 0.5 };
/** Fills a jumbo frame. */
const paddingBytesMax = 9000;
/** What remains of the largest message's size with each further message. */
const paddingDecay = 0.99;

type Link = {
  readonly meter: LinkMeter;
  standing: Standing | undefined;
  reportedAtMs: number;
  probedAtMs: number;
  acknowledgedIndex: number;
  isRefusing: boolean;
};

type Ports = Pick<CorePorts, "clock" | "network" | "cpuLimit">;

/**
 * Exchanges reports with the peers. The leader's travel with its heartbeats and the replies with the responses.
 * Followers probe each other rarely, and often while any link is in doubt.
 */
export class Links implements LinkObserver {
  readonly #self: MemberId;
  readonly #timing: Timing;
  readonly #ports: Ports;
  readonly #links = new Map<MemberId, Link>();
  #send: ((to: MemberId, report: Uint8Array) => void) | undefined;
  #standing: Standing | undefined;
  /** The size of recent entries. A link only has to carry what the cluster really sends. */
  #entryBytes = 0;
  #tickDueMs = Number.POSITIVE_INFINITY;
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(self: MemberId, timing: Timing, ports: Ports) {
    this.#self = self;
    this.#timing = timing;
    this.#ports = ports;
  }

  /** @param isLoaded this member fills its links by itself, with a snapshot. */
  ticked(peers: readonly MemberId[], leader: MemberId | undefined, { isLoaded }: { isLoaded: boolean }): LinkFacts[] {
    const nowMs = this.#ports.clock.monotonicMs();
    if (isLoaded || this.#isTickLate(nowMs) || this.#ports.cpuLimit?.isThrottled === true)
      this.#busyUntilMs = nowMs + busy.lasts * this.#timing.periodMs;
    this.#tickDueMs = nowMs + this.#timing.heartbeatMs;
    if (this.#links.size > peers.length)
      for (const id of this.#links.keys()) if (!peers.includes(id)) this.#links.delete(id);
    for (const id of peers) {
      const { meter, standing } = this.#linkTo(id);
      meter.isThrottled = standing?.isThrottled === true || this.#standing?.isThrottled === true;
      meter.ticked({ isLeader: id === leader });
    }
    return this.facts(peers);
  }

  facts(peers: readonly MemberId[]): LinkFacts[] {
    const nowMs = this.#ports.clock.monotonicMs();
    return peers.map((id) => {
      const { meter, standing, reportedAtMs, isRefusing } = this.#linkTo(id);
      const isMeasured = standing !== undefined;
      const unmeasured = isMeasured || reachableSinceMs(this.#ports.network, id) !== undefined ? "unknown" : "cut";
      return {
        id,
        grade: isMeasured ? meter.grade : unmeasured,
        isPrompt: !isMeasured || meter.isPrompt,
        isSlightlySlow: isMeasured && meter.isSlightlySlow,
        isTooSlow: isMeasured && meter.isTooSlow,
        isDeaf: isMeasured && meter.isDeaf,
        roundTripMs: meter.roundTripMs,
        baselineMs: meter.baselineMs,
        isRefusing,
        standing,
        ageMs: nowMs - reportedAtMs,
      };
    });
  }

  /** Sends the probes that are due. */
  publish(standing: Standing, leader: MemberId | undefined): void {
    this.#standing = standing;
    const { heartbeatMs, periodMs } = this.#timing;
    const nowMs = this.#ports.clock.monotonicMs();
    const ofLeader = leader === undefined ? undefined : this.#links.get(leader)?.standing;
    const isAlert = leader === this.#self || !standing.isHealthy || hasDoubt(standing) || hasDoubt(ofLeader);
    const isSparing = leader !== this.#self && nowMs < this.#busyUntilMs + overload.periods * periodMs;
    const everyTicks = isSparing ? Math.floor((standing.links.size - 1) ** 2 / overload.probes) : 1;
    for (const [id, grade] of standing.links) {
      const link = this.#linkTo(id);
      const isMeasured = link.standing !== undefined;
      if (isMeasured && link.meter.silentMs >= periodMs) this.#ports.network?.suspect?.(id);
      const hasPaused = everyTicks <= 1 || nowMs - link.probedAtMs > (everyTicks - 0.5) * heartbeatMs;
      const isDue = isMeasured && id === leader ? link.meter.isOverdue : isAlert && hasPaused && grade !== "unknown";
      if (!isDue && nowMs - link.probedAtMs < quietPeriods * periodMs) continue;
      link.probedAtMs = nowMs;
      // Small packets may pass where entries do not.
      const isPadded = isMeasured && (grade === "cut" || ofLeader?.links.get(id) === "cut");
      this.#report(id, link, nowMs, { wantsReply: true, paddingBytes: isPadded ? Math.ceil(this.#entryBytes) : 0 });
    }
  }

  attach(send: (to: MemberId, report: Uint8Array) => void): void {
    this.#send = send;
  }

  restarted(peer: MemberId): void {
    const link = this.#linkTo(peer);
    link.meter.restarted();
    link.standing = undefined;
    link.isRefusing = false;
    link.probedAtMs = Number.NEGATIVE_INFINITY;
  }

  reported(peer: MemberId, bytes: Uint8Array, isForThisProcess: boolean): void {
    const report = decodeReport(bytes);
    if (report === undefined) return;
    const link = this.#linkTo(peer);
    const nowMs = this.#ports.clock.monotonicMs();
    const echo = isForThisProcess ? report.echo : { ...report.echo, acknowledged: 0 };
    if (!link.meter.received(echo, nowMs, { isBusy: report.isBusy || this.#isBusy(nowMs) })) return;
    link.standing = report.standing;
    link.reportedAtMs = nowMs;
    link.isRefusing = false;
    const paddingBytes = Math.min(report.paddingBytes, paddingBytesMax);
    if (report.wantsReply) this.#report(peer, link, nowMs, { wantsReply: false, paddingBytes });
  }

  entriesSent(peer: MemberId, bytes: number): void {
    this.#linkTo(peer).meter.sentBytes += bytes;
    this.#noteSize(bytes);
  }

  entriesReceived(peer: MemberId, bytes: number): void {
    this.#linkTo(peer).meter.receivedBytes += bytes;
    this.#noteSize(bytes);
  }

  entriesAcknowledged(peer: MemberId, index: number): void {
    const link = this.#linkTo(peer);
    if (index > link.acknowledgedIndex) link.meter.progressed();
    link.acknowledgedIndex = index;
  }

  connectionRefused(peer: MemberId): void {
    this.#linkTo(peer).isRefusing = true;
  }

  #noteSize(bytes: number): void {
    this.#entryBytes = Math.min(Math.max(bytes, this.#entryBytes * paddingDecay), paddingBytesMax);
  }

  #report(to: MemberId, link: Link, nowMs: number, kind: { wantsReply: boolean; paddingBytes: number }): void {
    const standing = this.#standing;
    if (standing === undefined) return;
    const { wantsReply, paddingBytes } = kind;
    const echo = link.meter.sending(nowMs, kind);
    this.#send?.(to, encodeReport({ echo, standing, wantsReply, isBusy: this.#isBusy(nowMs), paddingBytes }));
  }

  #isBusy(nowMs: number): boolean {
    return nowMs < this.#busyUntilMs || this.#isTickLate(nowMs);
  }

  #isTickLate(nowMs: number): boolean {
    return nowMs - this.#tickDueMs > busy.after * this.#timing.periodMs;
  }

  #linkTo(peer: MemberId): Link {
    let link = this.#links.get(peer);
    if (link === undefined) {
      link = {
        meter: new LinkMeter(this.#timing),
        standing: undefined,
        reportedAtMs: Number.NEGATIVE_INFINITY,
        probedAtMs: Number.NEGATIVE_INFINITY,
        acknowledgedIndex: 0,
        isRefusing: false,
      };
      this.#links.set(peer, link);
    }
    return link;
  }
}

function hasDoubt(standing: Standing | undefined): boolean {
  for (const grade of standing?.links.values() ?? []) if (grade !== "good" && grade !== "unknown") return true;
  return false;
}
