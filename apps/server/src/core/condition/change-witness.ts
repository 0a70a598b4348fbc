import type { Clock, Term, Timer } from "@quorate/common";
import type { RaftNode } from "@quorate/raft";
import type { ReadGate, WaitingRead } from "../lead/read-gate.js";

const probeEveryMs = 500;
/** A member records the time of a change only if the change was committed at most this long ago. */
export const lagMaxMs = 1_500;
const confirmTimeoutMs = 2_000;

type WitnessParts = Readonly<{
  raft: Pick<RaftNode, "singleVoterReadIndex" | "isLeader" | "term">;
  gate: Pick<ReadGate, "wait" | "forget">;
}>;

/** A time on both clocks, because the monotonic one stands still while a machine is suspended. */
type Moment = Readonly<{ monotonicMs: number; wallMs: number }>;

const never: Moment = { monotonicMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY };

/**
 * Detects whether this member applies changes as they are committed, or catches up on old ones.
 * Entries carry no time, so only in the first case is the time of apply the time of the change.
 *
 * The evidence is a read index, requested twice a second: once it is served, every entry that is
 * applied later was committed after the request. That covers every cause of lag alike: a restart, a
 * pause, a partition, a slow link or a slow disk.
 */
export class ChangeWitness {
  readonly #parts: WitnessParts;
  readonly #clock: Clock;
  /** Everything that was committed at this moment is applied. */
  #current = never;
  /** The last moment at which this member did not lead. */
  #followed = never;
  #isProbing = false;
  #timer: Timer | undefined;

  constructor(parts: WitnessParts, ports: { clock: Clock }) {
    this.#parts = parts;
    this.#clock = ports.clock;
  }

  start(): void {
    this.#timer = this.#clock.after(probeEveryMs, () => this.start(), "coarse");
    if (!this.#parts.raft.isLeader) this.#followed = this.#now();
    this.#probe();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Whether an entry of this term that is applied now was committed at most `lagMaxMs` ago. */
  isTimely(term: Term, monotonicMs: number, wallMs: number): boolean {
    if (isRecent(this.#current, monotonicMs, wallMs)) return true;
    const { raft } = this.#parts;
    if (raft.singleVoterReadIndex !== undefined) return true;
    // No ReadIndex is served during an election, but the entries of a leader's own term are newer than that election.
    return raft.isLeader && term === raft.term && isRecent(this.#followed, monotonicMs, wallMs);
  }

  /** Resolves to true once everything committed by now is applied, to false without a quorum. */
  catchUp(): Promise<boolean> {
    const { gate } = this.#parts;
    return new Promise((resolve) => {
      const end = (isCurrent: boolean): void => {
        timer.cancel();
        resolve(isCurrent);
      };
      const read: WaitingRead = { isBackground: true, serve: () => end(true), refuse: () => end(false) };
      const timer = this.#clock.after(confirmTimeoutMs, () => {
        gate.forget(read);
        resolve(false);
      });
      gate.wait(read);
    });
  }

  #probe(): void {
    if (this.#isProbing || this.#timer === undefined) return;
    this.#isProbing = true;
    const asked = this.#now();
    this.#parts.gate.wait({
      isBackground: true,
      serve: () => {
        this.#isProbing = false;
        this.#current = asked;
        if (this.#clock.monotonicMs() - asked.monotonicMs > probeEveryMs) this.#probe();
      },
      refuse: ({ code }) => {
        this.#isProbing = false;
        if (code === "server/leader-changed") this.#probe();
      },
    });
  }

  #now(): Moment {
    return { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
  }
}

function isRecent(moment: Moment, monotonicMs: number, wallMs: number): boolean {
  return monotonicMs - moment.monotonicMs <= lagMaxMs && wallMs - moment.wallMs <= lagMaxMs;
}
