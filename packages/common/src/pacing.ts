import type { Clock, Timer } from "./clock.js";

/**
 * Indexes into the shared memory: the pause after a work slice, in percent of its duration, and a flag that every slice
 * sets.
 */
const pauseSlot = 0;
const isWorkingSlot = 1;

/** The bounds of a pause. Background work always gets at least a quarter of the time. */
const pausePercentMin = 25;
const pausePercentMax = 300;
/** The upper limit of a single pause. */
const pauseMsMax = 1000;
/** A sync is slow if it exceeds both this duration and `slowSyncFactor` times the baseline. */
const slowSyncMsMin = 10;
const slowSyncFactor = 3;
/**
 * The pause doubles when slow syncs add up to `slowMsMax` within a window, and halves after a window in which they have
 * not. Single slow syncs have other causes, such as a busy CPU.
 */
const windowMs = 250;
const slowMsMax = 50;
/** For this long after a work slice, syncs count as affected by background work. */
const workingMs = 1000;
/** The number of syncs over which the baseline is averaged. */
const averagedSyncs = 16;

/**
 * Throttles background work (snapshots, compaction, hashing, checks for corruption), which competes with the WAL for
 * the disk. The work runs in slices: at full speed while the WAL's syncs stay fast, and with pauses between slices
 * otherwise.
 */
export class Pacing {
  /** For other threads, which pass it to `pauseMsAfter`. */
  readonly memory = new SharedArrayBuffer(8);
  readonly #shared = new Int32Array(this.memory);
  readonly #clock: Clock;
  /** The moving average duration of syncs without concurrent background work. */
  #baselineSyncMs = 0;
  #baselineSamples = 0;
  #workedAtMs = Number.NEGATIVE_INFINITY;
  /** The start of the current window, and the total duration of the slow syncs in it. */
  #window = { fromMs: Number.NEGATIVE_INFINITY, slowMs: 0 };
  #speedUpTimer: Timer | undefined;

  constructor(ports: { clock: Clock }) {
    this.#clock = ports.clock;
  }

  /** Must be called with the duration of each WAL sync. */
  noteSync(syncMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (Atomics.exchange(this.#shared, isWorkingSlot, 0) === 1) this.#workedAtMs = nowMs;
    // The first syncs count in any case: work that resumes at the start may never pause.
    if (nowMs - this.#workedAtMs > workingMs || this.#baselineSamples < averagedSyncs) {
      this.#baselineSamples = Math.min(this.#baselineSamples + 1, averagedSyncs);
      this.#baselineSyncMs += (syncMs - this.#baselineSyncMs) / this.#baselineSamples;
      return;
    }
    if (syncMs <= Math.max(slowSyncMsMin, slowSyncFactor * this.#baselineSyncMs)) return;
    if (nowMs - this.#window.fromMs > windowMs) this.#window = { fromMs: nowMs, slowMs: 0 };
    this.#window.slowMs += syncMs;
    if (this.#window.slowMs < slowMsMax) return;
    this.#window = { fromMs: nowMs, slowMs: 0 };
    this.#setPausePercent(
      Math.min(Math.max(2 * Atomics.load(this.#shared, pauseSlot), pausePercentMin), pausePercentMax),
    );
  }

  /** How long to pause after a slice of work that took `workMs`. */
  restMs(workMs: number): number {
    return pauseMsAfter(this.memory, workMs);
  }

  /** Pauses after a slice of work. */
  async rest(workMs: number): Promise<void> {
    const pauseMs = this.restMs(workMs);
    if (pauseMs > 0) await new Promise<void>((resolve) => this.#clock.after(pauseMs, resolve));
  }

  stop(): void {
    this.#setPausePercent(0);
  }

  #setPausePercent(percent: number): void {
    const effectivePercent = percent < pausePercentMin ? 0 : percent;
    Atomics.store(this.#shared, pauseSlot, effectivePercent);
    this.#speedUpTimer?.cancel();
    this.#speedUpTimer =
      effectivePercent === 0
        ? undefined
        : this.#clock.after(windowMs, () => this.#setPausePercent(effectivePercent >>> 1));
  }
}

/** As `Pacing.restMs`, in any thread. */
export function pauseMsAfter(memory: SharedArrayBuffer, workMs: number): number {
  const shared = new Int32Array(memory);
  Atomics.store(shared, isWorkingSlot, 1);
  return Math.min((workMs * Atomics.load(shared, pauseSlot)) / 100, pauseMsMax);
}
