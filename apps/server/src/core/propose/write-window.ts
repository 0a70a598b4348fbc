/** The window is at most this many times its minimum. */
const growthMax = 16;
/** The base latency is measured again after this many times itself, but not more often than once in the second time. */
const baseRounds = 32;
const baseAgeMsMin = 1000;

/**
 * How much work a member's writes may have between proposal and apply, in milliseconds of estimated CPU time.
 * A small window lets a new write through quickly. It grows only where writes mostly wait for a slow disk or a
 * distant quorum: while their latency stays near the base latency, which is measured with the minimum window.
 */
export class WriteWindow {
  readonly #minMs: number;
  #sizeMs: number;
  #baseLatencyMs = 0;
  #baseUntilMs = Number.NEGATIVE_INFINITY;
  #adjustedMs = Number.NEGATIVE_INFINITY;

  constructor(minMs: number) {
    this.#minMs = minMs;
    this.#sizeMs = minMs;
  }

  sizeAt(nowMs: number): number {
    return nowMs < this.#baseUntilMs ? this.#sizeMs : this.#minMs;
  }

  /** A write has been applied. @param write `aheadMs` is the work that was in flight when it was proposed. */
  sample(write: Readonly<{ proposedMs: number; aheadMs: number }>, nowMs: number, isLimiting: boolean): void {
    const latencyMs = nowMs - write.proposedMs;
    const isBaseOld = nowMs >= this.#baseUntilMs;
    if (isBaseOld && write.aheadMs >= this.#minMs) return;
    if (isBaseOld || latencyMs < this.#baseLatencyMs) {
      this.#baseLatencyMs = latencyMs;
      this.#baseUntilMs = nowMs + Math.max(baseAgeMsMin, baseRounds * latencyMs);
    }
    if (write.proposedMs < this.#adjustedMs) return; // It says nothing about the last adjustment.
    this.#adjustedMs = nowMs;
    // Even on an idle CPU, a write waits for the sync in progress and then for its own.
    const ratio = (2 * this.#baseLatencyMs + this.#minMs) / latencyMs;
    const factor = Math.max(0.5, Math.min(ratio, isLimiting ? 2 : 1));
    this.#sizeMs = Math.max(this.#minMs, Math.min(this.#sizeMs * factor, growthMax * this.#minMs));
  }
}
