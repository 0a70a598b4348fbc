import type { ThreadUsage } from "../contract/process-ports.js";
import { thresholds } from "../contract/thresholds.js";
import type { Facts } from "./facts.js";
import type { Timing } from "./timing.js";

const { cpu: limits, link, time } = thresholds;

/**
 * A member is starved when it has had work but no CPU for much of the recent time, and not only in one pause.
 * - `ending`: it has not been paused just now. Members that recover at different times must not act on that.
 * - `severe`: it has lost more time than it ran.
 */
export type Starvation = "none" | "ending" | "present" | "severe";

/**
 * Measures the time in which the main thread had work and did not run. Its own work, including garbage collection and
 * reads from disk, is no shortage: that would move to another member with the clients.
 */
export class CpuShortage {
  starvation: Starvation = "none";
  /** The process has been paused repeatedly, so its next silence is probably a pause too. */
  isPausing = false;
  /** The process has just lost so much time that it could have missed the failure of a link to a peer. */
  wasPaused = false;
  /**
   * The process has lost almost no time, so it has CPU time to spare. The gap between this and starvation keeps equally
   * loaded members from trading the leadership.
   */
  hasSpare = true;
  readonly #timing: Timing;
  /** The time that was lost before each tick of the window, oldest first. */
  readonly #lostMs: number[] = [];
  /** As of the last tick: when the next one was due, and the thread's cumulative usage. */
  #last: Readonly<{ dueMs: number; usage: ThreadUsage }> | undefined;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** The time that was lost before the last tick. */
  get lastLostMs(): number {
    return this.#lostMs.at(-1) ?? 0;
  }

  ticked({ nowMs, peers, cpu: { usage } }: Facts): void {
    const { heartbeatMs, periodMs } = this.#timing;
    const windowMs = time.window * periodMs;
    const lost = this.#lostMs;
    if (lost.push(this.#lostSinceLastTick(nowMs, usage)) > windowMs / heartbeatMs) lost.shift();
    // A member without peers ticks less often, so only its usage shows what it has lost.
    this.#last = { dueMs: peers.length > 0 ? nowMs + heartbeatMs : Number.POSITIVE_INFINITY, usage };
    const pauseMs = time.jitter * periodMs;
    const all = summarize(lost, lost.length, pauseMs);
    const latest = summarize(lost, Math.ceil((time.brief * periodMs) / heartbeatMs), pauseMs);
    const { repeatedMs } = all;
    this.wasPaused = latest.longestMs > link.cut * periodMs;
    // The latest ticks show a shortage that has just begun at all members.
    this.hasSpare = Math.max(all.meanMs, latest.meanMs) < time.jitter * heartbeatMs;
    this.isPausing = repeatedMs >= time.jitter * windowMs;
    const isStarved = this.starvation === "none" ? repeatedMs >= limits.starvedShare * windowMs : this.isPausing;
    if (!isStarved) this.starvation = "none";
    else if (latest.longestMs <= pauseMs) this.starvation = "ending";
    else this.starvation = repeatedMs >= windowMs ? "severe" : "present";
  }

  #lostSinceLastTick(nowMs: number, usage: ThreadUsage): number {
    const last = this.#last;
    if (last === undefined || usage.blocksRead > last.usage.blocksRead) return 0;
    const cpuMs = usage.cpuMs - last.usage.cpuMs;
    const queuedMs = usage.queuedMs - last.usage.queuedMs;
    // The thread wanted to run while the tick was late, while its event loop was active, and while it ran or waited for
    // a CPU.
    const wantedMs = Math.max(nowMs - last.dueMs, usage.activeMs - last.usage.activeMs, cpuMs + queuedMs);
    return Math.max(0, wantedMs - limits.workFactor * cpuMs);
  }
}

/** Summarizes the last `count` ticks. `repeatedMs` is the sum of the losses above `pauseMs`, without the longest. */
function summarize(lostMs: readonly number[], count: number, pauseMs: number) {
  const from = Math.max(0, lostMs.length - count);
  let totalMs = 0;
  let pausedMs = 0;
  let longestMs = 0;
  for (let at = from; at < lostMs.length; at++) {
    const ms = lostMs[at] as number;
    totalMs += ms;
    if (ms > pauseMs) pausedMs += ms;
    if (ms > longestMs) longestMs = ms;
  }
  return { meanMs: totalMs / (lostMs.length - from), longestMs, repeatedMs: Math.max(0, pausedMs - longestMs) };
}
