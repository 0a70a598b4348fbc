import { assert, type Clock, type Logger, type MemberId, type PeerNetwork, type Timer } from "@quorate/common";
import { formatGoDuration, formatId } from "@quorate/common/internal";
import type { RaftNode, SoftState } from "@quorate/raft";
import type { ErrorDetail } from "@quorate/state-machine";
import { type CoreObserver, type RaftOptions, type Limits, electionTimeoutMs } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import { currentVoters, isQuorum } from "../contract/quorum.js";

type LeadershipParts = Readonly<{
  member: MemberId;
  raft: RaftNode;
  inbox: Inbox;
  /** A transfer is about to begin. Entries proposed now reach the successor before it is elected. */
  transferring(): void;
  /** The voter that should lead when this member stops. */
  successor(): MemberId | undefined;
}>;
type LeadershipPorts = Readonly<{
  clock: Clock;
  logger: Logger;
  observe: CoreObserver;
  network?: PeerNetwork | undefined;
}>;
type LeadershipOptions = Readonly<{ raft: RaftOptions; limits: Limits }>;
/** A leadership transfer in progress. */
type Move = { readonly to: MemberId; readonly startMs: number; readonly timer: Timer; tell(fault?: ErrorDetail): void };

/** Tracks and logs the current leader, and transfers the leadership to another member. */
export class Leadership {
  readonly #parts: LeadershipParts;
  readonly #options: LeadershipOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #observe: CoreObserver;
  readonly #network: PeerNetwork | undefined;
  #soft: SoftState = { leader: undefined, role: "follower" };
  #electedAtMs = Number.NEGATIVE_INFINITY;
  #moves: Move[] = [];
  #handingOver: Promise<void> | undefined;

  constructor(parts: LeadershipParts, options: LeadershipOptions, ports: LeadershipPorts) {
    this.#parts = parts;
    this.#options = options;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#network = ports.network;
  }

  get leader(): MemberId | undefined {
    return this.#soft.leader;
  }

  get isLeader(): boolean {
    return this.#soft.role === "leader";
  }

  /** Records Raft's new soft state. @returns true if there is a leader, and it differs from the previous one. */
  changed(soft: SoftState): boolean {
    const had = this.#soft;
    this.#soft = soft;
    const isNew = soft.leader !== undefined && soft.leader !== had.leader;
    if (this.isLeader && had.role !== "leader") {
      this.#electedAtMs = this.#clock.monotonicMs();
      this.#logAsRaft(`${formatId(this.#parts.member)} became leader`);
    }
    this.#observe.leaderChanged({ isLeader: this.isLeader, hasLeader: soft.leader !== undefined, isNew });
    if (soft.role === "candidate" && had.role !== "candidate") this.#logElection();
    if (soft.leader !== had.leader) this.#log(had.leader, soft.leader);
    this.#endMoves(soft.leader);
    return isNew;
  }

  /** Chooses which of etcd's timeout errors explains a proposal that was made at `sinceMs`. */
  timeoutFault(sinceMs: number): ErrorDetail {
    const { member, raft } = this.#parts;
    const network = this.#network;
    const electionMs = electionTimeoutMs(this.#options.raft);
    const isAfterLoss = sinceMs > this.#electedAtMs - 2 * electionMs && sinceMs < this.#electedAtMs;
    if (isAfterLoss) return { code: "server/timed-out-leader-failed" };
    const { leader } = this.#soft;
    if (leader === undefined || network === undefined) return { code: "server/timed-out" };
    const isConnected = (id: MemberId): boolean => {
      const since = id === member ? sinceMs : reachableSinceMs(network, id);
      return since !== undefined && since <= sinceMs;
    };
    if (leader !== member)
      return { code: isConnected(leader) ? "server/timed-out" : "server/timed-out-connection-lost" };
    const voters = currentVoters(raft);
    const hasQuorum = isQuorum(voters, voters.ids.filter(isConnected));
    return { code: hasQuorum ? "server/timed-out" : "server/timed-out-connection-lost" };
  }

  /** Transfers the leadership. @param tell is called once, with an error if the transfer fails. */
  move(to: MemberId, tell: (fault?: ErrorDetail) => void, timeoutMs = this.#options.limits.requestTimeoutMs): void {
    const { member, raft } = this.#parts;
    if (!this.isLeader) return tell({ code: "server/not-leader" });
    if (!raft.confState.voters.includes(to)) return tell({ code: "server/bad-leader-transferee" });
    if (to === member) return tell();
    const fields = { "local-member-id": formatId(member), "current-leader-member-id": formatId(member) };
    this.#logger.info("leadership transfer starting", { ...fields, "transferee-member-id": formatId(to) });
    const timer = this.#clock.after(timeoutMs, () => {
      this.#moves = this.#moves.filter((move) => move.timer !== timer);
      tell({ code: "server/timed-out-transfer" });
    });
    this.#moves.push({ to, startMs: this.#clock.monotonicMs(), timer, tell });
    this.#parts.transferring();
    this.#parts.inbox.push({ kind: "transfer", to });
  }

  /**
   * Transfers the leadership to the best connected voter before this member stops, so that the others need not wait for
   * an election. Repeated calls share one attempt. It resolves when the transfer has finished or timed out, or if there
   * is no such voter.
   */
  handOver(): Promise<void> {
    this.#handingOver ??= this.#handOver();
    return this.#handingOver;
  }

  async #handOver(): Promise<void> {
    const { member, raft } = this.#parts;
    const fields = {
      "local-member-id": formatId(member),
      "current-leader-member-id": formatId(this.#soft.leader ?? 0n),
    };
    if (!this.isLeader) {
      this.#logger.info("skipped leadership transfer; local server is not leader", fields);
      return;
    }
    if (raft.confState.voters.every((id) => id === member)) {
      this.#logger.info("skipped leadership transfer for single voting member cluster", fields);
      return;
    }
    const to = this.#parts.successor();
    const fault = await new Promise<ErrorDetail | undefined>((resolve) => {
      if (to === undefined) resolve({ code: "server/unhealthy" });
      else this.move(to, resolve, this.#handOverTimeoutMs());
    });
    // A removed member cannot observe success, because the new leader sends it nothing.
    if (fault === undefined || (fault.code === "server/timed-out-transfer" && this.#isRemoved())) return;
    this.#logger.warn("leadership transfer failed", { ...fields, error: fault.code });
  }

  /**
   * Raft abandons a transfer after an election timeout, so waiting longer only delays the stop. A removed member cannot
   * vote for its successor, so it waits only until its message has been sent.
   */
  #handOverTimeoutMs(): number {
    const { raft } = this.#options;
    return this.#isRemoved() ? 2 * raft.heartbeatMs : electionTimeoutMs(raft);
  }

  #isRemoved(): boolean {
    return !this.#parts.raft.confState.voters.includes(this.#parts.member);
  }

  stop(): void {
    for (const move of this.#moves.splice(0)) {
      move.timer.cancel();
      move.tell({ code: "server/stopped" });
    }
  }

  #endMoves(leader: MemberId | undefined): void {
    if (this.#moves.length === 0 || leader === undefined) return;
    const moves = this.#moves;
    this.#moves = moves.filter(({ to }) => to !== leader);
    for (const { to, startMs, timer, tell } of moves) {
      if (to !== leader) continue;
      timer.cancel();
      this.#logger.info("leadership transfer finished", {
        "local-member-id": formatId(this.#parts.member),
        "old-leader-member-id": formatId(this.#parts.member),
        "new-leader-member-id": formatId(to),
        took: formatGoDuration(this.#clock.monotonicMs() - startMs),
      });
      tell();
    }
  }

  /** Monitoring tools count this log line of etcd. It contains the term that ends. */
  #logElection(): void {
    const { member, raft } = this.#parts;
    this.#logAsRaft(`${formatId(member)} is starting a new election`, raft.term - 1);
  }

  /** Programs that were written for etcd take the IDs and the term from the text of its Raft library's lines. */
  #logAsRaft(event: string, term: number = this.#parts.raft.term): void {
    this.#logger.info(`${event} at term ${term}`, { logger: "raft" });
  }

  #log(old: MemberId | undefined, leader: MemberId | undefined): void {
    assert(old !== leader, "a change of the leader changes it");
    const fields = { "local-member-id": formatId(this.#parts.member), "raft.term": this.#parts.raft.term };
    if (leader === undefined) this.#logger.info("lost leader", { ...fields, "raft.leader": formatId(old ?? 0n) });
    else if (old === undefined) this.#logger.info("elected leader", { ...fields, "raft.leader": formatId(leader) });
    else
      this.#logger.info("changed leader", {
        ...fields,
        "raft.leader": formatId(leader),
        "raft.leader.old": formatId(old),
      });
    const node = `raft.node: ${formatId(this.#parts.member)}`;
    if (leader === undefined) this.#logAsRaft(`${node} lost leader ${formatId(old ?? 0n)}`);
    else if (old === undefined) this.#logAsRaft(`${node} elected leader ${formatId(leader)}`);
    else this.#logAsRaft(`${node} changed leader from ${formatId(old)} to ${formatId(leader)}`);
  }
}
