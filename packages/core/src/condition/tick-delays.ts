/** Enough for a minute at a heartbeat interval of 30 ms. */
const keptMax = 2048;

/**
 * How late the recent ticks were. A message or a completed sync waits as long for the main thread
 * as a tick does, so this much of a measured latency is due to the CPU.
 */
export class TickDelays {
  readonly #atMs = new Float64Array(keptMax).fill(Number.NEGATIVE_INFINITY);
  readonly #lateMs = new Float64Array(keptMax);
  readonly #lostMs = new Float32Array(keptMax);
  #next = 0;

  /** @param lostMs the time before this tick in which the thread had work and did not run. */
  add(nowMs: number, lateMs: number, lostMs = 0): void {
    this.#lostMs[this.#next] = lostMs;
    this.#atMs[this.#next] = nowMs;
    this.#lateMs[this.#next] = Math.max(0, lateMs);
    this.#next = (this.#next + 1) % keptMax;
  }

  /** The time that was lost since a moment. The longest loss is left out, because one pause is no shortage. */
  lostSince(startMs: number): number {
    let [totalMs, longestMs] = [0, 0];
    for (let position = 0; position < keptMax; position++) {
      const ms = Math.min(this.#lostMs[position] as number, Math.max(0, (this.#atMs[position] as number) - startMs));
      totalMs += ms;
      longestMs = Math.max(longestMs, ms);
    }
    return totalMs - longestMs;
  }

  /** The median and the longest delay of the ticks since `startMs`; both are 0 if there were none. */
  since(startMs: number): Readonly<{ medianMs: number; maxMs: number }> {
    const sorted = this.#lateMs.filter((_, position) => (this.#atMs[position] as number) >= startMs).sort();
    return { medianMs: sorted[sorted.length >> 1] ?? 0, maxMs: sorted.at(-1) ?? 0 };
  }
}
