import type { Clock } from "@quorate/common";
import type { RaftInput, RaftNode } from "@quorate/raft";
import type { RaftOptions } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import { leaderLeaseMs } from "./leader-lease.js";

/** Further messages are dropped, as the network may drop any. */
const delayedMax = 64;

/**
 * Delays votes just after a restart. The previous process may have confirmed a leader a moment ago,
 * and that leader relies on no other being elected while its lease lasts (`LeaderLease`).
 */
export class RestartVotes {
  readonly #inbox: Pick<Inbox, "pushAll">;
  readonly #clock: Clock;
  readonly #untilMs: number;
  #delayed: RaftInput[] = [];

  constructor(
    parts: { raft: Pick<RaftNode, "term">; inbox: Pick<Inbox, "pushAll"> },
    options: Pick<RaftOptions, "heartbeatMs" | "electionTicks">,
    ports: { clock: Clock },
  ) {
    this.#inbox = parts.inbox;
    this.#clock = ports.clock;
    // A new cluster begins in term 1, which has no leader.
    const isRestart = parts.raft.term > 1;
    this.#untilMs = isRestart ? ports.clock.monotonicMs() + leaderLeaseMs(options) : Number.NEGATIVE_INFINITY;
  }

  /** @returns true when the input is not to be stepped now. It comes back through the inbox. */
  delays(input: RaftInput): boolean {
    if (input.kind !== "message") return false;
    if (input.message.kind !== "vote" && input.message.kind !== "vote-response") return false;
    const restMs = this.#untilMs - this.#clock.monotonicMs();
    if (restMs <= 0) return false;
    if (this.#delayed.length === 0) this.#clock.after(restMs + 1, () => this.#inbox.pushAll(this.#delayed.splice(0)));
    if (this.#delayed.length < delayedMax) this.#delayed.push(input);
    return true;
  }
}
