import type { Clock } from "@quorate/common";
import type { CpuLimit } from "../contract/process-ports.js";
import type { MemoryGauge } from "../contract/core-options.js";
import { thresholds } from "../contract/thresholds.js";
import { cpuWaitPercentMin } from "./disk-speed.js";
import { TickDelays } from "./tick-delays.js";

/** The longest delay is kept for each interval of this length in the last minute. */
const intervalMs = 10_000;
const intervalCount = 6;
/** The probe that measured the reported round-trip time began at most this long ago. */
const probeAgeMaxMs = 10_000;
/** A shortage of CPU time or memory counts for this long. */
export const shortageMs = 10_000;
/** A tick that is late by less than this, or has lost less time, is scheduling noise. */
const jitterMs = thresholds.time.jitter * thresholds.periodMsMin;

/**
 * The time before the last tick in which the main thread had work and did not run, and whether that keeps happening.
 */
export type CpuMeasurement = Readonly<{ lostCpuMs: number; isStarved: boolean }>;

export type ShortagePorts = Readonly<{
  clock: Clock;
  cpuLimit?: CpuLimit | undefined;
  memoryGauge?: MemoryGauge | undefined;
}>;

/** Remembers how late this member's ticks were, and how short it was of CPU time and memory. */
export class Shortages {
  readonly #ports: ShortagePorts;
  readonly #longestDelays = Array.from({ length: intervalCount }, () => ({ interval: -1, ms: 0, startMs: 0 }));
  readonly #delays = new TickDelays();
  readonly #pressureAtMs = { high: Number.NEGATIVE_INFINITY, critical: Number.NEGATIVE_INFINITY };
  #tickDueMs: number | undefined;

  constructor(ports: ShortagePorts) {
    this.#ports = ports;
  }

  /** The longest delay of a tick in the last minute, and when it began. */
  get longestDelay(): Readonly<{ ms: number; startMs: number }> | undefined {
    const oldest = Math.floor(this.#nowMs / intervalMs) - intervalCount;
    return this.#longestDelays.filter(({ interval, ms }) => interval > oldest && ms > 0).sort((a, b) => b.ms - a.ms)[0];
  }

  get delayMedianMs(): number {
    return this.#delays.since(this.#nowMs - intervalCount * intervalMs).medianMs;
  }

  /** The longest delay that can be part of a reported round-trip time. */
  get delayMaxMs(): number {
    return this.#delays.since(this.#nowMs - probeAgeMaxMs).maxMs;
  }

  get cpuWaitPercent(): number {
    return Math.round((100 * this.#delays.lostSince(this.#nowMs - shortageMs)) / shortageMs);
  }

  get memoryPressure(): "critical" | "high" | undefined {
    return (["critical", "high"] as const).find((one) => this.#nowMs - this.#pressureAtMs[one] < shortageMs);
  }

  /**
   * @returns why the main thread was delayed since the previous tick, if it was: "starved" of CPU time, or "stalled" by
   * anything else.
   */
  ticked(nextInMs: number, { lostCpuMs, isStarved }: CpuMeasurement): "starved" | "stalled" | undefined {
    const nowMs = this.#nowMs;
    const lateMs = nowMs - (this.#tickDueMs ?? nowMs);
    this.#tickDueMs = nowMs + nextInMs;
    const lostMs = lostCpuMs < jitterMs ? 0 : lostCpuMs;
    this.#delays.add(nowMs, lateMs, lostMs);
    const pressure = this.#ports.memoryGauge?.pressure() ?? "none";
    if (pressure !== "none") this.#pressureAtMs[pressure] = nowMs;
    const interval = Math.floor(nowMs / intervalMs);
    const slot = this.#longestDelays[interval % intervalCount] as { interval: number; ms: number; startMs: number };
    if (slot.interval !== interval) slot.ms = 0;
    slot.interval = interval;
    if (lateMs > slot.ms) slot.startMs = nowMs - lateMs;
    slot.ms = Math.max(slot.ms, lateMs);
    const isShort = lostMs > 0 && (isStarved || this.cpuWaitPercent >= cpuWaitPercentMin);
    if (isShort || this.#ports.cpuLimit?.isThrottled === true) return "starved";
    return lateMs >= jitterMs ? "stalled" : undefined;
  }

  get #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }
}
