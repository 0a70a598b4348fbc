import type { Disk, LogIndex, MemberId, Term } from "@quorate/common";
import type { WatchHub } from "@quorate/mvcc";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { Wal } from "@quorate/wal";
import { Access } from "./access/access.js";
import { Admission } from "./access/admission.js";
import { Applier } from "./apply/applier.js";
import { AnswerHeaders } from "./contract/answer-headers.js";
import type { MemberBackup } from "./contract/backup-port.js";
import type { CoreLink, FromCore, ToCore } from "./contract/core-link.js";
import { type CoreOptions, type CorePorts, electionTimeoutMs } from "./contract/core-options.js";
import { Inbox } from "./contract/inbox.js";
import { Progress } from "./contract/progress.js";
import { Requests } from "./contract/requests.js";
import { Driver } from "./driver.js";
import { DiskStall, type StallCause } from "./lead/disk-stall.js";
import { Failover } from "./lead/failover.js";
import { FirstElection } from "./lead/first-election.js";
import { FrontReport } from "./lead/front-report.js";
import { HeartbeatWatch } from "./lead/heartbeat-watch.js";
import { LeaderLease } from "./lead/leader-lease.js";
import { Leadership } from "./lead/leadership.js";
import { ReadGate } from "./lead/read-gate.js";
import { StalledLeader } from "./lead/stalled-leader.js";
import { VoteDelay } from "./peers/vote-delay.js";
import { type CoreLoad, coreLoad } from "./insight/core-load.js";
import { attachBackup } from "./insight/attach-backup.js";
import { ChangeAnswers } from "./insight/change-answers.js";
import { ChangeNotes } from "./insight/change-notes.js";
import { Insight } from "./insight/insight.js";
import { ChangeWitness } from "./insight/change-witness.js";
import { KeepNotes } from "./insight/keep-notes.js";
import { LeaveSlowDisk } from "./insight/leave-slow-disk.js";
import { MemberConditions } from "./insight/member-condition.js";
import { RequestTraces } from "./insight/request-traces.js";
import { TraceAnswers } from "./insight/trace-answers.js";
import { DeletionGuard } from "./members/deletion-guard.js";
import { LeaseExpiry } from "./lease/lease-expiry.js";
import { LeaseForwarding } from "./lease/lease-forwarding.js";
import { LeaseRequests } from "./lease/lease-requests.js";
import { UnappliedRevocations } from "./lease/unapplied-revocations.js";
import { AutoCompaction } from "./maintain/auto-compaction.js";
import { CorruptionCheck } from "./maintain/corruption-check.js";
import { OriginCheck, type OriginRecord } from "./maintain/origin-check.js";
import { OrphanedAlarms } from "./maintain/orphaned-alarms.js";
import { ChangeMembers } from "./members/change-members.js";
import { ClusterVersion } from "./members/cluster-version.js";
import { Downgrade } from "./members/downgrade.js";
import { LeaveCluster } from "./members/leave-cluster.js";
import { Migration, type OpenMigration } from "./members/migration.js";
import { PromoteLearner } from "./members/promote-learner.js";
import { PublishMember } from "./members/publish-member.js";
import { Milestones } from "./milestones.js";
import { OtherMembers } from "./peers/other-members.js";
import { PeerQuestions } from "./peers/peer-questions.js";
import { Peers } from "./peers/peers.js";
import { DeferredProposals } from "./propose/deferred-proposals.js";
import { ForwardedProposals } from "./propose/forwarded-proposals.js";
import { Logins } from "./propose/logins.js";
import { Proposals } from "./propose/proposals.js";
import { SpaceAlarm } from "./propose/space-alarm.js";
import { MaintenanceJobs } from "./read/maintenance-jobs.js";
import { Reads } from "./read/reads.js";
import { Pacer } from "./respond/pacer.js";
import { ResponseMemory } from "./respond/response-memory.js";
import { CatchUp } from "./snapshot/catch-up.js";
import { CompactedLog } from "./snapshot/compacted-log.js";
import { InstallSnapshot } from "./snapshot/install-snapshot.js";
import { LogCompaction } from "./snapshot/log-compaction.js";
import { SnapshotReceiver } from "./snapshot/snapshot-receiver.js";
import { SnapshotSender } from "./snapshot/snapshot-sender.js";
import { layerTracer } from "./tracing/layer-tracer.js";
import { ProposalSpans } from "./tracing/proposal-spans.js";
import { ReadSpans } from "./tracing/read-spans.js";
import { Stages } from "./tracing/stages.js";
import { type Watch, WatchStreams } from "./watch/watch-streams.js";
import type { RequestIds } from "./wire/request-ids.js";

/**
 * What a core is built on: the state, and the consensus core with its log, as a start has found
 * them.
 */
export type CoreParts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  wal: Wal;
  /** Where the files of `wal` are read. */
  walDirectory: string;
  disk: Disk;
  hub: WatchHub<Watch>;
  ids: RequestIds;
  /** The last snapshot that the log has a record of; 0 when there is none. */
  markedIndex: LogIndex;
  origin: OriginRecord;
  /** Present for a member that is migrating from etcd. */
  openMigration?: OpenMigration | undefined;
}>;

/**
 * The heart of a member: takes requests from its fronts, gets them through the log, applies them,
 * and answers. It runs in one thread and never waits: work that takes time is started here, and
 * finished when it calls back.
 */
export class MemberCore implements CoreLink {
  /** Learns when this member is not part of its cluster any more. */
  readonly cluster: LeaveCluster;
  readonly #raft: RaftNode;
  readonly #log: MemoryLog;
  readonly #options: CoreOptions;
  readonly #ports: CorePorts;
  readonly #inbox: Inbox;
  readonly #responseMemory: ResponseMemory;
  readonly #progress: Progress;
  readonly #requests: Requests;
  readonly #leadership: Leadership;
  readonly #stall: DiskStall;
  readonly #milestones: Milestones;
  readonly #firstElection: FirstElection;
  readonly #report: FrontReport;
  readonly #admission: Admission;
  readonly #proposals: Proposals;
  readonly #logins: Logins;
  readonly #spaceAlarm: SpaceAlarm;
  readonly #reads: Reads;
  readonly #maintenance: MaintenanceJobs;
  readonly #watches: WatchStreams;
  readonly #leaseExpiry: LeaseExpiry;
  readonly #leaseRequests: LeaseRequests;
  readonly #changeMembers: ChangeMembers;
  readonly #promoteLearner: PromoteLearner;
  readonly #ready: Promise<void>;
  readonly #downgrade: Downgrade;
  readonly #autoCompaction: AutoCompaction;
  /** Compares the data of this member with that of the others. */
  readonly corruptionCheck: CorruptionCheck;
  /** Keeps the log safe for etcd members. */
  readonly migration: Migration;
  /** Remembers requests that are worth a look. */
  readonly traces: RequestTraces;
  /** Undefined without `--backup-url`. */
  readonly backup: MemberBackup | undefined;
  readonly #others: OtherMembers;
  readonly #conditions: MemberConditions;
  readonly #leaveSlowDisk: LeaveSlowDisk;
  readonly #insight: Insight;
  readonly #changeNotes: ChangeNotes;
  readonly #deletions: DeletionGuard;
  readonly #keepNotes: KeepNotes;
  readonly #witness: ChangeWitness;
  readonly #peers: Peers;
  readonly #logCompaction: LogCompaction;
  readonly #installSnapshot: InstallSnapshot;
  /** Everything that has to be stopped, in this order. */
  readonly #stoppable: readonly { stop(): void }[];
  #isTicking = false;
  #isStopped = false;

  /**
   * Builds the parts in the order in which they need each other: the inbox first, the driver that
   * empties it last.
   */
  constructor(given: CoreParts, options: CoreOptions, ports: CorePorts, emit: (message: FromCore) => void) {
    const { state, raft, log, wal, hub, ids, markedIndex } = given;
    const { member } = state;

    const inbox = new Inbox(ports);
    const progress = new Progress(state.mvcc.applied, ports);
    const requests = new Requests(emit);
    const memory = new ResponseMemory(options, ports);
    const pacer = new Pacer({ memory, mvcc: state.mvcc }, ports);
    const responses = { requests, memory, pacer };
    const headers = new AnswerHeaders({ state, progress });
    const spans = new ProposalSpans(
      ports.tracer,
      { proposer: ids.proposer },
      { id: member, tracer: layerTracer(ports, "raft") },
    );
    const readSpans = new ReadSpans(ports.tracer, spans.raft);
    const stages = new Stages(ports);

    const access = new Access(state);
    const admission = new Admission({ access, progress, requests, core: this }, options);

    const gate = new ReadGate({ raft, inbox, progress, spans: readSpans }, ports);
    const transferring = (): void => this.#leaseExpiry.transferring();
    const leadership = new Leadership({ member, raft, inbox, transferring }, options, ports);
    const leaderLease = new LeaderLease({ raft, inbox, policy: state.compatibility }, options.raft, ports);
    const questions = new PeerQuestions();
    const voteDelay = new VoteDelay({ raft, inbox, questions }, options.raft, ports);
    const failover = new Failover({ raft, log, inbox, voteDelay }, options.raft, ports);
    const forwarded = new ForwardedProposals(
      { raft, lost: (serial) => this.#proposals.lost(serial) },
      options.raft,
      ports,
    );
    const stall = new DiskStall({ progress }, options.raft, ports);
    const heartbeats = new HeartbeatWatch(options.raft, ports);
    const firstElection = new FirstElection({ state, raft, inbox, leadership }, options.raft, ports);
    const report = new FrontReport(
      { state, progress, leadership, stall, emit },
      { ...options.limits, quotaBytes: options.store.quotaBytes },
      ports,
    );

    const proposals = new Proposals(
      { ids, inbox, requests, leadership, spans, forwarded },
      { ...options.limits, heldBytes: options.memory?.requestBytes },
      ports,
    );
    const logins = new Logins({ state, ids, gate, requests, proposals, readSpans, core: this }, options, ports);
    const spaceAlarm = new SpaceAlarm({ state, proposals }, options.store, ports);

    const compacted = new CompactedLog(given, { runBytes: options.memory?.logTailBytes }, ports);
    const snapshotSender = new SnapshotSender(
      { state, log: compacted, raft, inbox, delivered: (to) => migration.snapshotDelivered(to) },
      ports,
    );
    const snapshotReceiver = new SnapshotReceiver({ state, progress, inbox }, options, ports);
    const catchUp = new CatchUp({ state, raft, log, inbox, compacted, snapshotSender }, options.raft, ports);
    raft.useCompactedEntries(catchUp);
    const logCompaction = new LogCompaction(
      { state, wal, log, raft, markedIndex, compacted, catchUp },
      options.raft,
      ports,
      options.memory,
    );

    const others = new OtherMembers(state, ports);
    const origins = new OriginCheck({ state, log, progress, proposals, others, origin: given.origin }, options, ports);
    const peers = new Peers(
      {
        state,
        raft,
        inbox,
        proposals,
        questions,
        origins,
        spans,
        heartbeats,
        failover,
        snapshotSender,
        snapshotReceiver,
      },
      ports,
    );

    const changeMembers = new ChangeMembers({ state, proposals, requests }, options.bootstrap, ports);
    const promoteLearner = new PromoteLearner(
      { state, raft, ids, progress, requests, leadership, questions, changeMembers, forwarded },
      options,
      ports,
    );
    const leaveCluster = new LeaveCluster({ state, leadership }, options.raft, ports);
    const publishMember = new PublishMember({ state, proposals, leadership }, options, ports);
    const clusterVersion = new ClusterVersion({ state, proposals, leadership, questions }, options, ports);

    const downgrade = new Downgrade(
      { state, ids, requests, gate, headers, leadership, proposals, clusterVersion },
      options,
      ports,
    );
    const { openMigration: open } = given;
    const { published } = publishMember;
    const migration: Migration = new Migration(
      { state, raft, log, ids, requests, headers, gate, leadership, proposals, questions, others, published, open },
      options,
      ports,
    );
    const orphanedAlarms = new OrphanedAlarms({ state, leadership, proposals, origin: given.origin.found }, ports);
    const autoCompaction = new AutoCompaction({ state, leadership, proposals }, options, ports);
    const corruptionCheck = new CorruptionCheck({ state, leadership, proposals, questions, others }, options, ports);

    const deletions = new DeletionGuard({ state, requests, questions, others }, options, ports);
    const leaseExpiry = new LeaseExpiry(
      { state, raft, progress, proposals, spans, leaderLease, deletions },
      options.limits,
      ports,
    );
    const revocations = new UnappliedRevocations({ raft, log, progress });
    const leaseForwarding = new LeaseForwarding(
      {
        member,
        raft,
        progress,
        leadership,
        leaderLease,
        stall,
        revocations,
        leaseExpiry,
        questions,
        spans: state.leaseSpans,
      },
      { ...options.limits, leaseKeysBytes: memory.bounds.leaseKeysBytes },
      ports,
    );
    const leaseRequests = new LeaseRequests(
      { state, progress, requests, headers, leaseForwarding, access, responses },
      ports,
    );

    const watches = new WatchStreams({ hub, state, headers, access, memory, pacer, emit }, options.limits, ports);
    const reads = new Reads(
      { state, gate, requests, responses, headers, access, stages, spans: readSpans },
      options,
      ports,
    );
    const maintenance = new MaintenanceJobs({ state, progress, requests, headers, leadership, report }, options, ports);

    const requestTraces = new RequestTraces({ state, log, ids, stages, others, questions }, options.limits, ports);
    const traces = new TraceAnswers({ traces: requestTraces, others, questions });
    const witness = new ChangeWitness({ raft, gate }, ports);
    const { departures } = migration;
    const backup = attachBackup({ state, log, departures, leadership, witness, others, questions }, ports);
    const conditions = new MemberConditions(
      { state, progress, leadership, stall, stages, questions, others, hub, backup },
      options,
      ports,
    );
    const leaveSlowDisk = new LeaveSlowDisk({ state, leadership, conditions }, options, ports);
    const stalledLeader = new StalledLeader({ raft, stall, leadership, conditions }, options.raft, ports);
    const notes = new ChangeNotes();
    const keepNotes = new KeepNotes(notes, ports);
    const changes = new ChangeAnswers({ state, notes, keepNotes, witness, others, questions }, ports);
    const insight = new Insight(
      { state, requests, headers, leadership, traces, changes, conditions, backup },
      options,
      ports,
    );

    const milestones = new Milestones(
      {
        raft,
        inbox,
        progress,
        spans,
        gate,
        leadership,
        leaderLease,
        stall,
        stalledLeader,
        heartbeats,
        firstElection,
        report,
        proposals,
        forwarded,
        spaceAlarm,
        orphanedAlarms,
        leaseExpiry,
        publishMember,
        clusterVersion,
        logCompaction,
        catchUp,
        backup,
      },
      options.raft,
    );
    const applier = new Applier(
      {
        state,
        raft,
        log,
        ids,
        progress,
        requests,
        responses,
        proposals,
        forwarded,
        spans,
        stages,
        notes,
        witness,
        watches,
        spaceAlarm,
        logins,
        firstElection,
        peers,
        changeMembers,
        leaveCluster,
        migration,
        milestones,
      },
      options,
      ports,
    );
    const installSnapshot = new InstallSnapshot(
      { state, progress, hub, applier, watches, peers, logCompaction, snapshotReceiver, milestones },
      options,
      ports,
    );
    const driver = new Driver(
      {
        inbox,
        raft,
        log,
        wal,
        progress,
        spans,
        stages,
        gate,
        leaderLease,
        voteDelay,
        failover,
        forwarded,
        deferred: new DeferredProposals(options.memory?.deferredBytes),
        stall,
        proposals,
        peers,
        applier,
        installSnapshot,
        logCompaction,
        milestones,
      },
      ports,
    );

    this.cluster = leaveCluster;
    this.#raft = raft;
    this.#log = log;
    this.#options = options;
    this.#ports = ports;
    this.#inbox = inbox;
    this.#responseMemory = memory;
    this.#progress = progress;
    this.#requests = requests;
    this.#leadership = leadership;
    this.#stall = stall;
    this.#milestones = milestones;
    this.#firstElection = firstElection;
    this.#report = report;
    this.#admission = admission;
    this.#proposals = proposals;
    this.#logins = logins;
    this.#spaceAlarm = spaceAlarm;
    this.#reads = reads;
    this.#maintenance = maintenance;
    this.#watches = watches;
    this.#leaseExpiry = leaseExpiry;
    this.#leaseRequests = leaseRequests;
    this.#changeMembers = changeMembers;
    this.#promoteLearner = promoteLearner;
    this.#ready = origins.passedAfter(publishMember.published);
    this.#downgrade = downgrade;
    this.#autoCompaction = autoCompaction;
    this.corruptionCheck = corruptionCheck;
    this.migration = migration;
    this.traces = requestTraces;
    this.backup = backup;
    this.#others = others;
    this.#conditions = conditions;
    this.#leaveSlowDisk = leaveSlowDisk;
    this.#insight = insight;
    this.#changeNotes = notes;
    this.#deletions = deletions;
    this.#keepNotes = keepNotes;
    this.#witness = witness;
    this.#peers = peers;
    this.#logCompaction = logCompaction;
    this.#installSnapshot = installSnapshot;
    this.#stoppable = [
      leaseExpiry,
      watches,
      leadership,
      witness,
      leaderLease,
      failover,
      forwarded,
      stalledLeader,
      gate,
      pacer,
      maintenance,
      leaseForwarding,
      progress,
      firstElection,
      peers,
      snapshotSender,
      snapshotReceiver,
      promoteLearner,
      proposals,
      publishMember,
      leaveCluster,
      clusterVersion,
      downgrade,
      autoCompaction,
      corruptionCheck,
      migration,
      origins,
      requestTraces,
      leaveSlowDisk,
      logCompaction,
      catchUp,
      applier,
      keepNotes,
      driver,
      inbox,
      spans,
    ];
  }

  /**
   * Resolves when there is a leader and the cluster knows this member's name and URLs: clients may
   * be served. Rejects when its data differs from that of the others.
   */
  get ready(): Promise<void> {
    return this.#ready;
  }

  /** Open watch streams. */
  get watchStreams(): number {
    return this.#watches.streamCount;
  }

  /** What this member is waiting for when it cannot persist or apply; otherwise undefined. */
  get stall(): StallCause | undefined {
    return this.#stall.cause;
  }

  /** Where this member stands, for metrics and pages. */
  facts(): { leader: MemberId | undefined; isLeader: boolean; term: Term; commit: LogIndex; applied: LogIndex } {
    const { leader, isLeader } = this.#leadership;
    const { commit, applied } = this.#progress;
    return { leader, isLeader, term: this.#raft.term, commit, applied: applied.index };
  }

  /** What waits in this member, and how the others are as it sees them, for metrics. */
  load(): CoreLoad {
    return coreLoad({ status: this.#raft.status(), progress: this.#progress, others: this.#others }, this.#ports);
  }

  /** Bytes that the core's queues hold, for metrics. */
  memoryUse(): { logBytes: number; rangeBytes: number; watchBytes: number } {
    return {
      logBytes: this.#log.bytes,
      rangeBytes: this.#responseMemory.heldBytes,
      watchBytes: this.#watches.inFlightBytes,
    };
  }

  /** Begins to tick. */
  start(): void {
    this.#isTicking = true;
    this.#peers.membersChanged();
    this.#tick();
    this.#firstElection.start();
    this.#downgrade.start();
    this.#autoCompaction.start();
    this.#leaveSlowDisk.start();
    this.#keepNotes.start();
    this.#witness.start();
    this.backup?.start();
    this.corruptionCheck.start();
    this.migration.start();
  }

  /**
   * Takes a message of a front. Once its caller may ask that, each kind of request goes to the part
   * that works on it.
   */
  send(given: ToCore): void {
    if (this.#isStopped) return;
    const admitted = this.#admission.admit(given);
    const message = admitted && this.migration.admit(admitted);
    if (message === undefined) return;
    switch (message.kind) {
      case "propose": {
        const verdict = this.#deletions.admits(message.serial, message.entry);
        if (verdict === true) this.#propose(message);
        else if (verdict === "ask") this.#proposeAfterAsking(message);
        return;
      }
      case "login":
        return this.#logins.request(message);
      case "set-password":
        return this.#logins.setPassword(message.serial, message.caller, message.change, message.trace);
      case "range":
      case "range-stream":
      case "read-txn":
      case "member-list":
      case "store-news":
        return this.#reads.take(message);
      case "lease-renew":
      case "lease-time-to-live":
      case "lease-list":
        return this.#leaseRequests.take(message);
      case "watch-open":
      case "watch-request":
      case "watch-drained":
      case "watch-close":
        return this.#watches.take(message);
      case "status":
      case "hash":
      case "hash-kv":
      case "defragment":
      case "snapshot":
        return this.#maintenance.take(message);
      case "traces":
      case "trace":
      case "changes":
      case "diagnose":
      case "backup":
        return this.#insight.take(message);
      case "migration-status":
      case "migration-finish":
        return this.migration.take(message);
      case "downgrade":
        return this.#downgrade.request(message);
      case "member-change":
        if (message.request.kind === "promote") {
          return this.#promoteLearner.request(message.serial, message.request.id, message.caller.token);
        }
        return this.#changeMembers.request(message.serial, message.request);
      case "move-leader":
        return this.#moveLeader(message.serial, message.to);
      case "raise-no-space":
        return this.#spaceAlarm.raise();
      case "pull":
        return this.#requests.pull(message.serial);
      case "cancel":
        if (!this.#requests.cancel(message.serial)) this.#proposals.cancel(message.serial);
        return;
      case "give-up":
        return this.#giveUp(message.serial, message.waitedMs);
    }
  }

  /**
   * Lets another voter lead, if this member does, so that the others need not wait for an election.
   * Takes no longer than a request may.
   */
  async handOver(): Promise<void> {
    this.backup?.prepareStop();
    if (!this.#isStopped) await this.#leadership.handOver();
  }

  /**
   * Hands leadership over, writes down what a restart should not forget, and stops. Nothing is
   * answered after this.
   */
  async stop(): Promise<void> {
    await this.handOver();
    this.#leaseExpiry.checkpointAll();
    await this.#whenAllApplied();
    if (this.backup !== undefined) await this.backup.stop();
    await this.#installSnapshot.settled();
    await this.#logCompaction.drain();
    this.#isStopped = true;
    this.#isTicking = false;
    for (const part of this.#stoppable) part.stop();
  }

  /**
   * Waits until everything that was proposed here is applied, but not for ever: leadership may be
   * lost meanwhile.
   */
  #whenAllApplied(): Promise<void> {
    this.#proposals.flush();
    if (!this.#leadership.isLeader) return Promise.resolve();
    const timeoutMs = electionTimeoutMs(this.#options.raft);
    return new Promise((resolve) => this.#progress.whenApplied(this.#log.lastIndex, timeoutMs, () => resolve()));
  }

  /**
   * The caller has waited as long as it may. A request that nobody knows is a proposal on its way.
   */
  #propose({ serial, entry, client, trace }: Extract<ToCore, { kind: "propose" }>): void {
    if (client !== undefined) this.#changeNotes.proposed(serial, client);
    this.#proposals.propose(serial, entry, trace);
  }

  #proposeAfterAsking(message: Extract<ToCore, { kind: "propose" }>): void {
    this.#deletions.ask(message.serial, () => {
      if (!this.#isStopped) this.#propose(message);
    });
  }

  #giveUp(serial: number, waitedMs: number): void {
    const isKnown = this.#requests.giveUp(serial, waitedMs) || this.#reads.giveUp(serial);
    if (!isKnown) this.#proposals.giveUp(serial, waitedMs);
  }

  #moveLeader(serial: number, to: MemberId): void {
    this.#leadership.move(to, (fault) => {
      if (fault === undefined) this.#requests.reply(serial, [new Uint8Array(0)]);
      else this.#requests.fail(serial, fault);
    });
  }

  #tick(): void {
    if (!this.#isTicking) return;
    this.#milestones.ticked();
    this.#conditions.ticked();
    this.#inbox.push({ kind: "tick" });
    this.#proposals.release();
    this.#report.tell();
    this.#ports.clock.after(this.#options.raft.heartbeatMs, () => this.#tick());
  }
}
