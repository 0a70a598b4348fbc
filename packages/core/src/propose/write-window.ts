/** In multiples of the minimum window: the largest window, and the latency that queueing in the pipeline may add. */
const growthMax = 128;
const queueingAllowance = 20;
/** In multiples of the smallest size: how long a committed write may wait for apply. */
const applyWaitAllowance = 20;
/** While queued writes are overdue, the window grows until apply takes this part of a write's latency. */
const overdue = { applyShare: 1 / 2, growthMax: 8 * growthMax };
/** A measured base latency stays valid for `baseRounds` times the latency, and at least for `baseAgeMsMin`. */
const baseRounds = 32;
const baseAgeMsMin = 1000;
/** Under load, a busy CPU lengthens even the shortest pipeline. So one measurement raises a recent base by this factor at most. */
const baseRiseMax = 1.25;
/** The minimum windows of all members hold about so many entries. */
const baseEntries = 256;

/**
 * A congestion window: the work that a member's writes may have between proposal and apply, in milliseconds of
 * estimated CPU time.
 * It grows while their latency stays near the base latency, which is that of the disks and the network, and
 * shrinks when writes queue behind each other. The base latency is measured with the minimum window.
 */
export class WriteWindow {
  readonly #minMs: number;
  readonly #unitMs: number;
  #sizeMs: number;
  #baseLatencyMs = 0;
  #baseUntilMs = Number.NEGATIVE_INFINITY;
  #isMeasuringBase = false;
  /** When the size was last adjusted. Writes that were proposed earlier say nothing about the new size. */
  #adjustedMs = Number.NEGATIVE_INFINITY;

  /** @param unitMs the minimum window. @param units the smallest size of this one, in minimum windows. */
  constructor(unitMs: number, units = 1) {
    this.#unitMs = unitMs;
    this.#minMs = units * unitMs;
    this.#sizeMs = this.#minMs;
  }

  get sizeMs(): number {
    return this.#isMeasuringBase ? this.#minMs : this.#sizeMs;
  }

  /**
   * A write has been applied.
   * @param write `aheadMs` is the work that was in flight when it was proposed.
   * @param entries of all members that were applied while it was in flight.
   * @param isLimiting other writes wait for the window. Otherwise its size does not matter, and stays.
   * @param applyBusyMs how long apply has had a backlog. A larger window would only add to that.
   * @param isOverdue queued writes risk their timeout, which is worse than a longer pipeline.
   */
  sample(
    write: Readonly<{ proposedMs: number; aheadMs: number; costMs: number }>,
    nowMs: number,
    entries: number,
    isLimiting: boolean,
    applyBusyMs = 0,
    isOverdue = false,
  ): void {
    const latencyMs = nowMs - write.proposedMs;
    const isBase = nowMs >= this.#baseUntilMs && write.aheadMs < 2 * this.#minMs;
    if (isBase || latencyMs < this.#baseLatencyMs) {
      // Flooded members would otherwise take each other's queues for the base, and all windows would grow.
      const entriesMax = (baseEntries * this.#minMs) / this.#unitMs;
      const measuredMs = isBase ? latencyMs * Math.min(1, entriesMax / entries) : latencyMs;
      // While the window limits writes, queueing may have inflated the measurement.
      const isSuspect = isLimiting && nowMs < this.#baseUntilMs + baseAgeMsMin;
      this.#baseLatencyMs = isSuspect ? Math.min(measuredMs, baseRiseMax * this.#baseLatencyMs) : measuredMs;
      this.#baseUntilMs = nowMs + Math.max(baseAgeMsMin, baseRounds * latencyMs);
    }
    // Writes in a window that was narrowed for a measurement say nothing about its usual size.
    if (this.#isMeasuringBase) this.#adjustedMs = nowMs;
    this.#isMeasuringBase = isLimiting && !isOverdue && nowMs >= this.#baseUntilMs;
    if (!isLimiting || this.#isMeasuringBase || write.proposedMs < this.#adjustedMs) return;
    this.#adjustedMs = nowMs;
    // Even on an idle CPU, a write waits for the sync in progress and then for its own.
    const latencyRatio = (2 * this.#baseLatencyMs + queueingAllowance * this.#unitMs) / latencyMs;
    const usualRatio = Math.min(latencyRatio, (applyWaitAllowance * this.#minMs) / applyBusyMs);
    const overdueRatio = isOverdue && latencyMs > 0 ? (overdue.applyShare * latencyMs) / applyBusyMs : 0;
    const ratio = Math.max(usualRatio, overdueRatio);
    // If even the minimum is too slow, a rare fast write has set the base.
    if (latencyRatio < 1 && this.#sizeMs === this.#minMs)
      this.#baseLatencyMs += (latencyMs / 2 - this.#baseLatencyMs) / 4;
    // A fast write justifies growth only beyond the work that was in flight with it.
    const grownMs = Math.min((write.aheadMs + write.costMs) * ratio, 2 * this.#sizeMs);
    const sizeMs = ratio < 1 ? this.#sizeMs * Math.max(ratio, 0.5) : Math.max(this.#sizeMs, grownMs);
    this.#sizeMs = Math.max(this.#minMs, Math.min(sizeMs, (isOverdue ? overdue.growthMax : growthMax) * this.#unitMs));
  }
}
