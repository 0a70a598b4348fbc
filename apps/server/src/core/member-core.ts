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
 * The heart of a member: takes requests from its fronts, gets them through the log, applies them,
 * and answers. It runs in one thread and never waits: work that takes time is started here, and
 * finished when it calls back.
 */
export class MemberCore implements CoreLink {
  /** Learns when this member is not part of its cluster any more. */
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
    // Whoever awaits `ready` learns of its rejection.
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

  /** What this member is waiting for when it cannot persist or apply; otherwise undefined. */
  get stall(): StallCause | undefined {
    return this.#kernel.stall.cause;
  }

  /** Whether this member takes requests. */
  get availability(): Pick<Kernel["availability"], "service" | "isStarved" | "wasPaused"> {
    return this.#kernel.availability;
  }

  get claims(): Pick<Kernel["claims"], "report" | "totals"> {
    return this.#kernel.claims;
  }

  linkState(peer: MemberId): LinkState | undefined {
    return this.#kernel.availability.linkTo(peer)?.state;
  }

  /** Where this member stands, for metrics and pages. */
  facts(): { leader: MemberId | undefined; isLeader: boolean; term: Term; commit: LogIndex; applied: LogIndex } {
    const { leader, isLeader } = this.#kernel.leadership;
    const { commit, applied } = this.#kernel.progress;
    return { leader, isLeader, term: this.#kernel.raft.term, commit, applied: applied.index };
  }

  /** What waits in this member, and how the others are as it sees them, for metrics. */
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

  /** Takes a message of a front. */
  send(message: ToCore): void {
    this.#kernel.flows.observer?.received(message);
    this.#schedule(message);
  }

  /** Decides what waits for its client's share. Reads and watch requests queue later, once they can be served. */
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

  /** @returns undefined when the message has been refused, or has to wait. */
  #admit<Message extends ToCore>(given: Message): Message | undefined {
    const admitted = this.#isStopped ? undefined : this.#served.admission.admit(given);
    return admitted && (this.#logGuard.admit(admitted) as Message | undefined);
  }

  /** @returns true when it has been proposed. */
  #admitWrite(given: WriteRequest): boolean {
    const message = this.#admit(given);
    if (message === undefined) return false;
    const isGrant = fieldOf(message.entry) === EntryField.leaseGrant;
    if (isGrant && !this.#kernel.leaseMemory.admits(this.#kernel.flows.of(message.caller), message.entry)) {
      this.#kernel.requests.fail(message.serial, { code: "server/too-many-leases" });
      return false;
    }
    const verdict = this.#kernel.deletions.admits(message.serial, message.entry);
    if (verdict === true) this.#propose(message);
    else if (verdict === "ask") this.#proposeAfterAsking(message);
    return verdict !== false;
  }

  /** Once its caller may ask that, each kind of request goes to the part that works on it. */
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
   * Lets another voter lead, if this member does, so that the others need not wait for an election.
   * Takes no longer than a request may.
   */
  async handOver(): Promise<void> {
    this.#features.prepareStop();
    if (this.#kernel.claims.standing !== undefined) await this.#kernel.claims.prepareStop();
    if (!this.#isStopped) await this.#kernel.leadership.handOver();
  }

  /**
   * Hands leadership over, writes down what a restart should not forget, and stops. Nothing is
   * answered after this.
   */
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

  /** A part that refuses its waiters when it stops comes before those that might retry. */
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

  /**
   * Waits until everything that was proposed here is applied, but not for ever: leadership may be
   * lost meanwhile.
   */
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

  #proposeAfterAsking(message: Extract<ToCore, { kind: "propose" }>): void {
    this.#kernel.deletions.ask(message.serial, () => {
      if (!this.#isStopped) this.#propose(message);
    });
  }

  #cancel(serial: number): void {
    const isKnown = this.#kernel.requests.cancel(serial) || this.#served.reads.cancel(serial);
    if (!isKnown) this.#kernel.proposals.cancel(serial);
  }

  /** Drops what has not begun. Unlike after `cancel`, the front waits to hear that the work has ended. */
  #abandon(serial: number): void {
    const { requests, proposals } = this.#kernel;
    if (this.#served.reads.cancel(serial)) requests.fail(serial, { code: "server/deadline" });
    else if (!requests.abandon(serial)) proposals.abandon(serial);
  }

  /** The caller has waited as long as it may. A request that nobody knows is a proposal on its way. */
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

  /** A leader without peers sends no heartbeats, so it needs frequent ticks only to time work that waits, and to end refusals. */
  #tickIntervalMs(): number {
    const { raft, log, progress, scheduler, stall, options, ports } = this.#kernel;
    const { voters, learners } = raft.confState;
    const isAlone = raft.loneReadIndex !== undefined && voters.length + learners.length === 1;
    const isIdle = progress.applied.index === log.lastIndex && scheduler.backlog === 0 && stall.longestWaitMs === 0;
    const hasMemory = (ports.memoryGauge?.pressure() ?? "none") === "none";
    const { heartbeatMs, electionTicks } = options.raft;
    return (
      heartbeatMs * (isAlone && isIdle && hasMemory ? Math.min(Math.ceil(electionTicks / 2), idleHeartbeatsMax) : 1)
    );
  }
}
