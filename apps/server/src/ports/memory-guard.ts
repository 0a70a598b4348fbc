import type { Clock, Logger, Timer } from "@quorate/common";
import type { MemoryPressure } from "@quorate/core/contract";

/** The measurements of a process's memory, and the ways to reduce it. */
export type GuardedMemory = Readonly<{
  /** Memory that the kernel cannot reclaim. */
  usedBytes(): number;
  /** The memory that the other processes of the container leave for this one, given its own use. */
  availableBytes(usedBytes: number): number;
  /** `usedBytes` is an estimate, because the system does not report it. An estimate never causes rejections. */
  isEstimated: boolean;
  /** The total time in which the main thread was not waiting for events. */
  activeMs(): number;
  /** Collects garbage and returns free memory to the system. */
  reclaim(): void;
  /** A slower `reclaim` that also returns what the runtime keeps for reuse. */
  shrink(): void;
  /** The part of `usedBytes` that is in the main thread's buffers, including unused ones. */
  bufferBytes(): number;
  /**
   * Frees young garbage, and starts a `shrink` that runs incrementally ("in steps") and so does not stop the thread.
   */
  shrinkInSteps(): void;
  /** Empties the caches. */
  evict(): void;
}>;

const mebibyte = 1024 * 1024;

/**
 * The memory use at which reclaiming and each pressure level begin. The rest of the limit is for code, the page cache
 * and sockets. The runtime takes most of a small limit and cannot release it, so the thresholds have a minimum.
 */
function thresholdsOf(
  limitBytes: number,
  availableBytes: number,
): Record<"limit" | "reclaim" | "high" | "critical", number> {
  const limit = Math.min(limitBytes, Math.max(availableBytes, 128 * mebibyte));
  const missingBytes = Math.max(limit - availableBytes, 0);
  const from = (fraction: number, mebibytesMin: number): number =>
    Math.max(limit * fraction, mebibytesMin * mebibyte) - missingBytes;
  return { limit, reclaim: from(0.62, 104), high: from(0.7, 108), critical: from(0.8, 114) };
}

/** The fastest expected growth, which determines how often the guard checks. */
export const growthBytesPerMs = 2 * 1024 * 1024;
const intervalMsMin = 5;
const intervalMsMax = 1000;
/** A member that is less active than this is checked between its batches of work, or at the longest interval. */
const lightActiveShare = 0.25;
/** Buffers take this fraction of the limit only under bulk transfers, which leave garbage faster than steps collect it. */
const bulkBufferShare = 0.2;
/** Reclaiming is repeated after this much growth, as a fraction of the limit, or under pressure after this time. */
const regrowth = { none: 0.05, high: 0.025, critical: 0.025 } as const;
const repeatMs = 2000;
/** Shrinking is repeated after `repeatMs`, and takes at most this fraction of the time. */
const shrinkShareMax = 0.05;
/** Reported allocations of this fraction of the limit cause a check. */
const checkAfterFraction = 0.01;
/** The memory of a snapshot thread, including its buffers. */
const threadBytes = 30 * mebibyte;
const warnEveryMs = 10_000;

/**
 * Keeps a process below its memory limit when the bounds of the single consumers do not: garbage
 * awaits collection, or many queues are full at once. It reclaims first, and reports pressure only
 * for what is still in use afterwards.
 */
export class MemoryGuard {
  pressure: MemoryPressure = "none";
  /** How often memory was reclaimed. */
  reclaims = 0;
  #limitBytes = Number.POSITIVE_INFINITY;
  #thresholds = thresholdsOf(this.#limitBytes, this.#limitBytes);
  #collectsInSteps = false;
  readonly #memory: GuardedMemory;
  readonly #ports: { clock: Clock; logger: Logger };
  #timer: Timer | undefined;
  /** The result of the last reclaiming, and when it is repeated under pressure. */
  #reclaimed = { repeatAtMs: 0, usedBytes: 0 };
  /** The earliest time at which the next blocking shrink may run. */
  #shrinkFromMs = Number.NEGATIVE_INFINITY;
  /** The buffer bytes that were still in use after the last blocking collection. */
  #neededBufferBytes = 0;
  #allocatedBytes = 0;
  /** The time of the last check, and the value of `activeMs` then. */
  #checked = { atMs: 0, activeMs: 0 };
  /** The value of `activeMs` from which `afterWork` checks the memory. */
  #dueActiveMs: number | undefined;
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(memory: GuardedMemory, ports: { clock: Clock; logger: Logger }) {
    this.#memory = memory;
    this.#ports = ports;
    this.#timer = ports.clock.after(0, () => this.#check());
  }

  /** @param options.collectsInSteps avoids pauses for as long as steps can keep up. */
  configure(limitBytes: number, options: Readonly<{ collectsInSteps: boolean; usedBytes: number }>): void {
    this.#limitBytes = limitBytes;
    this.#collectsInSteps = options.collectsInSteps;
    this.#updateThresholds(options.usedBytes);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Checks at once after much was allocated: one event loop iteration can serve hundreds of large reads. */
  allocated(bytes: number): void {
    this.#allocatedBytes += bytes;
    if (this.#allocatedBytes >= this.#limitBytes * checkAfterFraction) this.#check();
  }

  /** Frees memory for a thread that is starting, which allocates faster than the periodic checks could react. */
  readonly onThreadStart = (): void => {
    const used = this.#memory.usedBytes();
    this.#updateThresholds(used);
    if (used + threadBytes < this.#thresholds.critical) return;
    this.#memory.evict();
    if (this.#collectsInSteps) this.#memory.shrinkInSteps();
    else if (this.#ports.clock.monotonicMs() >= this.#shrinkFromMs) this.#shrink();
  };

  /** To be called after each batch of work. */
  afterWork(): void {
    if (this.#dueActiveMs !== undefined && this.#memory.activeMs() >= this.#dueActiveMs) this.#check();
  }

  #updateThresholds(usedBytes: number): void {
    const thresholds = thresholdsOf(this.#limitBytes, this.#memory.availableBytes(usedBytes));
    // A lower threshold counts like growth of the same size.
    if (this.#reclaimed.usedBytes > 0) this.#reclaimed.usedBytes += thresholds.reclaim - this.#thresholds.reclaim;
    this.#thresholds = thresholds;
  }

  #check(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#allocatedBytes = 0;
    const { clock } = this.#ports;
    const thresholds = this.#thresholds;
    let used = this.#memory.usedBytes();
    if (used < thresholds.reclaim) {
      this.pressure = "none";
      this.#reclaimed.usedBytes = 0;
    } else if (
      used >= this.#reclaimed.usedBytes + thresholds.limit * regrowth[this.pressure] ||
      (this.pressure !== "none" && clock.monotonicMs() >= this.#reclaimed.repeatAtMs)
    ) {
      const before = this.pressure;
      if (this.pressure !== "none") this.#memory.evict();
      used = this.#reclaimInSteps() ?? this.#reclaim();
      this.reclaims++;
      const isCritical = used >= thresholds.critical && !this.#memory.isEstimated;
      this.pressure = isCritical ? "critical" : used >= thresholds.high ? "high" : "none";
      // If the pressure stays "high" after an eviction, the memory is really in use, for example by connections.
      // Another attempt would free little, and "high" rejects no requests, so the guard waits longer.
      const waitMs = before === "high" && this.pressure === "high" ? 5 * repeatMs : repeatMs;
      this.#reclaimed = { repeatAtMs: clock.monotonicMs() + waitMs, usedBytes: used };
      if (this.pressure === "critical") this.#warn(used);
    }
    this.#schedule(Math.max((thresholds.reclaim - used) / growthBytesPerMs, intervalMsMin));
  }

  /** @param safeMs how long a busy member needs to reach the first threshold. */
  #schedule(safeMs: number): void {
    const { clock } = this.#ports;
    const last = this.#checked;
    const now = { atMs: clock.monotonicMs(), activeMs: this.#memory.activeMs() };
    const isLight = now.activeMs - last.activeMs < lightActiveShare * (now.atMs - last.atMs);
    const isNear = safeMs < intervalMsMax;
    this.#checked = now;
    this.#dueActiveMs = isNear && isLight ? now.activeMs + safeMs : undefined;
    const check = (): void => this.#check();
    this.#timer = isNear && !isLight ? clock.after(safeMs, check) : clock.after(intervalMsMax, check, "coarse");
  }

  /** @returns the bytes in use after the first incremental step, or undefined if a blocking collection is needed. */
  #reclaimInSteps(): number | undefined {
    const memory = this.#memory;
    if (!this.#collectsInSteps) return undefined;
    const bufferBytes = memory.bufferBytes();
    this.#neededBufferBytes = Math.min(this.#neededBufferBytes, bufferBytes);
    const hasGarbage = bufferBytes - this.#neededBufferBytes >= this.#limitBytes * regrowth.high;
    if (hasGarbage && bufferBytes >= this.#limitBytes * bulkBufferShare) return undefined;
    memory.shrinkInSteps();
    const used = memory.usedBytes();
    return used < this.#thresholds.critical ? used : undefined;
  }

  /** @returns the bytes in use afterwards. */
  #reclaim(): number {
    this.#memory.reclaim();
    this.#neededBufferBytes = this.#memory.bufferBytes();
    const used = this.#memory.usedBytes();
    return used >= this.#thresholds.high && this.#ports.clock.monotonicMs() >= this.#shrinkFromMs
      ? this.#shrink()
      : used;
  }

  /** @returns the bytes in use afterwards. */
  #shrink(): number {
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    this.#memory.shrink();
    this.#shrinkFromMs = startMs + Math.max(repeatMs, (clock.monotonicMs() - startMs) / shrinkShareMax);
    return this.#memory.usedBytes();
  }

  #warn(usedBytes: number): void {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#warnedAtMs + warnEveryMs) return;
    this.#warnedAtMs = nowMs;
    this.#ports.logger.warn("memory is nearly exhausted; refusing writes and large reads", {
      "used-bytes": usedBytes,
      "memory-limit-bytes": this.#limitBytes,
    });
  }
}
