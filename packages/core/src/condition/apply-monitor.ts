import type { Clock, Term, Timer } from "@quorate/common";
import type { RaftNode } from "@quorate/raft";
import { distantPast, type ReadIndexQueue, type Timestamp, type WaitingRead } from "../lead/read-index-queue.js";

const probeEveryMs = 500;
/** A probe that is due this soon is sent now, which saves a timer. */
const probeSlackMs = 50;
/** A member records the time of a change only if the change was committed at most this long ago. */
export const lagMaxMs = 1_500;
const confirmTimeoutMs = 2_000;

type ApplyMonitorDependencies = Readonly<{
  /** `singleVoterReadIndex` is defined while this member leads and needs no other voter to confirm a read. */
  raft: Pick<RaftNode, "singleVoterReadIndex" | "isLeader" | "term">;
  readIndexQueue: Pick<ReadIndexQueue, "wait" | "remove" | "caughtUpAt">;
}>;

/**
 * Detects whether this member applies changes as they are committed, or catches up on old ones.
 * Entries carry no time, so only in the first case is the time of apply the time of the change.
 *
 * The evidence is a read index, requested twice a second: once it is served, every entry that is
 * applied later was committed after the request. That covers every cause of lag alike: a restart, a
 * pause, a partition, a slow link or a slow disk. The read index of any other read replaces a probe.
 */
export class ApplyMonitor {
  readonly #dependencies: ApplyMonitorDependencies;
  readonly #clock: Clock;
  /** When the last served probe began. The only voter serves it without a ReadIndex request. */
  #probedAt = distantPast;
  /** The last moment at which this member did not lead. */
  #lastNonLeaderAt = distantPast;
  #isProbing = false;
  #timer: Timer | undefined;

  constructor(dependencies: ApplyMonitorDependencies, ports: { clock: Clock }) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
  }

  start(): void {
    const { raft, readIndexQueue } = this.#dependencies;
    const remainingMs = readIndexQueue.caughtUpAt.monotonicMs + probeEveryMs - this.#clock.monotonicMs();
    const isDue = remainingMs < probeSlackMs;
    this.#timer = this.#clock.after(isDue ? probeEveryMs : remainingMs, () => this.start(), "coarse");
    if (!raft.isLeader) this.#lastNonLeaderAt = this.#now();
    if (isDue) this.#probe();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Whether an entry of this term that is applied now was committed at most `lagMaxMs` ago. */
  isTimely(term: Term, monotonicMs: number, wallMs: number): boolean {
    const { raft, readIndexQueue } = this.#dependencies;
    if (isRecent(readIndexQueue.caughtUpAt, monotonicMs, wallMs)) return true;
    if (isRecent(this.#probedAt, monotonicMs, wallMs)) return true;
    if (raft.singleVoterReadIndex !== undefined) return true;
    // No ReadIndex is served during an election, but the entries of a leader's own term are newer than that election.
    return raft.isLeader && term === raft.term && isRecent(this.#lastNonLeaderAt, monotonicMs, wallMs);
  }

  /** Resolves to true once everything committed by now is applied, to false without a quorum. */
  catchUp(): Promise<boolean> {
    const { readIndexQueue } = this.#dependencies;
    return new Promise((resolve) => {
      const end = (isCurrent: boolean): void => {
        timer.cancel();
        resolve(isCurrent);
      };
      const read: WaitingRead = { isBackground: true, serve: () => end(true), reject: () => end(false) };
      const timer = this.#clock.after(confirmTimeoutMs, () => {
        readIndexQueue.remove(read);
        resolve(false);
      });
      readIndexQueue.wait(read);
    });
  }

  #probe(): void {
    if (this.#isProbing || this.#timer === undefined) return;
    this.#isProbing = true;
    const requestedAt = this.#now();
    this.#dependencies.readIndexQueue.wait({
      isBackground: true,
      serve: () => {
        this.#isProbing = false;
        this.#probedAt = requestedAt;
        if (this.#clock.monotonicMs() - requestedAt.monotonicMs > probeEveryMs) this.#probe();
      },
      reject: ({ code }) => {
        this.#isProbing = false;
        if (code === "server/leader-changed") this.#probe();
      },
    });
  }

  #now(): Timestamp {
    return { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
  }
}

function isRecent(timestamp: Timestamp, monotonicMs: number, wallMs: number): boolean {
  return monotonicMs - timestamp.monotonicMs <= lagMaxMs && wallMs - timestamp.wallMs <= lagMaxMs;
}
