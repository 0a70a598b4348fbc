/** A period in which a member could not work on requests. Times are monotonic milliseconds. */
export type Interruption = Readonly<{ kind: InterruptionKind; startMs: number; endMs: number }>;

/**
 * "down": the process was not running. "stalled": its main thread was blocked, or the process was
 * suspended or throttled. "leaderless": it knew no leader.
 */
export type InterruptionKind = (typeof interruptionKinds)[number];
export const interruptionKinds = ["down", "stalled", "leaderless"] as const;

/** A tick that is late by less than this is scheduling noise. */
const stalledMsMin = 50;
/** A member cannot know since when it was down. No request lasts this long. */
const downMs = 86_400_000;
const keptMax = 32;

/** The recent interruptions of this member, found by its ticks and therefore accurate to one tick. */
export class Interruptions {
  readonly #recent: Interruption[];
  #tickedMs: number;

  constructor(startMs: number) {
    this.#recent = [{ kind: "down", startMs: startMs - downMs, endMs: startMs }];
    this.#tickedMs = startMs;
  }

  /** In order of time, without overlap. */
  get recent(): readonly Interruption[] {
    return this.#recent;
  }

  ticked(
    nowMs: number,
    { lateMs, isThrottled, hasLeader }: Readonly<{ lateMs: number; isThrottled?: boolean; hasLeader: boolean }>,
  ): void {
    if (lateMs >= stalledMsMin || isThrottled) this.#add({ kind: "stalled", startMs: this.#tickedMs, endMs: nowMs });
    else if (!hasLeader) this.#add({ kind: "leaderless", startMs: this.#tickedMs, endMs: nowMs });
    this.#tickedMs = nowMs;
  }

  #add(next: Interruption): void {
    const last = this.#recent.at(-1);
    if (last?.kind === next.kind && last.endMs === next.startMs) {
      this.#recent[this.#recent.length - 1] = { ...last, endMs: next.endMs };
      return;
    }
    this.#recent.push(next);
    if (this.#recent.length > keptMax) this.#recent.shift();
  }
}
