import { assert, type Clock, type Logger, type MemberId, type PeerNetwork, type Timer } from "@quorate/common";
import { formatGoDuration, formatId } from "@quorate/common/internal";
import type { RaftNode, SoftState } from "@quorate/raft";
import type { Fault } from "@quorate/state-machine";
import { type CoreObserver, type RaftOptions, type Limits, electionTimeoutMs } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import { currentVoters, isQuorum } from "../contract/quorum.js";

type LeadershipDependencies = Readonly<{
  member: MemberId;
  raft: RaftNode;
  inputQueue: InputQueue;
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
type Transfer = {
  readonly to: MemberId;
  readonly startMs: number;
  readonly timer: Timer;
  done(fault?: Fault): void;
};

/** Tracks and logs the current leader, and transfers the leadership to another member. */
export class Leadership {
  readonly #dependencies: LeadershipDependencies;
  readonly #options: LeadershipOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #observe: CoreObserver;
  readonly #network: PeerNetwork | undefined;
  #softState: SoftState = { leader: undefined, role: "follower" };
  #electedAtMs = Number.NEGATIVE_INFINITY;
  #transfers: Transfer[] = [];
  #stopTransfer: Promise<void> | undefined;

  constructor(dependencies: LeadershipDependencies, options: LeadershipOptions, ports: LeadershipPorts) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#network = ports.network;
  }

  get leader(): MemberId | undefined {
    return this.#softState.leader;
  }

  get isLeader(): boolean {
    return this.#softState.role === "leader";
  }

  /** Records Raft's new soft state. @returns true if there is a leader, and it differs from the previous one. */
  update(softState: SoftState): boolean {
    const previous = this.#softState;
    this.#softState = softState;
    const isNew = softState.leader !== undefined && softState.leader !== previous.leader;
    if (this.isLeader && previous.role !== "leader") {
      this.#electedAtMs = this.#clock.monotonicMs();
      this.#logAsRaft(`${formatId(this.#dependencies.member)} became leader`);
    }
    this.#observe.leaderChanged({ isLeader: this.isLeader, hasLeader: softState.leader !== undefined, isNew });
    if (softState.role === "candidate" && previous.role !== "candidate") this.#logElection();
    if (softState.leader !== previous.leader) this.#logLeaderChange(previous.leader, softState.leader);
    this.#finishTransfers(softState.leader);
    return isNew;
  }

  /** Chooses which of etcd's timeout errors explains a proposal that was made at `sinceMs`. */
  timeoutError(sinceMs: number): Fault {
    const { member, raft } = this.#dependencies;
    const network = this.#network;
    const electionMs = electionTimeoutMs(this.#options.raft);
    // The proposal was made shortly before this member was elected, so the previous leader had probably failed.
    const isAfterLoss = sinceMs > this.#electedAtMs - 2 * electionMs && sinceMs < this.#electedAtMs;
    if (isAfterLoss) return { code: "server/timed-out-leader-failed" };
    const { leader } = this.#softState;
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

  /** Transfers the leadership. @param done is called once, with an error if the transfer fails. */
  transfer(to: MemberId, done: (fault?: Fault) => void, timeoutMs = this.#options.limits.requestTimeoutMs): void {
    const { member, raft } = this.#dependencies;
    if (!this.isLeader) return done({ code: "server/not-leader" });
    if (!raft.confState.voters.includes(to)) return done({ code: "server/bad-leader-transferee" });
    if (to === member) return done();
    const fields = { "local-member-id": formatId(member), "current-leader-member-id": formatId(member) };
    this.#logger.info("leadership transfer starting", { ...fields, "transferee-member-id": formatId(to) });
    const timer = this.#clock.after(timeoutMs, () => {
      this.#transfers = this.#transfers.filter((transfer) => transfer.timer !== timer);
      done({ code: "server/timed-out-transfer" });
    });
    this.#transfers.push({ to, startMs: this.#clock.monotonicMs(), timer, done });
    this.#dependencies.transferring();
    this.#dependencies.inputQueue.push({ kind: "transfer", to });
  }

  /**
   * Transfers the leadership to the best connected voter before this member stops, so that the others need not wait for
   * an election. Repeated calls share one attempt. It resolves when the transfer has finished or timed out, or if there
   * is no such voter.
   */
  transferBeforeStop(): Promise<void> {
    this.#stopTransfer ??= this.#transferBeforeStop();
    return this.#stopTransfer;
  }

  async #transferBeforeStop(): Promise<void> {
    const { member, raft } = this.#dependencies;
    const fields = {
      "local-member-id": formatId(member),
      "current-leader-member-id": formatId(this.#softState.leader ?? 0n),
    };
    if (!this.isLeader) {
      this.#logger.info("skipped leadership transfer; local server is not leader", fields);
      return;
    }
    if (raft.confState.voters.every((id) => id === member)) {
      this.#logger.info("skipped leadership transfer for single voting member cluster", fields);
      return;
    }
    const to = this.#dependencies.successor();
    const fault = await new Promise<Fault | undefined>((resolve) => {
      if (to === undefined) resolve({ code: "server/unhealthy" });
      else this.transfer(to, resolve, this.#stopTransferTimeoutMs());
    });
    // A removed member cannot observe success, because the new leader sends it nothing.
    if (fault === undefined || (fault.code === "server/timed-out-transfer" && this.#isRemoved())) return;
    this.#logger.warn("leadership transfer failed", { ...fields, error: fault.code });
  }

  /**
   * Raft abandons a transfer after an election timeout, so waiting longer only delays the stop. A removed member cannot
   * vote for its successor, so it waits only until its message has been sent.
   */
  #stopTransferTimeoutMs(): number {
    const { raft } = this.#options;
    return this.#isRemoved() ? 2 * raft.heartbeatMs : electionTimeoutMs(raft);
  }

  #isRemoved(): boolean {
    return !this.#dependencies.raft.confState.voters.includes(this.#dependencies.member);
  }

  stop(): void {
    for (const transfer of this.#transfers.splice(0)) {
      transfer.timer.cancel();
      transfer.done({ code: "server/stopped" });
    }
  }

  #finishTransfers(leader: MemberId | undefined): void {
    if (this.#transfers.length === 0 || leader === undefined) return;
    const transfers = this.#transfers;
    this.#transfers = transfers.filter(({ to }) => to !== leader);
    for (const { to, startMs, timer, done } of transfers) {
      if (to !== leader) continue;
      timer.cancel();
      this.#logger.info("leadership transfer finished", {
        "local-member-id": formatId(this.#dependencies.member),
        "old-leader-member-id": formatId(this.#dependencies.member),
        "new-leader-member-id": formatId(to),
        took: formatGoDuration(this.#clock.monotonicMs() - startMs),
      });
      done();
    }
  }

  /** Monitoring tools count this log line of etcd. It contains the term that ends. */
  #logElection(): void {
    const { member, raft } = this.#dependencies;
    this.#logAsRaft(`${formatId(member)} is starting a new election`, raft.term - 1);
  }

  /** Programs that were written for etcd take the IDs and the term from the text of its Raft library's lines. */
  #logAsRaft(event: string, term: number = this.#dependencies.raft.term): void {
    this.#logger.info(`${event} at term ${term}`, { logger: "raft" });
  }

  #logLeaderChange(old: MemberId | undefined, leader: MemberId | undefined): void {
    assert(old !== leader, "a change of the leader changes it");
    const fields = {
      "local-member-id": formatId(this.#dependencies.member),
      "raft.term": this.#dependencies.raft.term,
    };
    if (leader === undefined) this.#logger.info("lost leader", { ...fields, "raft.leader": formatId(old ?? 0n) });
    else if (old === undefined) this.#logger.info("elected leader", { ...fields, "raft.leader": formatId(leader) });
    else
      this.#logger.info("changed leader", {
        ...fields,
        "raft.leader": formatId(leader),
        "raft.leader.old": formatId(old),
      });
    const node = `raft.node: ${formatId(this.#dependencies.member)}`;
    if (leader === undefined) this.#logAsRaft(`${node} lost leader ${formatId(old ?? 0n)}`);
    else if (old === undefined) this.#logAsRaft(`${node} elected leader ${formatId(leader)}`);
    else this.#logAsRaft(`${node} changed leader from ${formatId(old)} to ${formatId(leader)}`);
  }
}
