import type { Clock, Logger, MemberId, Timer } from "@quorate/common";
import type { MemoryLog, RaftEvent, RaftInput, RaftNode } from "@quorate/raft";
import { electionTimeoutMs, type RaftOptions } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";

/** The time between the campaigns of two members, in heartbeat intervals. */
const slotHeartbeats = 0.2;
/** The time that a vote gets before the next campaign, in heartbeat intervals. It includes disk syncs. */
const voteHeartbeats = 3;
/** TCP delivers a deaf leader's messages until it misses their acknowledgements. This part of the timeout follows that. */
const deafSilenceShare = 0.6;

type Options = Pick<RaftOptions, "heartbeatMs" | "electionTicks" | "isPreVoteOn" | "masksFaults">;
type Parts = Readonly<{
  raft: Pick<RaftNode, "id" | "term" | "leader" | "confState">;
  log: Pick<MemoryLog, "lastIndex" | "term">;
  inbox: Pick<Inbox, "stepNow">;
  voteDelay: { readonly remainingMs: number };
}>;

/** The early campaigns after one leader is gone. */
type Attempt = {
  /** This member's position among the remaining voters, by ID, and their number. */
  readonly rank: number;
  readonly voters: number;
  readonly untilMs: number;
  /** Each pre-vote and each vote doubles the wait after the next one. */
  preVotes: number;
  votes: number;
  dueMs: number;
  timer: Timer | undefined;
  /** A member with a lower ID and an up-to-date log has started a pre-vote since this one did. */
  isYielding: boolean;
  ignoredTerm?: number;
};

/**
 * Elects a leader without Raft's random wait when the old one refuses connections, has stepped down,
 * or has been silent for the election timeout.
 * Each is only a hint. Members that still hear the leader ignore the pre-vote, the leader's
 * next message ends the attempt, and `VoteDelay` protects its lease.
 * @see docs/decisions/0037-fast-failover.md
 */
export class Failover {
  /** While set, this member's pre-votes lead to no candidacy. */
  abstains = false;
  /** Its silence is probably a pause, so it gets a second election timeout. */
  isLeaderThrottled = false;
  /** Votes would not return before the next early campaign, so a silent leader is left to Raft. */
  areVotersDistant = false;
  /** It has acknowledged nothing for the election timeout, so its last messages do not postpone the election. */
  isLeaderDeaf = false;
  readonly #parts: Parts;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #slotMs: number;
  #attempt: Attempt | undefined;
  /** The last leader that this member has heard, and the ticks since then. */
  readonly #heard = { leader: undefined as MemberId | undefined, term: 0, ticks: 0, excusedTicks: 0 };

  constructor(parts: Parts, options: Options, ports: { clock: Clock; logger: Logger }) {
    this.#parts = parts;
    this.#options = options;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#slotMs = slotHeartbeats * options.heartbeatMs;
  }

  connectionRefused(peer: MemberId): void {
    const { raft, inbox } = this.#parts;
    // Without a pre-vote, one member's campaign would raise the term and depose a healthy leader.
    if (!this.#options.isPreVoteOn) return;
    inbox.stepNow(); // the leader's last messages would otherwise make this member follow it again
    if (raft.leader !== peer) return;
    this.#logger.info("leader refuses connections; not waiting for the election timeout", {
      "local-member-id": raft.id.toString(16),
      "raft.leader": peer.toString(16),
    });
    this.#replace(peer);
  }

  /** The leader has stepped down or cannot be used. Its messages are dropped during the attempt, as the network may do. */
  giveUp(leader: MemberId): void {
    this.#parts.inbox.stepNow();
    if (!this.#isMasking || this.#parts.raft.leader !== leader) return;
    this.#replace(leader);
    if (this.#attempt !== undefined) this.#attempt.ignoredTerm = this.#parts.raft.term;
  }

  /** Whether this tick is withheld from the election timers. A slower clock never makes Raft unsafe. */
  excusesTick(): boolean {
    return this.isLeaderThrottled && this.#isMasking && this.#heard.excusedTicks++ < this.#options.electionTicks;
  }

  /** Called before Raft gets its tick. A stalled member is left to Raft, which lets the others go first. */
  ticked({ isStalled }: { isStalled: boolean }): void {
    const { raft, inbox } = this.#parts;
    const heard = this.#heard;
    const { electionTicks } = this.#options;
    const silentTicks = heard.ticks++;
    const isDue = silentTicks >= (this.isLeaderDeaf ? deafSilenceShare : 1) * electionTicks;
    if (!isDue || silentTicks > electionTicks || isStalled || this.areVotersDistant || !this.#isMasking) return;
    inbox.stepNow();
    if (heard.ticks === 0 || heard.leader === undefined || heard.term !== raft.term) return;
    if (raft.confState.voters.includes(raft.id)) this.#replace(heard.leader);
  }

  get #isMasking(): boolean {
    return this.#options.isPreVoteOn && this.#options.masksFaults !== false;
  }

  #replace(peer: MemberId): void {
    const { raft, inbox, voteDelay } = this.#parts;
    this.#heard.leader = undefined;
    inbox.stepNow({ kind: "forget-leader" });
    this.stop();
    const voters = raft.confState.voters.filter((id) => id !== peer);
    if (!voters.includes(raft.id)) return;
    const rank = voters.filter((id) => id < raft.id).length;
    const untilMs = this.#clock.monotonicMs() + electionTimeoutMs(this.#options);
    const counts = { preVotes: 0, votes: 0, dueMs: 0 };
    this.#attempt = { rank, voters: voters.length, untilMs, ...counts, timer: undefined, isYielding: false };
    // The first member waits a moment too, so that the others have noticed.
    this.#postpone(this.#attempt, voteDelay.remainingMs + (rank + 0.25) * this.#slotMs);
  }

  /** Raft has accepted an input. */
  stepped(input: RaftInput): void {
    if (input.kind !== "message") return;
    const { message, from } = input;
    const isFromLeader = message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot";
    if (!isFromLeader || message.term !== this.#parts.raft.term) return;
    this.#heard.leader = from;
    this.#heard.term = message.term;
    this.#heard.ticks = 0;
    this.#heard.excusedTicks = 0;
  }

  /** Gives an election that is in progress time to finish. */
  noted(event: RaftEvent): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    if (event.kind === "leader-changed" && event.leader !== undefined) return this.stop();
    const isGranted = event.kind === "vote-answered" && event.isGranted;
    if (isGranted && event.isPreVote) {
      this.#postpone(attempt, (attempt.voters + attempt.rank) * this.#slotMs);
    } else if (isGranted || event.kind === "became-candidate") {
      const voteMs = voteHeartbeats * this.#options.heartbeatMs * 2 ** attempt.votes++;
      this.#postpone(attempt, voteMs + attempt.rank * this.#slotMs);
    }
  }

  /**
   * Two members whose pre-votes cross would both become candidates and split the vote. The one with
   * the higher ID drops the responses to its own, unless its log is ahead.
   */
  drops(input: RaftInput): boolean {
    if (this.abstains && input.kind === "message" && input.message.kind === "pre-vote-response") return true;
    const attempt = this.#attempt;
    if (attempt === undefined || input.kind !== "message") return false;
    if (this.#clock.monotonicMs() >= attempt.untilMs) return false;
    const { message, from } = input;
    const { raft, log } = this.#parts;
    if (message.kind === "append" || message.kind === "heartbeat") return message.term === attempt.ignoredTerm;
    if (message.kind === "pre-vote" && from < raft.id && message.term > raft.term) {
      const { lastIndex } = log;
      const termsAhead = message.last.term - (log.term(lastIndex) ?? 0);
      if (termsAhead > 0 || (termsAhead === 0 && message.last.index >= lastIndex)) attempt.isYielding = true;
    }
    return attempt.isYielding && message.kind === "pre-vote-response" && message.isGranted;
  }

  stop(): void {
    this.#attempt?.timer?.cancel();
    this.#attempt = undefined;
  }

  /** The next campaign starts no earlier than after this delay. */
  #postpone(attempt: Attempt, delayMs: number): void {
    const dueMs = this.#clock.monotonicMs() + delayMs;
    if (dueMs <= attempt.dueMs) return;
    attempt.dueMs = dueMs;
    attempt.timer?.cancel();
    attempt.timer = this.#clock.after(delayMs, () => this.#campaign(attempt));
  }

  #campaign(attempt: Attempt): void {
    const { dueMs } = attempt;
    this.#parts.inbox.stepNow(); // another member's campaign may have just arrived
    if (this.#attempt !== attempt || attempt.dueMs !== dueMs) return;
    if (this.#clock.monotonicMs() >= attempt.untilMs) return this.stop();
    attempt.isYielding = false;
    this.#postpone(attempt, attempt.voters * this.#slotMs * 2 ** attempt.preVotes++);
    this.#parts.inbox.stepNow({ kind: "campaign" });
  }
}
