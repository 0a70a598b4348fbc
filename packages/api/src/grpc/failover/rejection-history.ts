import { thresholds } from "@quorate/core/contract";
import type { Verdict } from "./rejected-requests.js";

// Rejections are remembered for about `memoryMs`, and at most `streamRejections` new streams are rejected in a row.
const { memoryMs, streamRejections } = thresholds.client;
/** How long a connection stays pinned, which means that its requests are served without further rejections. */
const pinnedMs = 3 * memoryMs;

/**
 * The recent rejections of one connection of etcd's Go client. If most rejected requests come back, the client has no
 * other endpoint, and the connection is *pinned* to this member. The history only ever reduces rejections.
 */
export class RejectionHistory {
  /** Counts of rejected requests and of those that came back. Both decay exponentially. */
  #rejected = 0;
  #returned = 0;
  #countedAtMs = 0;
  #pinnedUntilMs = Number.NEGATIVE_INFINITY;
  #streamRejections = 0;
  #streamRejectedAtMs = Number.NEGATIVE_INFINITY;

  record(verdict: Verdict, nowMs: number): void {
    const weight = 2 ** (-Math.max(0, nowMs - this.#countedAtMs) / memoryMs);
    this.#countedAtMs = nowMs;
    this.#rejected = weight * this.#rejected + (verdict === "refused" ? 1 : 0);
    this.#returned = weight * this.#returned + (verdict === "returned" ? 1 : 0);
    if (verdict !== "returned" || 2 * this.#returned <= this.#rejected) return;
    this.#pinnedUntilMs = nowMs + pinnedMs;
    this.#rejected = 0;
    this.#returned = 0;
  }

  /** Most of its requests have come back, so further refusals would only delay them. */
  isPinned(nowMs: number): boolean {
    return nowMs < this.#pinnedUntilMs;
  }

  get wasPinned(): boolean {
    return this.#pinnedUntilMs > Number.NEGATIVE_INFINITY;
  }

  /** An open stream was ended, and may come back a few times before it finds another member. */
  streamEnded(nowMs: number): void {
    this.rejectsStream(nowMs);
    this.#streamRejections -= 2;
  }

  /** Decides whether a new stream of this connection is rejected, and counts it if so. */
  rejectsStream(nowMs: number): boolean {
    if (nowMs - this.#streamRejectedAtMs > memoryMs) this.#streamRejections = 0;
    if (this.isPinned(nowMs) || this.#streamRejections >= streamRejections) return false;
    this.#streamRejections++;
    this.#streamRejectedAtMs = nowMs;
    return true;
  }
}
