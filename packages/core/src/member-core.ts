import type { LogIndex, MemberId, Term } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { EntryField, type Fault, fieldOf } from "@quorate/state-machine";
import { type CoreLoad, coreLoad } from "./condition/core-load.js";
import type { LinkState } from "./contract/link-state.js";
import type { ClientRequest, CoreLink, ToCore } from "./contract/core-link.js";
import { electionTimeoutMs } from "./contract/core-options.js";
import { FeatureSet } from "./contract/feature-set.js";
import type { Features } from "./contract/feature.js";
import type { Core } from "./core.js";
import type { StallCause } from "./contract/stall.js";
import { type ReplicationParts, openReplicationParts } from "./replication-parts.js";
import type { LeaveCluster } from "./members/leave-cluster.js";
import type { WriteRequest } from "./propose/write-queue.js";
import { openRequestParts, type RequestParts } from "./request-parts.js";
import { scheduleRequest } from "./schedule/request-queue.js";
import { startChildSpan } from "./tracing/child-span.js";
import { isSampled } from "./tracing/sampled.js";

/** The most heartbeat intervals between two ticks of an idle member without peers. */
const idleHeartbeatsMax = 5;
/** Election timeouts for which a start waits to catch up. A member with a faulty link or disk must still be diagnosed. */
const catchUpElectionTimeouts = 3;

/**
 * The core of a member. It receives messages from the API layer, checks their permissions, and routes each request
 * to its component: writes to the write queue and from there to Raft, reads to `Reads`, and so on. It also drives the
 * Raft tick and orders the shutdown. It runs in one thread and never blocks: slow work completes through callbacks.
 */
export class MemberCore implements CoreLink {
  /** Reports when this member has been removed from its cluster. */
  readonly removal: LeaveCluster;
  readonly #core: Core;
  /** The components that serve client requests, and those that replicate and apply the log. */
  readonly #requestParts: RequestParts;
  readonly #replicationParts: ReplicationParts;
  readonly #features: FeatureSet;
  /** Keeps the log safe for etcd members while a cluster migrates from etcd. */
  readonly #logGuard: Features["logGuard"];
  readonly #writeGuard: Features["writeGuard"];
  readonly #changeRecorder: Features["changes"];
  readonly #ready: Promise<void>;
  readonly #caughtUp: Promise<void>;
  #isTicking = false;
  #isStopped = false;

  /**
   * @param features the modules, such as maintenance, that have been built on `core`, the components that they share
   * with the core.
   */
  constructor(core: Core, features: Features) {
    this.#core = core;
    this.#features = new FeatureSet(features.all);
    this.#logGuard = features.logGuard;
    this.#writeGuard = features.writeGuard;
    this.#changeRecorder = features.changes;
    this.#requestParts = openRequestParts(core, this.#features, {
      send: (message) => this.#schedule(message),
      propose: (request) => this.#admitWrite(request),
    });
    this.#replicationParts = openReplicationParts(core, this.#requestParts, features, this.#features);
    // Clients wait until this member's data is known to come from the same bootstrap or restore as the cluster's.
    this.#ready = features.origins.whenVerified(core.publishMember.published).then(() => this.#catchUp());
    // A rejection is reported through `ready`.
    this.#caughtUp = this.#ready.then(
      () => this.#keepCatchingUp(),
      () => {},
    );
    this.removal = this.#requestParts.leaveCluster;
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
    const { readIndexQueue, ports, options } = this.#core;
    while (!readIndexQueue.hasCaughtUp && !this.#isStopped) {
      await new Promise<void>((resolve) => ports.clock.after(options.raft.heartbeatMs, resolve));
      if (!this.#isStopped) await this.#catchUp();
    }
  }

  async #catchUp(): Promise<void> {
    const { readIndexQueue, options } = this.#core;
    await readIndexQueue.caughtUp(catchUpElectionTimeouts * electionTimeoutMs(options.raft));
  }

  /**
   * For work on behalf of clients that is done in this thread, but outside the core. A flow is the requests of one user
   * on one connection.
   */
  get scheduling(): Pick<Core, "scheduler" | "flows"> {
    return this.#core;
  }

  /** The options that cluster settings can change. */
  get live(): Core["live"] {
    return this.#core.live;
  }

  /** Open watch streams. */
  get watchStreams(): number {
    return this.#requestParts.watches.streamCount;
  }

  /** The cause of the stall while this member cannot persist or apply; otherwise undefined. */
  get stall(): StallCause | undefined {
    return this.#core.stall.cause;
  }

  /** Whether this member has caught up since its start. Until then it refuses its clients' serializable reads. */
  get hasCaughtUp(): boolean {
    return this.#core.readIndexQueue.hasCaughtUp;
  }

  /** Whether corruption makes this member refuse all reads. */
  get isUnreadable(): boolean {
    return this.#core.progress.halt?.rejectsReads === true;
  }

  /** Whether this member accepts requests. */
  get availability(): Pick<Core["availability"], "service" | "isStarved" | "wasPaused"> {
    return this.#core.availability;
  }

  /** The state of the witness. */
  get witness(): Pick<Core["witness"], "report" | "totals"> {
    return this.#core.witness;
  }

  linkState(peer: MemberId): LinkState | undefined {
    return this.#core.availability.linkTo(peer)?.state;
  }

  /** This member's Raft status, for metrics and HTTP pages. */
  raftStatus(): { leader: MemberId | undefined; isLeader: boolean; term: Term; commit: LogIndex; applied: LogIndex } {
    const { leader, isLeader } = this.#core.leadership;
    const { commit, applied } = this.#core.progress;
    return { leader, isLeader, term: this.#core.raft.term, commit, applied: applied.index };
  }

  /** This member's queue lengths and its view of its peers, for metrics. */
  load(): CoreLoad {
    return coreLoad(
      { status: this.#core.raft.status(), progress: this.#core.progress, otherMembers: this.#core.otherMembers },
      { queuedTasks: this.#core.scheduler.size, queuedWrites: this.#requestParts.writes.size },
      this.#core.ports,
    );
  }

  /** Bytes that the core's queues hold, for metrics. */
  memoryUse(): { logBytes: number; rangeBytes: number; watchBytes: number } {
    return {
      logBytes: this.#core.log.bytes,
      rangeBytes: this.#requestParts.responses.memory.heldBytes,
      watchBytes: this.#requestParts.watches.inFlightBytes,
    };
  }

  /** Makes all applied entries durable in the database, and lets the WAL delete them. */
  checkpointLog(): Promise<void> {
    return this.#replicationParts.logCompaction.drain();
  }

  /** Begins to tick. */
  start(): void {
    this.#isTicking = true;
    this.#replicationParts.peers.membersChanged();
    this.#tick();
    this.#core.availability.start();
    this.#requestParts.downgrade.start();
    this.#core.applyMonitor.start();
    this.#features.start();
  }

  /** Receives a message from the API layer. */
  send(message: ToCore): void {
    this.#core.flows.observer?.received(message);
    const { waits } = this.#core.requests;
    const trace = waits && (message as Partial<Pick<ClientRequest, "trace">>).trace;
    if (trace !== undefined && isSampled(trace) && "serial" in message)
      waits?.arrived(message.serial, trace, { needsLeader: needsLeader(message) });
    this.#schedule(message);
  }

  /**
   * Queues the requests that are subject to fair scheduling. Reads and watch requests queue later, once they can be
   * served.
   */
  #schedule(message: ToCore): void {
    if (this.#isStopped) return;
    const { flows } = this.#core;
    switch (message.kind) {
      case "propose":
        return this.#requestParts.writes.add(flows.of(message.caller), message);
      case "lease-time-to-live":
      case "lease-list":
      case "rpc":
        return scheduleRequest(this.#core, "request", flows.of(message.caller), message, this.#dispatch);
      default:
        return this.#dispatch(message);
    }
  }

  /**
   * Checks the permissions, and the rules of a migration from etcd. @returns undefined if the message was rejected, or
   * has to wait.
   */
  #admit<Message extends ToCore>(unchecked: Message): Message | undefined {
    const admitted = this.#isStopped ? undefined : this.#requestParts.admission.admit(unchecked);
    return admitted && (this.#logGuard.admit(admitted) as Message | undefined);
  }

  /** Checks and proposes a write request. @returns false if it was rejected, or its checks have to wait. */
  #admitWrite(unchecked: WriteRequest): boolean {
    const message = this.#admit(unchecked);
    if (message === undefined) return false;
    const refusal = fieldOf(message.entry) === EntryField.leaseGrant ? this.#admitLease(message) : undefined;
    if (refusal !== undefined) {
      this.#core.requests.fail(message.serial, refusal);
      return false;
    }
    if (!this.#core.deletionGuard.admits(message.serial, message.entry)) return false;
    if (this.#writeGuard.isActive && !this.#passesGuard(message, unchecked.coversRange)) return false;
    this.#propose(message);
    return true;
  }

  #admitLease({ caller, entry }: WriteRequest): Fault | undefined {
    const { flows, leaseMemory } = this.#core;
    const flow = flows.of(caller);
    if (!this.#writeGuard.isActive) return leaseMemory.admit(flow, entry);
    // All addresses of a user count as one client, because a tenant could otherwise use up the whole reserve.
    const tenant = { client: flow.name || flow.client, connection: flow.connection };
    return leaseMemory.admit(tenant, entry, this.#writeGuard.leasesMax());
  }

  #passesGuard(message: WriteRequest, coversRange: WriteRequest["coversRange"]): boolean {
    const resume = (isWanted: () => boolean): void =>
      this.#requestParts.writes.add(this.#core.flows.of(message.caller), { ...message, coversRange }, () => {
        if (this.#isStopped || !isWanted()) return false;
        this.#propose(message);
        return true;
      });
    return this.#writeGuard.admits({ serial: message.serial, entry: message.entry, resume });
  }

  /** Checks the caller's permissions, and routes the message to the component that handles its kind. */
  readonly #dispatch = (unchecked: Exclude<ToCore, WriteRequest>): void => {
    const message = this.#admit(unchecked);
    if (message === undefined) return;
    switch (message.kind) {
      case "login":
        return this.#requestParts.logins.request(message);
      case "set-password":
        return this.#requestParts.logins.setPassword(message.serial, message.caller, message.change, message.trace);
      case "range":
      case "range-stream":
      case "read-txn":
      case "member-list":
      // An API thread requests the latest changes, to serve a read itself.
      case "replica-changes":
        return this.#requestParts.reads.handle(message);
      case "lease-renew":
      case "lease-time-to-live":
      case "lease-list":
        return this.#requestParts.leaseRequests.handle(message);
      case "watch-open":
      case "watch-request":
      case "watch-drained":
      case "watch-move":
      case "watch-close":
        return this.#requestParts.watches.handle(message);
      case "rpc":
        return this.#serveRpc(message);
      case "downgrade":
        return this.#requestParts.downgrade.request(message);
      case "member-change":
        if (message.request.kind === "promote") {
          return this.#requestParts.promoteLearner.request(
            message.serial,
            message.request.id,
            message.caller.token,
            message.trace,
          );
        }
        return this.#core.changeMembers.request(message.serial, message.request, message.trace);
      case "move-leader":
        return this.#moveLeader(message);
      case "raise-no-space":
        if (this.#writeGuard.isActive && !this.#writeGuard.isSpaceShort()) return;
        return this.#requestParts.spaceAlarm.raise();
      case "lock-wait":
      case "lock-wait-end":
        return this.#traceLockWait(message);
      case "pull":
        return this.#core.requests.pull(message.serial);
      case "cancel":
        return this.#cancel(message.serial);
      case "abandon":
        return this.#abandon(message.serial);
      case "give-up":
        return this.#timeOut(message.serial, message.waitedMs);
      default:
        return assertNever(message, "message of a front");
    }
  };

  /**
   * Begins the stop, and transfers the leadership, if this member has it, so that the others need not wait for an
   * election. It takes at most the request timeout.
   */
  async transferLeadership(): Promise<void> {
    this.#core.memberConditions.markStopping();
    this.#features.prepareStop();
    if (this.#core.witness.policyFacts !== undefined) await this.#core.witness.prepareStop();
    if (!this.#isStopped) await this.#core.leadership.transferBeforeStop();
  }

  /** Transfers the leadership, persists the state that a restart needs, and stops. No response is sent after this. */
  async stop(): Promise<void> {
    await this.transferLeadership();
    this.#core.leaseExpiry.checkpointAll();
    await this.#whenAllApplied();
    this.#core.storeInternals.releaseFile();
    await this.#features.drain();
    await this.#replicationParts.installSnapshot.settled();
    await this.#replicationParts.logCompaction.drain();
    this.#isStopped = true;
    this.#isTicking = false;
    for (const part of this.#stopOrder()) part.stop();
  }

  /** A component that rejects its waiters when it stops comes before those that might retry. */
  #stopOrder(): readonly { stop(): void }[] {
    const parts = { ...this.#core, ...this.#requestParts, ...this.#replicationParts };
    return [
      parts.leaseExpiry,
      parts.watches,
      parts.leadership,
      parts.applyMonitor,
      parts.leaderLease,
      parts.availability,
      parts.witness,
      parts.forwarded,
      parts.readIndexQueue,
      parts.reads,
      parts.responses.pacer,
      parts.leaseForwarding,
      parts.leaseKeys,
      parts.progress,
      parts.peers,
      parts.snapshotSender,
      parts.snapshotReceiver,
      parts.promoteLearner,
      parts.logins,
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
      parts.inputQueue,
      parts.spans,
    ];
  }

  /** Waits until the leader has applied its whole log, but at most an election timeout, since it may be deposed. */
  #whenAllApplied(): Promise<void> {
    this.#core.proposals.flush();
    if (!this.#core.leadership.isLeader) return Promise.resolve();
    const timeoutMs = electionTimeoutMs(this.#core.options.raft);
    return new Promise((resolve) =>
      this.#core.progress.whenApplied(this.#core.log.lastIndex, timeoutMs, () => resolve()),
    );
  }

  #propose({ serial, entry, client, trace }: Extract<ToCore, { kind: "propose" }>): void {
    if (client !== undefined) this.#changeRecorder.proposed(serial, client);
    this.#core.proposals.propose(serial, entry, trace);
  }

  #cancel(serial: number): void {
    const isKnown = this.#core.requests.cancel(serial) || this.#requestParts.reads.cancel(serial);
    if (!isKnown) this.#core.proposals.cancel(serial);
  }

  /** Drops work that has not started. Unlike after `cancel`, the API layer still waits for a response. */
  #abandon(serial: number): void {
    const { requests, proposals } = this.#core;
    if (this.#requestParts.reads.cancel(serial)) requests.fail(serial, { code: "server/deadline" });
    else if (!requests.abandon(serial)) proposals.abandon(serial);
  }

  /** Fails a request that has timed out. One that no component has registered must be a proposal in flight. */
  #timeOut(serial: number, waitedMs: number): void {
    const isKnown = this.#core.requests.timeOut(serial, waitedMs) || this.#requestParts.reads.timeOut(serial);
    if (!isKnown) this.#core.proposals.timeOut(serial, waitedMs);
  }

  #serveRpc(message: Extract<ToCore, { kind: "rpc" }>): void {
    const { otherMembers, flows } = this.#core;
    const route = this.#features.routeOf(message.path);
    const handle = (): void => {
      if (!this.#isStopped) otherMembers.traced(message.trace, () => route.handle(message));
    };
    const schedule = (): void => scheduleRequest(this.#core, "request", flows.of(message.caller), message, handle);
    if (route.permission !== "admin" || !this.#requestParts.adminCheck.deferToLeader(message, schedule)) handle();
  }

  #traceLockWait({ kind, serial, revision }: Extract<ToCore, { kind: "lock-wait" | "lock-wait-end" }>): void {
    const { requests, tracedRevisions } = this.#core;
    const cause = tracedRevisions.find(revision)?.apply;
    if (kind === "lock-wait") return requests.waits?.begin(serial, "core.wait-lock", cause);
    requests.waits?.end(serial, cause);
    requests.waits?.finished(serial);
  }

  #moveLeader({ serial, to, trace }: Extract<ToCore, { kind: "move-leader" }>): void {
    const span = startChildSpan(this.#core.ports.tracer, "core.move-leader", trace);
    // The request is recorded as the reason for the next leader change, unless the transfer fails.
    const withdraw = this.#core.memberConditions.leaderHistory.requested(to);
    this.#core.leadership.transfer(to, (fault) => {
      if (fault !== undefined) withdraw();
      span?.setAttributes({ "raft.peer": to.toString(16), "error.type": fault?.code }).end();
      if (fault === undefined) this.#core.requests.respond(serial, [new Uint8Array(0)]);
      else this.#core.requests.fail(serial, fault);
    });
  }

  #tick(): void {
    if (!this.#isTicking) return;
    // Fault masking withholds a tick from Raft while a throttled leader is probably just paused.
    const isCounted = this.#replicationParts.hooks.ticked();
    const nextMs = this.#tickIntervalMs();
    this.#core.memberConditions.ticked(nextMs);
    if (isCounted) this.#core.inputQueue.push({ kind: "tick" });
    this.#core.proposals.releaseHeld();
    this.#requestParts.writes.ticked();
    this.#core.apiStateReporter.report();
    this.#core.ports.clock.after(nextMs, () => this.#tick());
  }

  /**
   * A leader without peers sends no heartbeats, so it needs frequent ticks only to time pending work and to stop
   * rejecting requests.
   */
  #tickIntervalMs(): number {
    const { raft, log, progress, scheduler, stall, options, ports } = this.#core;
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

function needsLeader(message: ToCore): boolean {
  if ("serializable" in message) return !message.serializable;
  if (message.kind === "member-list") return message.linearizable;
  return message.kind !== "rpc" && message.kind !== "lease-list" && message.kind !== "lock-wait";
}
