import type { MemberId } from "@quorate/common";
import type { RaftEvent, RaftInput } from "@quorate/raft";
import { isQuorum } from "../contract/quorum.js";
import { thresholds } from "../contract/thresholds.js";
import type { Action, Emit } from "./action.js";
import type { Facts, Settings } from "./facts.js";
import { isGood, isUsable, leaderLink, reachesQuorum, type AvailabilityView } from "./view.js";

const { leader: limits, time } = thresholds;
/**
 * How often and how long a starting member polls for its peers, and the ticks of its first election timeout that it
 * does not skip, so that an existing leader can reach it.
 * @see etcd 3.7.1, adjustTicks; there it takes two peers.
 */
const firstElection = { everyMs: 50, forMs: 5000, ticksLeft: 2 };

/**
 * The state of the early campaigns after a leader is lost, which do not wait for Raft's election timeout. Voters
 * campaign in time slots, in the order of their IDs.
 */
type Attempt = {
  /** This member's position among the remaining voters, by ID, and their number. */
  readonly rank: number;
  readonly voters: number;
  /** When the attempt ends, and Raft's own timeout takes over. */
  readonly untilMs: number;
  /** The term whose leader's messages are dropped meanwhile, as the network may do. */
  readonly ignoredTerm: number | undefined;
  /** Each pre-vote and each vote doubles the wait after the next one. */
  preVotes: number;
  votes: number;
  /** When this member campaigns next. */
  dueMs: number;
  /** A member with a lower ID and an up-to-date log has started a pre-vote since this one did. */
  isYielding: boolean;
};

/**
 * Decides when this member campaigns, where that differs from Raft's random timeout: sooner at a start and when the
 * leader refuses connections, is silent or is unusable; later when the leader is throttled.
 * Each is only a hint. Members that are still in contact with the leader ignore the pre-vote, the leader's next
 * message ends the attempt, and `VoteDelay` protects its lease.
 * @see contributing/decisions/0037-fast-failover.md
 */
export class ElectionTimer {
  readonly #settings: Settings;
  readonly #emit: Emit;
  #attempt: Attempt | undefined;
  /**
   * The last leader from which a message arrived, and the ticks since then. Excused ticks were withheld from Raft
   * because the leader is CPU-throttled.
   */
  readonly #lastContact = { leader: undefined as MemberId | undefined, term: 0, ticks: 0, excusedTicks: 0 };
  /** This member drops the responses to its pre-votes, so that another one is elected. */
  #abstains = false;
  /** How long this member has polled for its peers since its start. */
  #peerPollMs = 0;

  constructor(settings: Settings, emit: Emit) {
    this.#settings = settings;
    this.#emit = emit;
  }

  /** False while `shouldDrop` would let every message pass. */
  get isFiltering(): boolean {
    return this.#abstains || this.#attempt !== undefined;
  }

  started(facts: Facts): void {
    this.campaignIfOnlyVoter(facts);
    if (this.#settings.advancesFirstElection) this.#schedulePeerPoll();
  }

  campaignIfOnlyVoter({ voters, confState, leader }: Facts): void {
    const isAlone = confState.votersOutgoing.length === 0 && isQuorum(voters, [this.#settings.self]);
    if (isAlone && leader === undefined) this.#emit({ kind: "campaign", isUrgent: false });
  }

  /** Skips most of the first election timeout once enough peers for an election are connected. */
  pollPeers({ voters, leader, connected }: Facts): void {
    const { self, timing } = this.#settings;
    this.#peerPollMs += firstElection.everyMs;
    if (leader !== undefined || this.#peerPollMs > firstElection.forMs) return;
    if (voters.ids.length < 2 || !isQuorum(voters, [self, ...connected])) return this.#schedulePeerPoll();
    this.#emit({ kind: "skip-ticks", ticks: Math.max(0, timing.electionTicks - firstElection.ticksLeft) });
  }

  connectionRefused(peer: MemberId, facts: Facts): void {
    // Without a pre-vote, one member's campaign would raise the term and depose a healthy leader.
    if (this.#settings.isPreVoteOn && facts.leader === peer) this.#replaceLeader(peer, "refuses-connections", facts);
  }

  /** The leader has stepped down or cannot be used. */
  abandonLeader(facts: Facts): void {
    if (this.#isMasking && facts.leader !== undefined) this.#replaceLeader(facts.leader, "given-up", facts);
  }

  /**
   * @param hasResigned this member has given up the leadership in the current term.
   * @returns whether Raft gets this tick. A slower clock never makes it unsafe.
   */
  ticked(view: AvailabilityView, facts: Facts, { hasResigned }: { hasResigned: boolean }): boolean {
    const { electionTicks, heartbeatMs, periodMs } = view.timing;
    const lastContact = this.#lastContact;
    const link = leaderLink(view);
    // A member that has resigned lets the others campaign first. With the longest log, it would win again.
    this.#abstains = hasResigned && view.leaderlessMs < time.window * periodMs && !reachesQuorum(view, isUsable);
    if (facts.nowMs >= (this.#attempt?.untilMs ?? 0)) this.#attempt = undefined;
    if (!this.#isMasking) return true;
    // The silence of a throttled leader is probably a pause.
    if (link?.status?.isThrottled === true && lastContact.excusedTicks++ < (time.pause - 1) * electionTicks)
      return false;

    // TCP delivers the messages of a leader that receives nothing until it misses their acknowledgements, so those do not
    // postpone the election. With losses on all links, an earlier election would gain nothing.
    const isUnresponsive = link?.isUnresponsive === true && reachesQuorum(view, isGood);
    const silentTicks = lastContact.ticks++;
    const isDue = silentTicks >= (isUnresponsive ? limits.unresponsiveSilence : 1) * electionTicks;
    if (!isDue || silentTicks > electionTicks || lastContact.leader === undefined || lastContact.term !== facts.term)
      return true;
    // Raft's own timeout is better if votes would not return before the next early campaign. It also lets the others
    // campaign before a stalled member.
    const roundTripMsMax = (limits.vote - 1) * heartbeatMs;
    const isDistant = view.links.every(({ id, roundTripMs = 0 }) => id === view.leader || roundTripMs > roundTripMsMax);
    if (!isDistant && view.stall.cause === undefined && view.voters.ids.includes(view.self))
      this.#replaceLeader(lastContact.leader, "silent", facts);
    return true;
  }

  /** Raft has accepted a message from the leader of its current term. */
  leaderContacted(leader: MemberId, term: number): void {
    const lastContact = this.#lastContact;
    lastContact.leader = leader;
    lastContact.term = term;
    lastContact.ticks = 0;
    lastContact.excusedTicks = 0;
  }

  /** Gives an election that is in progress time to finish. */
  handleRaftEvent(event: RaftEvent, nowMs: number): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    const isGranted = event.kind === "vote-answered" && event.isGranted;
    if (event.kind === "leader-changed" && event.leader !== undefined) this.#attempt = undefined;
    else if (isGranted && event.isPreVote) this.#postpone(attempt, nowMs, this.#slotsMs(attempt.voters + attempt.rank));
    else if (isGranted || event.kind === "became-candidate") {
      const voteMs = limits.vote * this.#settings.timing.heartbeatMs * 2 ** attempt.votes++;
      this.#postpone(attempt, nowMs, voteMs + this.#slotsMs(attempt.rank));
    }
  }

  /**
   * Whether a message must be dropped. Two members whose pre-votes cross would both become candidates and split the
   * vote, so the one with the higher ID drops the responses to its own, unless its log is ahead.
   */
  shouldDrop(input: RaftInput, { nowMs, term, lastEntry }: Pick<Facts, "nowMs" | "term" | "lastEntry">): boolean {
    if (input.kind !== "message") return false;
    const { message, from } = input;
    const attempt = this.#attempt;
    if (this.#abstains && message.kind === "pre-vote-response") return true;
    if (attempt === undefined || nowMs >= attempt.untilMs) return false;
    if (message.kind === "append" || message.kind === "heartbeat") return message.term === attempt.ignoredTerm;
    if (message.kind === "pre-vote" && from < this.#settings.self && message.term > term) {
      const termsAhead = message.last.term - lastEntry.term;
      if (termsAhead > 0 || (termsAhead === 0 && message.last.index >= lastEntry.index)) attempt.isYielding = true;
    }
    return attempt.isYielding && message.kind === "pre-vote-response" && message.isGranted;
  }

  campaignIsDue(nowMs: number): void {
    const attempt = this.#attempt;
    if (attempt === undefined || nowMs >= attempt.untilMs) return;
    attempt.isYielding = false;
    attempt.dueMs = 0;
    this.#postpone(attempt, nowMs, this.#slotsMs(attempt.voters * 2 ** attempt.preVotes++));
    this.#emit({ kind: "campaign", isUrgent: true });
  }

  /** Whether fault masking is on, which replaces a faulty leader sooner than Raft would. It needs pre-votes. */
  get #isMasking(): boolean {
    return this.#settings.isPreVoteOn && this.#settings.isMasking;
  }

  #replaceLeader(leader: MemberId, reason: Extract<Action, { kind: "forget-leader" }>["reason"], facts: Facts): void {
    const { self, timing } = this.#settings;
    const { nowMs, term, voteDelayMs } = facts;
    this.#lastContact.leader = undefined;
    this.#attempt = undefined;
    this.#emit({ kind: "forget-leader", leader, reason });
    const voters = facts.voters.ids.filter((id) => id !== leader);
    if (!voters.includes(self)) return;
    const rank = voters.filter((id) => id < self).length;
    this.#attempt = {
      rank,
      voters: voters.length,
      untilMs: nowMs + timing.electionMs,
      ignoredTerm: reason === "given-up" ? term : undefined,
      preVotes: 0,
      votes: 0,
      dueMs: 0,
      isYielding: false,
    };
    // Even the first member waits a moment, so that the others have noticed the loss of the leader.
    this.#postpone(this.#attempt, nowMs, voteDelayMs + this.#slotsMs(rank + 0.25));
  }

  /** The next campaign starts no earlier than after this delay. */
  #postpone(attempt: Attempt, nowMs: number, delayMs: number): void {
    if (nowMs + delayMs <= attempt.dueMs) return;
    attempt.dueMs = nowMs + delayMs;
    this.#emit({ kind: "set-timer", name: "campaign", delayMs });
  }

  #slotsMs(slots: number): number {
    return slots * limits.campaignSlot * this.#settings.timing.heartbeatMs;
  }

  #schedulePeerPoll(): void {
    this.#emit({ kind: "set-timer", name: "first-election", delayMs: firstElection.everyMs });
  }
}
