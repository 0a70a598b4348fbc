import type { MemberId } from "@quorate/common";

/** A period in which a member could not work on requests. Times are monotonic milliseconds. */
export type Interruption = Readonly<{
  kind: InterruptionKind;
  startMs: number;
  endMs: number;
  /** The peer, if the cause is that member or the network link to it. */
  peer?: MemberId | undefined;
}>;

/**
 * - `down`: this process had not started, so it has no record. An earlier one may have run.
 * - `stalled`: its main thread was blocked, or the process was suspended.
 * - `starved`: it was short of CPU time.
 * - `leaderless`: it knew no leader.
 * - `disk`: a write to its log was slow.
 * - `link-cut`, `peer-stopped`: a peer did not respond, or refused connections.
 * - `peer-starved`, `link-slow`, `link-late`: a peer responded late. Its reports blame its CPU time, the link, or neither.
 */
export type InterruptionKind = (typeof interruptionKinds)[number];
export const interruptionKinds = [
  "down",
  "stalled",
  "starved",
  "leaderless",
  "disk",
  "link-late",
  "link-slow",
  "link-cut",
  "peer-stopped",
  "peer-starved",
] as const;

/**
 * A leader, and when this member learned of it. Only its predecessor knows the `reason` of a transfer.
 * The leader itself knows only that there was one, which is the reason "transfer".
 */
export type KnownLeader = Readonly<{ leader: MemberId; term: number; sinceMs: number; reason?: string | undefined }>;

/**
 * The length of the `down` interruption, which represents all time before the start. No member keeps a request this
 * long.
 */
const downMs = 86_400_000;
const keptMax = 96;
const leadersMax = 8;

/** The recent interruptions of this member, found by its ticks and therefore accurate to one tick. */
export class Interruptions {
  /** Oldest first. Each change makes a new array. */
  leaders: readonly KnownLeader[] = [];
  readonly #recent: Interruption[];
  /** The times of the last two ticks. */
  #tick: { startMs: number; endMs: number };

  constructor(startMs: number) {
    this.#recent = [{ kind: "down", startMs: startMs - downMs, endMs: startMs }];
    this.#tick = { startMs, endMs: startMs };
  }

  /** In the order of their ends. */
  get recent(): readonly Interruption[] {
    return this.#recent;
  }

  ticked(nowMs: number, leader: MemberId | undefined): void {
    this.#tick.startMs = this.#tick.endMs;
    this.#tick.endMs = nowMs;
    if (leader === undefined) this.add("leaderless");
  }

  /** This does not wait for a tick, because the requests that an election has held up end at once. */
  leaderKnown(known: KnownLeader): void {
    if (known.leader !== this.leaders.at(-1)?.leader) this.leaders = [...this.leaders.slice(1 - leadersMax), known];
  }

  /** Records the time between the last two ticks as interrupted. */
  add(kind: InterruptionKind, peer?: MemberId): void {
    const { startMs, endMs } = this.#tick;
    const at = this.#recent.findLastIndex((one) => one.kind === kind && one.peer === peer && one.endMs === startMs);
    const [continued] = at < 0 ? [] : this.#recent.splice(at, 1);
    this.#recent.push({ kind, peer, startMs: continued?.startMs ?? startMs, endMs });
    if (this.#recent.length > keptMax) this.#recent.shift();
  }
}
