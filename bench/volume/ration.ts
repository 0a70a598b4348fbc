/** What a volume allows. */
export type VolumeLimits = Readonly<{ iops: number; mibPerSecond: number; latencyMs: number }>;

/** The baseline of AWS gp3. */
export const defaultLimits: VolumeLimits = { iops: 3000, mibPerSecond: 125, latencyMs: 0.5 };

/** The kernel splits larger requests, so they count as several operations. */
export const requestBytesMax = 256 * 1024;
/** An idle volume saves up its capacity for this long. */
const burstMs = 100;

/** Decides when each request completes. Reads and writes share both limits, in order of arrival; their latencies overlap. */
export class Ration {
  readonly #limits: VolumeLimits;
  #operationsFreeAtMs = Number.NEGATIVE_INFINITY;
  #bytesFreeAtMs = Number.NEGATIVE_INFINITY;

  constructor(limits: VolumeLimits) {
    this.#limits = limits;
  }

  completionMs(nowMs: number, bytes: number): number {
    const { iops, mibPerSecond, latencyMs } = this.#limits;
    this.#operationsFreeAtMs = Math.max(this.#operationsFreeAtMs, nowMs - burstMs) + 1000 / iops;
    this.#bytesFreeAtMs = Math.max(this.#bytesFreeAtMs, nowMs - burstMs) + (1000 * bytes) / (mibPerSecond * 2 ** 20);
    return Math.max(nowMs, this.#operationsFreeAtMs, this.#bytesFreeAtMs) + latencyMs;
  }
}
