import type { Clock, PeerNetwork, Timer } from "@quorate/common";
import type { RaftNode } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { RaftOptions } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { Leadership } from "./leadership.js";

/** How often, and for how long, a starting member looks which peers are there, in milliseconds. */
const lookEveryMs = 50;
const lookForMs = 5000;
/** Ticks that are left, so that a leader that exists already can make itself known. */
const ticksLeft = 2;

type Options = Pick<RaftOptions, "electionTicks" | "advancesFirstElection">;

/**
 * Spares a member the wait for an election timeout when there is nothing to wait for: a member that
 * is the only voter leads at once, and a member that starts skips most of the first timeout when
 * enough peers for an election are there.
 * @see etcd 3.7.1, adjustTicks; there it takes two peers.
 */
export class FirstElection {
  readonly #parts: Readonly<{ state: MemberState; raft: RaftNode; inbox: Inbox; leadership: Leadership }>;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #network: PeerNetwork | undefined;
  #timer: Timer | undefined;
  #leftMs = lookForMs;
  #hasMembersChanged = false;

  constructor(
    parts: Readonly<{ state: MemberState; raft: RaftNode; inbox: Inbox; leadership: Leadership }>,
    options: Options,
    ports: { clock: Clock; network?: PeerNetwork | undefined },
  ) {
    this.#parts = parts;
    this.#options = options;
    this.#clock = ports.clock;
    this.#network = ports.network;
  }

  start(): void {
    this.#leadIfAlone();
    if (this.#options.advancesFirstElection === true && this.#network !== undefined) this.#lookLater();
  }

  /**
   * A change of the members is being applied. A member does not stand for election before the whole
   * run is applied.
   */
  membersChanged(): void {
    this.#hasMembersChanged = true;
  }

  /** A run of entries is applied. */
  applied(): void {
    if (this.#hasMembersChanged) this.#leadIfAlone();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #leadIfAlone(): void {
    this.#hasMembersChanged = false;
    const { state, raft, inbox, leadership } = this.#parts;
    const { voters, votersOutgoing } = raft.confState;
    const isAlone = voters.length === 1 && votersOutgoing.length === 0 && voters[0] === state.member;
    if (isAlone && leadership.leader === undefined) inbox.push({ kind: "campaign" });
  }

  #lookLater(): void {
    this.#timer = this.#clock.after(lookEveryMs, () => this.#look());
  }

  #look(): void {
    const { state, raft, inbox } = this.#parts;
    this.#leftMs -= lookEveryMs;
    inbox.stepNow(); // a heartbeat that has just arrived must not be followed by the skipped ticks
    if (raft.leader !== undefined || this.#leftMs < 0) return;
    const { voters } = raft.confState;
    const present = voters.filter((id) => id === state.member || reachableSinceMs(this.#network, id) !== undefined);
    if (voters.length < 2 || present.length < Math.floor(voters.length / 2) + 1) return this.#lookLater();
    const ticks = this.#options.electionTicks - ticksLeft;
    inbox.pushAll(Array.from({ length: Math.max(0, ticks) }, () => ({ kind: "tick" })));
  }
}
