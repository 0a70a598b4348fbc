import type { Limits } from "../limits.js";
import { LeakyBucket } from "./leaky-bucket.js";
import { LimitError } from "./protocol.js";

const rememberedResets = 256;
/** A client may follow each of our DATA frames, and each end of a stream, with this many frames. */
const followUpsPerEvent = 2;

/**
 * Rate-limits frames that are legal individually but a denial of service in bulk (CVE-2023-44487, CVE-2025-8671,
 * CVE-2019-9511 to 9518). There is one leaky bucket for stream resets and one for idle frames, which carry no request
 * data. The server's own output earns the client an allowance of follow-up frames, which are not counted.
 */
export class AbuseGuard {
  private readonly resets: LeakyBucket;
  private readonly idleFrames: LeakyBucket;
  private readonly recentlyResetIds: Set<number> = new Set();
  /** The highest id that has left `recentlyResetIds`. */
  private highestEvictedId = 0;
  /** Follow-up frames that the peer may still send. A slow reader sends them much later, all at once. */
  private followUpAllowance = 0;

  constructor(limits: Limits) {
    this.resets = new LeakyBucket({ burst: limits.resetBurst, perSecond: limits.resetsPerSecond });
    this.idleFrames = new LeakyBucket({ burst: limits.idleFrameBurst, perSecond: limits.idleFramesPerSecond });
  }

  /** A stream was reset by the peer, or by us for something that the peer did. @throws LimitError when that is one too many. */
  countReset(nowMs: number): void {
    if (this.resets.addAndCheckOverflow(nowMs)) throw new LimitError("resetBurst", "too many resets");
  }

  /** A frame that carries nothing; `weight` says how many of them it is worth. @throws LimitError when that is one too many. */
  countIdleFrame(nowMs: number, weight = 1): void {
    if (this.idleFrames.addAndCheckOverflow(nowMs, weight))
      throw new LimitError("idleFrameBurst", "too many idle frames");
  }

  /**
   * Counts a frame that may be a reaction to our output, such as a small window update or a reset that crossed our
   * response. It counts as an idle frame only if the follow-up allowance is used up.
   */
  countFollowUp(nowMs: number, weight = 1): void {
    if (this.followUpAllowance >= weight) this.followUpAllowance -= weight;
    else this.countIdleFrame(nowMs, weight);
  }

  /** We have sent something to which the peer may react. */
  expectFollowUp(): void {
    this.followUpAllowance += followUpsPerEvent;
  }

  /** A completed call refunds one reset. Legitimate clients complete far more calls than they reset. */
  onCallCompleted(): void {
    this.resets.refund();
  }

  /** A non-empty DATA frame refunds one idle frame. */
  onDataReceived(): void {
    this.idleFrames.refund();
  }

  /** Remembers a stream that the server has reset, so that its frames in flight are ignored. */
  recordLocalReset(id: number): void {
    this.recentlyResetIds.add(id);
    if (this.recentlyResetIds.size <= rememberedResets) return;
    const oldest = this.recentlyResetIds.values().next().value as number;
    this.recentlyResetIds.delete(oldest);
    this.highestEvictedId = Math.max(this.highestEvictedId, oldest);
  }

  /** Errs towards true for old streams: thousands may be reset while their frames are in flight. */
  wasResetLocally(id: number): boolean {
    return id <= this.highestEvictedId || this.recentlyResetIds.has(id);
  }
}
