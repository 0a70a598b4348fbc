import type { Clock } from "@quorate/common";
import type { RaftNode, ReadState } from "@quorate/raft";
import type { EtcdCompatibility } from "@quorate/state-machine";
import type { Turn } from "../contract/process-ports.js";
import { electionTimeoutMs, type RaftOptions } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";

/**
 * The target of a transfer is elected without waiting for an election timeout, and the message that
 * tells it to campaign may arrive late. So no confirmation is reused for this many election timeouts.
 */
const transferElectionTimeouts = 60;

type Options = Pick<RaftOptions, "heartbeatMs" | "electionTicks">;
/** Forbids the lease while the cluster may have etcd members, which do not delay their votes for it. */
type Policy = Pick<EtcdCompatibility, "mayReuseLeaderConfirmation">;
type Waiter = (isConfirmed: boolean) => void;
/** One ReadIndex request. Raft returns the same `context` object with its response. */
type Round = Readonly<{ context: Uint8Array; requestedAtMs: number; waiters: readonly Waiter[] }>;

/** How long a quorum's confirmation is reused. It is short because a failover has to wait for it. */
export function leaderLeaseMs({ heartbeatMs }: Options): number {
  return heartbeatMs / 2;
}

/**
 * Decides whether this member is certainly the only leader, for responses that do not go through the
 * log. A follower that has confirmed its leader votes for no other member while the lease lasts
 * (`VoteDelay`), so one confirmation by a quorum serves all requests of that time. It is timed from
 * when it was requested, so it also lapses in a paused or partitioned process.
 * @see Ongaro, Consensus: Bridging Theory and Practice, section 6.4.1.
 */
export class LeaderLease {
  readonly #raft: Pick<RaftNode, "isLeader" | "singleVoterReadIndex">;
  readonly #inputQueue: Pick<InputQueue, "stepNow">;
  readonly #policy: Policy | undefined;
  readonly #clock: Clock;
  readonly #atIterationEnd: Turn;
  readonly #validMs: number;
  readonly #electionMs: number;
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  #transferredAtMs = Number.NEGATIVE_INFINITY;
  /** The callers of this event loop iteration, which share the next round. */
  #nextRoundWaiters: Waiter[] = [];
  /** Oldest first. */
  #rounds: Round[] = [];

  constructor(
    dependencies: {
      raft: Pick<RaftNode, "isLeader" | "singleVoterReadIndex">;
      inputQueue: Pick<InputQueue, "stepNow">;
      policy?: Policy;
    },
    options: Options,
    ports: { clock: Clock; turn: Turn },
  ) {
    this.#raft = dependencies.raft;
    this.#inputQueue = dependencies.inputQueue;
    this.#policy = dependencies.policy;
    this.#clock = ports.clock;
    this.#atIterationEnd = ports.turn;
    this.#validMs = leaderLeaseMs(options);
    this.#electionMs = electionTimeoutMs(options);
  }

  /** True if no other leader can exist now. A lease in use is renewed early, so that steady requests never wait. */
  isValid(): boolean {
    if (!this.#raft.isLeader) return false;
    if (this.#raft.singleVoterReadIndex !== undefined) return true;
    if (this.#policy?.mayReuseLeaderConfirmation === false) return false;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#transferredAtMs < transferElectionTimeouts * this.#electionMs) return false;
    const ageMs = nowMs - this.#confirmedAtMs;
    if (ageMs >= this.#validMs) return false;
    if (ageMs >= this.#validMs / 2 && this.#rounds.length + this.#nextRoundWaiters.length === 0)
      this.#joinNextRound(() => {});
    return true;
  }

  /**
   * Finds out whether this member was the only leader at some moment since the call.
   * @param callback runs once: immediately when that is known, and with false after an election timeout at the latest.
   */
  confirm(callback: Waiter): void {
    if (this.isValid()) callback(true);
    else if (this.#raft.isLeader) this.#joinNextRound(callback);
    else callback(false);
  }

  /** @returns false if the ReadIndex response belongs to another component. */
  handleReadState({ context }: ReadState): boolean {
    if (this.#rounds.length === 0) return false;
    const position = this.#rounds.findIndex((round) => round.context === context);
    if (position < 0) return false;
    this.#confirmedAtMs = (this.#rounds[position] as Round).requestedAtMs;
    finishRounds(this.#rounds.splice(0, position + 1), true);
    return true;
  }

  transferStarted(): void {
    this.#transferredAtMs = this.#clock.monotonicMs();
  }

  /**
   * Discards the confirmation. One that was obtained while this member was a quorum by itself, as one of two voters can
   * be through a witness, binds no other member.
   */
  forgetConfirmation(): void {
    this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Invalidates the lease, and fails the rounds of the earlier term. */
  leaderChanged(): void {
    this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
    this.#transferredAtMs = Number.NEGATIVE_INFINITY;
    finishRounds(this.#rounds.splice(0), false);
  }

  /** Fails the rounds that no quorum has confirmed within an election timeout. */
  ticked(): void {
    const oldestMs = this.#clock.monotonicMs() - this.#electionMs;
    const count = this.#rounds.filter(({ requestedAtMs }) => requestedAtMs < oldestMs).length;
    finishRounds(this.#rounds.splice(0, count), false);
  }

  stop(): void {
    this.leaderChanged();
  }

  #joinNextRound(waiter: Waiter): void {
    if (this.#nextRoundWaiters.push(waiter) === 1) this.#atIterationEnd(() => this.#startRound());
  }

  #startRound(): void {
    const round = {
      context: new Uint8Array(1),
      requestedAtMs: this.#clock.monotonicMs(),
      waiters: this.#nextRoundWaiters,
    };
    this.#nextRoundWaiters = [];
    if (!this.#raft.isLeader) return finishRounds([round], false);
    this.#rounds.push(round);
    this.#inputQueue.stepNow({ kind: "read-index", context: round.context });
  }
}

function finishRounds(rounds: readonly Round[], isConfirmed: boolean): void {
  for (const { waiters } of rounds) for (const callback of waiters) callback(isConfirmed);
}
