import type { LogIndex, MemberId, Term } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { EntryField, fieldOf } from "@quorate/state-machine";
import { type CoreLoad, coreLoad } from "./condition/core-load.js";
import type { LinkState } from "./contract/link-state.js";
import type { CoreLink, ToCore } from "./contract/core-link.js";
import { electionTimeoutMs } from "./contract/core-options.js";
import { FeatureSet } from "./contract/feature-set.js";
import type { Features } from "./contract/feature.js";
import type { Kernel } from "./kernel.js";
import type { StallCause } from "./contract/stall.js";
import { type LogParts, openLogParts } from "./log-parts.js";
import type { LeaveCluster } from "./members/leave-cluster.js";
import type { WriteRequest } from "./propose/write-queue.js";
import { openRequestParts, type RequestParts } from "./request-parts.js";
import { scheduleRequest } from "./schedule/request-queue.js";
import { startChildSpan } from "./tracing/child-span.js";

/** The most heartbeat intervals between two ticks of an idle member without peers. */
const idleHeartbeatsMax = 5;
/** Election timeouts for which a start waits to catch up. A member with a faulty link or disk must still be diagnosed. */
const catchUpElections = 3;

/**
 * The core of a member. It receives messages from the API layer, checks their permissions, and routes each request
 * to its component: writes to the write queue and from there to Raft, reads to `Reads`, and so on. It also drives the
 * Raft tick and orders the shutdown. It runs in one thread and never blocks: slow work completes through callbacks.
 */
export class MemberCore implements CoreLink {
  /** Reports when this member has been removed from its cluster. */
  readonly cluster: LeaveCluster;
  readonly #kernel: Kernel;
  readonly #served: RequestParts;
  readonly #logParts: LogParts;
  readonly #features: FeatureSet;
  readonly #logGuard: Features["logGuard"];
  readonly #changes: Features["changes"];
  readonly #ready: Promise<void>;
  readonly #caughtUp: Promise<void>;
  #isTicking = false;
  #isStopped = false;

  /** @param features have been built on `kernel`. */
  constructor(kernel: Kernel, features: Features) {
    this.#kernel = kernel;
    this.#features = new FeatureSet(features.all);
    this.#logGuard = features.logGuard;
    this.#changes = features.changes;
    this.#served = openRequestParts(kernel, this.#features, {
      send: (message) => this.#schedule(message),
      propose: (request) => this.#admitWrite(request),
    });
    this.#logParts = openLogParts(kernel, this.#served, features, this.#features);
    this.#ready = features.origins.passedAfter(kernel.publishMember.published).then(() => this.#catchUp());
    // A rejection is reported through `ready`.
    this.#caughtUp = this.#ready.then(
      () => this.#keepCatchingUp(),
      () => {},
    );
    this.cluster = this.#served.leaveCluster;
  }

  /**
   * Resolves when the cluster knows this member's name and URLs, and it has had time to catch up:
   * clients may be served. Rejects when its data differs from that of the others.
   */
  get ready(): Promise<void> {
    return this.#ready;
  }

  /** Call it after `ready`. Resolves when this member has applied all that was committed at its start, or has stopped. */
  caughtUp(): Promise<void> {
    return this.#caughtUp;
  }

  async #keepCatchingUp(): Promise<void> {
    const { gate, ports, options } = this.#kernel;
    while (!gate.hasCaughtUp && !this.#isStopped) {
      await new Promise<void>((resolve) => ports.clock.after(options.raft.heartbeatMs, resolve));
      if (!this.#isStopped) await this.#catchUp();
    }
  }

  async #catchUp(): Promise<void> {
    const { gate, options } = this.#kernel;
    await gate.caughtUp(catchUpElections * electionTimeoutMs(options.raft));
  }

  /** For work on behalf of clients that is done in this thread, but outside the core. */
  get scheduling(): Pick<Kernel, "scheduler" | "flows"> {
    return this.#kernel;
  }

  /** Open watch streams. */
  get watchStreams(): number {
    return this.#served.watches.streamCount;
  }

  /** The cause of the stall while this member cannot persist or apply; otherwise undefined. */
  get stall(): StallCause | undefined {
    return this.#kernel.stall.cause;
  }

  /** Whether this member accepts requests. */
  get availability(): Pick<Kernel["availability"], "service" | "isStarved" | "wasPaused"> {
    return this.#kernel.availability;
  }

  get claims(): Pick<Kernel["claims"], "report" | "totals"> {
    return this.#kernel.claims;
  }

  linkState(peer: MemberId): LinkState | undefined {
    return this.#kernel.availability.linkTo(peer)?.state;
  }

  /** This member's Raft status, for metrics and HTTP pages. */
  facts(): { leader: MemberId | undefined; isLeader: boolean; term: Term; commit: LogIndex; applied: LogIndex } {
    const { leader, isLeader } = this.#kernel.leadership;
    const { commit, applied } = this.#kernel.progress;
    return { leader, isLeader, term: this.#kernel.raft.term, commit, applied: applied.index };
  }

  /** This member's queue lengths and its view of its peers, for metrics. */
  load(): CoreLoad {
    return coreLoad(
      { status: this.#kernel.raft.status(), progress: this.#kernel.progress, others: this.#kernel.others },
      { queuedTasks: this.#kernel.scheduler.size, queuedWrites: this.#served.writes.size },
      this.#kernel.ports,
    );
  }

  /** Bytes that the core's queues hold, for metrics. */
  memoryUse(): { logBytes: number; rangeBytes: number; watchBytes: number } {
    return {
      logBytes: this.#kernel.log.bytes,
      rangeBytes: this.#served.responses.memory.heldBytes,
      watchBytes: this.#served.watches.inFlightBytes,
    };
  }

  /** Makes all applied entries durable in the database, and lets the WAL delete them. */
  checkpointLog(): Promise<void> {
    return this.#logParts.logCompaction.drain();
  }

  /** Begins to tick. */
  start(): void {
    this.#isTicking = true;
    this.#logParts.peers.membersChanged();
    this.#tick();
    this.#kernel.availability.start();
    this.#served.downgrade.start();
    this.#kernel.witness.start();
    this.#features.start();
  }

  /** Receives a message from the API layer. */
  send(message: ToCore): void {
    this.#kernel.flows.observer?.received(message);
    this.#schedule(message);
  }

  /**
   * Queues the requests that are subject to fair scheduling. Reads and watch requests queue later, once they can be
   * served.
   */
  #schedule(message: ToCore): void {
    if (this.#isStopped) return;
    const { flows } = this.#kernel;
    switch (message.kind) {
      case "propose":
        return this.#served.writes.add(flows.of(message.caller), message);
      case "lease-time-to-live":
      case "lease-list":
      case "rpc":
        return scheduleRequest(this.#kernel, "request", flows.of(message.caller), message, this.#dispatch);
      default:
        return this.#dispatch(message);
    }
  }

  /** Checks permissions and migration rules. @returns undefined if the message was rejected, or has to wait. */
  #admit<Message extends ToCore>(given: Message): Message | undefined {
    const admitted = this.#isStopped ? undefined : this.#served.admission.admit(given);
    return admitted && (this.#logGuard.admit(admitted) as Message | undefined);
  }

  /** Checks and proposes a write request. @returns false if it was rejected, or has to wait for admission. */
  #admitWrite(given: WriteRequest): boolean {
    const message = this.#admit(given);
    if (message === undefined) return false;
    const isGrant = fieldOf(message.entry) === EntryField.leaseGrant;
    if (isGrant && !this.#kernel.leaseMemory.admits(this.#kernel.flows.of(message.caller), message.entry)) {
      this.#kernel.requests.fail(message.serial, { code: "server/too-many-leases" });
      return false;
    }
    if (!this.#kernel.deletions.admits(message.serial, message.entry)) return false;
    this.#propose(message);
    return true;
  }

  /** Checks the caller's permissions, and routes the message to the component that handles its kind. */
  readonly #dispatch = (given: Exclude<ToCore, WriteRequest>): void => {
    const message = this.#admit(given);
    if (message === undefined) return;
    switch (message.kind) {
      case "login":
        return this.#served.logins.request(message);
      case "set-password":
        return this.#served.logins.setPassword(message.serial, message.caller, message.change, message.trace);
      case "range":
      case "range-stream":
      case "read-txn":
      case "member-list":
      case "store-news":
        return this.#served.reads.take(message);
      case "lease-renew":
      case "lease-time-to-live":
      case "lease-list":
        return this.#served.leaseRequests.take(message);
      case "watch-open":
      case "watch-request":
      case "watch-drained":
      case "watch-move":
      case "watch-close":
        return this.#served.watches.take(message);
      case "rpc":
        return this.#serveRpc(message);
      case "downgrade":
        return this.#served.downgrade.request(message);
      case "member-change":
        if (message.request.kind === "promote") {
          return this.#served.promoteLearner.request(
            message.serial,
            message.request.id,
            message.caller.token,
            message.trace,
          );
        }
        return this.#kernel.changeMembers.request(message.serial, message.request, message.trace);
      case "move-leader":
        return this.#moveLeader(message);
      case "raise-no-space":
        return this.#served.spaceAlarm.raise();
      case "pull":
        return this.#kernel.requests.pull(message.serial);
      case "cancel":
        return this.#cancel(message.serial);
      case "abandon":
        return this.#abandon(message.serial);
      case "give-up":
        return this.#giveUp(message.serial, message.waitedMs);
      default:
        return assertNever(message, "message of a front");
    }
  };

  /**
   * Transfers the leadership, if this member has it, so that the others need not wait for an election. It takes at most
   * the request timeout.
   */
  async handOver(): Promise<void> {
    this.#features.prepareStop();
    if (this.#kernel.claims.standing !== undefined) await this.#kernel.claims.prepareStop();
    if (!this.#isStopped) await this.#kernel.leadership.handOver();
  }

  /** Transfers the leadership, persists the state that a restart needs, and stops. No response is sent after this. */
  async stop(): Promise<void> {
    await this.handOver();
    this.#kernel.leaseExpiry.checkpointAll();
    await this.#whenAllApplied();
    this.#kernel.copies.releaseFile();
    await this.#features.drain();
    await this.#logParts.installSnapshot.settled();
    await this.#logParts.logCompaction.drain();
    this.#isStopped = true;
    this.#isTicking = false;
    for (const part of this.#stopOrder()) part.stop();
  }

  /** A component that rejects its waiters when it stops comes before those that might retry. */
  #stopOrder(): readonly { stop(): void }[] {
    const parts = { ...this.#kernel, ...this.#served, ...this.#logParts };
    return [
      parts.leaseExpiry,
      parts.watches,
      parts.leadership,
      parts.witness,
      parts.leaderLease,
      parts.availability,
      parts.claims,
      parts.forwarded,
      parts.gate,
      parts.reads,
      parts.responses.pacer,
      parts.leaseForwarding,
      parts.leaseKeys,
      parts.progress,
      parts.peers,
      parts.snapshotSender,
      parts.snapshotReceiver,
      parts.promoteLearner,
      parts.proposals,
      parts.publishMember,
      parts.leaveCluster,
      parts.clusterVersion,
      parts.downgrade,
      this.#features,
      parts.logCompaction,
      parts.catchUp,
      parts.applier,
      parts.driver,
      parts.inbox,
      parts.spans,
    ];
  }

  /** Waits until the leader has applied its whole log, but at most an election timeout, since it may be deposed. */
  #whenAllApplied(): Promise<void> {
    this.#kernel.proposals.flush();
    if (!this.#kernel.leadership.isLeader) return Promise.resolve();
    const timeoutMs = electionTimeoutMs(this.#kernel.options.raft);
    return new Promise((resolve) =>
      this.#kernel.progress.whenApplied(this.#kernel.log.lastIndex, timeoutMs, () => resolve()),
    );
  }

  #propose({ serial, entry, client, trace }: Extract<ToCore, { kind: "propose" }>): void {
    if (client !== undefined) this.#changes.proposed(serial, client);
    this.#kernel.proposals.propose(serial, entry, trace);
  }

  #cancel(serial: number): void {
    const isKnown = this.#kernel.requests.cancel(serial) || this.#served.reads.cancel(serial);
    if (!isKnown) this.#kernel.proposals.cancel(serial);
  }

  /** Drops work that has not started. Unlike after `cancel`, the API layer still waits for a response. */
  #abandon(serial: number): void {
    const { requests, proposals } = this.#kernel;
    if (this.#served.reads.cancel(serial)) requests.fail(serial, { code: "server/deadline" });
    else if (!requests.abandon(serial)) proposals.abandon(serial);
  }

  /** Fails a request that has timed out. One that no component has registered must be a proposal in flight. */
  #giveUp(serial: number, waitedMs: number): void {
    const isKnown = this.#kernel.requests.giveUp(serial, waitedMs) || this.#served.reads.giveUp(serial);
    if (!isKnown) this.#kernel.proposals.giveUp(serial, waitedMs);
  }

  #serveRpc(message: Extract<ToCore, { kind: "rpc" }>): void {
    const { others, flows } = this.#kernel;
    const route = this.#features.routeOf(message.path);
    const handle = (): void => {
      if (!this.#isStopped) others.traced(message.trace, () => route.handle(message));
    };
    const schedule = (): void => scheduleRequest(this.#kernel, "request", flows.of(message.caller), message, handle);
    if (route.permission !== "admin" || !this.#served.adminCheck.defers(message, schedule)) handle();
  }

  #moveLeader({ serial, to, trace }: Extract<ToCore, { kind: "move-leader" }>): void {
    const span = startChildSpan(this.#kernel.ports.tracer, "core.move-leader", trace);
    const withdraw = this.#kernel.conditions.leaders.requested(to);
    this.#kernel.leadership.move(to, (fault) => {
      if (fault !== undefined) withdraw();
      span?.setAttributes({ "raft.peer": to.toString(16), "error.type": fault?.code }).end();
      if (fault === undefined) this.#kernel.requests.reply(serial, [new Uint8Array(0)]);
      else this.#kernel.requests.fail(serial, fault);
    });
  }

  #tick(): void {
    if (!this.#isTicking) return;
    const isCounted = this.#logParts.milestones.ticked();
    const nextMs = this.#tickIntervalMs();
    this.#kernel.conditions.ticked(nextMs);
    if (isCounted) this.#kernel.inbox.push({ kind: "tick" });
    this.#kernel.proposals.release();
    this.#served.writes.ticked();
    this.#kernel.report.tell();
    this.#kernel.ports.clock.after(nextMs, () => this.#tick());
  }

  /**
   * A leader without peers sends no heartbeats, so it needs frequent ticks only to time pending work and to stop
   * rejecting requests.
   */
  #tickIntervalMs(): number {
    const { raft, log, progress, scheduler, stall, options, ports } = this.#kernel;
    const { voters, learners } = raft.confState;
    const isAlone = raft.singleVoterReadIndex !== undefined && voters.length + learners.length === 1;
    const isIdle = progress.applied.index === log.lastIndex && scheduler.backlog === 0 && stall.longestWaitMs === 0;
    const hasMemory = (ports.memoryGauge?.pressure() ?? "none") === "none";
    const { heartbeatMs, electionTicks } = options.raft;
    return (
      heartbeatMs * (isAlone && isIdle && hasMemory ? Math.min(Math.ceil(electionTicks / 2), idleHeartbeatsMax) : 1)
    );
  }
}
