import type { Clock } from "@quorate/common";
import type { RaftNode, ReadState } from "@quorate/raft";
import type { EtcdCompatibility } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import { electionTimeoutMs, type RaftOptions } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";

/**
 * The target of a transfer is elected without waiting for an election timeout, and the message that
 * tells it to campaign may arrive late. So no confirmation is reused for this many election timeouts.
 */
const transferElections = 60;

type Options = Pick<RaftOptions, "heartbeatMs" | "electionTicks">;
type Policy = Pick<EtcdCompatibility, "mayReuseLeaderConfirmation">;
type Waiter = (isConfirmed: boolean) => void;
/** One ReadIndex request. Raft returns the same `context` object with its response. */
type Round = Readonly<{ context: Uint8Array; askedAtMs: number; waiters: readonly Waiter[] }>;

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
  readonly #inbox: Pick<Inbox, "stepNow">;
  readonly #policy: Policy | undefined;
  readonly #clock: Clock;
  readonly #turn: Turn;
  readonly #validMs: number;
  readonly #electionMs: number;
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  #transferredAtMs = Number.NEGATIVE_INFINITY;
  /** The callers of this event loop iteration, which share the next round. */
  #gathering: Waiter[] = [];
  /** Oldest first. */
  #rounds: Round[] = [];

  constructor(
    parts: {
      raft: Pick<RaftNode, "isLeader" | "singleVoterReadIndex">;
      inbox: Pick<Inbox, "stepNow">;
      policy?: Policy;
    },
    options: Options,
    ports: { clock: Clock; turn: Turn },
  ) {
    this.#raft = parts.raft;
    this.#inbox = parts.inbox;
    this.#policy = parts.policy;
    this.#clock = ports.clock;
    this.#turn = ports.turn;
    this.#validMs = leaderLeaseMs(options);
    this.#electionMs = electionTimeoutMs(options);
  }

  /** True if no other leader can exist now. A lease in use is renewed early, so that steady requests never wait. */
  check(): boolean {
    if (!this.#raft.isLeader) return false;
    if (this.#raft.singleVoterReadIndex !== undefined) return true;
    if (this.#policy?.mayReuseLeaderConfirmation === false) return false;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#transferredAtMs < transferElections * this.#electionMs) return false;
    const ageMs = nowMs - this.#confirmedAtMs;
    if (ageMs >= this.#validMs) return false;
    if (ageMs >= this.#validMs / 2 && this.#rounds.length + this.#gathering.length === 0) this.#gather(() => {});
    return true;
  }

  /**
   * Finds out whether this member was the only leader at some moment since the call.
   * @param tell runs once: immediately when that is known, and with false after an election timeout at the latest.
   */
  confirm(tell: Waiter): void {
    if (this.check()) tell(true);
    else if (this.#raft.isLeader) this.#gather(tell);
    else tell(false);
  }

  /** @returns false if the ReadIndex response belongs to another component. */
  answered({ context }: ReadState): boolean {
    if (this.#rounds.length === 0) return false;
    const at = this.#rounds.findIndex((round) => round.context === context);
    if (at < 0) return false;
    this.#confirmedAtMs = (this.#rounds[at] as Round).askedAtMs;
    end(this.#rounds.splice(0, at + 1), true);
    return true;
  }

  transferStarted(): void {
    this.#transferredAtMs = this.#clock.monotonicMs();
  }

  /**
   * Discards the confirmation. One that was obtained while this member was a quorum by itself binds no other member.
   */
  forgetConfirmation(): void {
    this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Invalidates the lease, and fails the rounds of the earlier term. */
  leaderChanged(): void {
    this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
    this.#transferredAtMs = Number.NEGATIVE_INFINITY;
    end(this.#rounds.splice(0), false);
  }

  /** Fails the rounds that no quorum has confirmed within an election timeout. */
  ticked(): void {
    const oldestMs = this.#clock.monotonicMs() - this.#electionMs;
    const count = this.#rounds.filter(({ askedAtMs }) => askedAtMs < oldestMs).length;
    end(this.#rounds.splice(0, count), false);
  }

  stop(): void {
    this.leaderChanged();
  }

  #gather(waiter: Waiter): void {
    if (this.#gathering.push(waiter) === 1) this.#turn(() => this.#ask());
  }

  #ask(): void {
    const round = { context: new Uint8Array(1), askedAtMs: this.#clock.monotonicMs(), waiters: this.#gathering };
    this.#gathering = [];
    if (!this.#raft.isLeader) return end([round], false);
    this.#rounds.push(round);
    this.#inbox.stepNow({ kind: "read-index", context: round.context });
  }
}

function end(rounds: readonly Round[], isConfirmed: boolean): void {
  for (const { waiters } of rounds) for (const tell of waiters) tell(isConfirmed);
}
