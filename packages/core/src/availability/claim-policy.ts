import { thresholds } from "../contract/thresholds.js";
import type { ClaimIntent } from "../witness/claims.js";
import { ApplyLag } from "./apply-lag.js";
import { canLead } from "./decide-service.js";
import type { Facts } from "./facts.js";
import type { LinkView } from "./link.js";
import type { AvailabilityView } from "./view.js";

const { leader: limits, link: linkLimits, service, time } = thresholds;

/**
 * Decides when one of two voters should claim at its witness to become a quorum by itself, and when it should release
 * that claim, so that a quorum needs both again. A claim gives up redundancy, so it is made only if the peer blocks
 * writes. Times are counted in ticks, and a period is about one election timeout. `claims.ts` guarantees safety,
 * whatever is decided here.
 * @see contributing/decisions/0078-witness-claims.md
 */
export class ClaimPolicy {
  readonly #peerLag = new ApplyLag();
  /** The time since the start, counted in ticks. */
  #nowMs = 0;
  /** How long the peer has been failing. It grows while the peer fails, and decays at the same rate. */
  #evidenceMs = 0;
  /** The index that only the peer can advance, and since when entries have waited for that. */
  #awaited = { index: 0, sinceMs: 0 };
  /** Since when the peer has kept up, and since when it has also been healthy. */
  #caughtUpSinceMs = 0;
  #healthySinceMs = 0;
  #hasPeerReported = false;
  #wasAlone = false;
  /** When this member last stopped being a quorum by itself. */
  #rejoinedAtMs = Number.NEGATIVE_INFINITY;
  /** How long the peer must stay healthy before the claim is released. */
  #releaseDelayMs = 0;

  /**
   * @param namesOnlySelf the witness's last record names only this member, so the peer cannot continue alone anyway.
   */
  ticked(view: AvailabilityView, facts: Facts, { namesOnlySelf }: { namesOnlySelf: boolean }): ClaimIntent {
    const { self, voters, timing, links } = view;
    const { heartbeatMs, periodMs } = timing;
    const [peer] = links;
    this.#nowMs += heartbeatMs;
    this.#updateReleaseDelay(view);
    // The intent "rest" does nothing, "watch" reads the witness often, and "may-release" releases only before a stop.
    if (peer === undefined || voters.ids.length !== 2 || !voters.ids.includes(self)) return "rest";
    this.#hasPeerReported ||= peer.status !== undefined;

    const { isBlocked, lagMs } = this.#measureReplication(view, facts, peer);
    const isBehind = lagMs > limits.election * periodMs;
    const isLeaderless = view.leaderlessMs > (namesOnlySelf ? 0 : service.outage * periodMs);
    const isFailing = isBlocked || isLeaderless || hasUnusableLink(view, peer) || (namesOnlySelf && isBehind);
    const dueMs = this.#claimDelayMs(view, facts, peer, namesOnlySelf);
    this.#evidenceMs = Math.min(dueMs, Math.max(0, this.#evidenceMs + (isFailing ? heartbeatMs : -heartbeatMs)));
    if (isFailing || isBehind) this.#caughtUpSinceMs = this.#nowMs;
    if (isFailing || isBehind || peer.status?.isHealthy !== true) this.#healthySinceMs = this.#nowMs;

    if (isFailing && voters.soloVoter === self) return "rest";
    if (isFailing) return this.#evidenceMs >= dueMs && view.stall.cause !== "log" ? "claim" : "watch";
    if (view.leader !== self || this.#caughtUpSinceMs === this.#nowMs) return "rest";
    const isHealthy = this.#nowMs - this.#healthySinceMs > this.#releaseDelayMs;
    return isHealthy || this.#nowMs - this.#caughtUpSinceMs > limits.backoffFactorMax * periodMs
      ? "release"
      : "may-release";
  }

  /** A peer that fails again soon after a release has to stay healthy for longer each time. */
  #updateReleaseDelay({ voters, self, timing: { periodMs } }: AvailabilityView): void {
    const isAlone = voters.soloVoter === self;
    if (this.#wasAlone && !isAlone) this.#rejoinedAtMs = this.#nowMs;
    if (isAlone && !this.#wasAlone) {
      const isRepeated = this.#nowMs - this.#rejoinedAtMs < limits.backoff * periodMs;
      const doubledMs = Math.max(2 * this.#releaseDelayMs, time.window * periodMs);
      this.#releaseDelayMs = isRepeated ? Math.min(doubledMs, limits.backoffFactorMax * periodMs) : 0;
    }
    this.#wasAlone = isAlone;
  }

  /** A peer that is merely slower keeps making progress. Leaving it behind would turn every overload into a claim. */
  #measureReplication(view: AvailabilityView, facts: Facts, peer: LinkView): { isBlocked: boolean; lagMs: number } {
    const { replication, apply, lastEntry } = facts;
    const matchOf = (id: bigint): number => replication?.progress.find(({ member }) => member === id)?.match ?? 0;
    const [stored, acknowledged] = [matchOf(view.self), matchOf(peer.id)];
    const index = replication === undefined ? apply.index : acknowledged;
    // On a follower, entries wait if the leader still sends them but cannot store them itself.
    const isWaiting =
      replication === undefined
        ? peer.status?.canLead === false && apply.backlog === 0 && lastEntry.index > index && canLead(view)
        : stored > acknowledged;
    if (!isWaiting || index !== this.#awaited.index) this.#awaited = { index, sinceMs: this.#nowMs };
    return {
      isBlocked: this.#nowMs - this.#awaited.sinceMs > silenceMsMin(view),
      lagMs: this.#peerLag.measure(
        this.#nowMs,
        replication === undefined ? Number.MAX_SAFE_INTEGER : acknowledged,
        stored,
      ),
    };
  }

  /**
   * The leader claims first, because its claim needs no new term. A member that is impaired lets its peer claim first.
   */
  #claimDelayMs(view: AvailabilityView, { apply }: Facts, peer: LinkView, namesOnlySelf: boolean): number {
    const { periodMs } = view.timing;
    if (namesOnlySelf) return limits.election * periodMs;
    // Machines that start together do not come up at the same moment.
    if (!this.#hasPeerReported && this.#nowMs < time.window * periodMs) return time.window * periodMs;
    if (peer.isRefusing) return 0;
    const isImpaired = !canLead(view) || apply.isHalted || view.starvation !== "none" || view.wasPaused;
    return (limits.election + (view.leader === view.self ? 0 : time.brief) + (isImpaired ? 1 : 0)) * periodMs;
  }
}

function hasUnusableLink(view: AvailabilityView, peer: LinkView): boolean {
  if (peer.grade === "cut" || peer.isRefusing) return true;
  // The link is not graded as cut during the pauses of a CPU-throttled peer, but the writes wait for them all the same.
  if (peer.status?.isThrottled === true && peer.ageMs > silenceMsMin(view)) return true;
  if (peer.grade !== "slow" || peer.isSlightlySlow) return false;
  return peer.state === "lossy" || (peer.roundTripMs ?? 0) > linkLimits.cut * view.timing.periodMs;
}

function silenceMsMin({ timing }: AvailabilityView): number {
  return timing.heartbeatMs + linkLimits.cut * timing.periodMs;
}
