// Builds the parts of the core that features (maintenance, diagnosis, migration and so on) build on. A member is
// assembled in three stages: these parts, then the features, then `MemberCore`, which connects both to requests.
import type { LeaseExpiry } from "@quorate/lease";
import type { Disk, LogIndex } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type { PeerCopies } from "@quorate/mvcc/internal";
import type { MemberFiles } from "@quorate/datadir";
import type { WatchHub } from "@quorate/mvcc";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { Wal } from "@quorate/wal";
import { Availability, availabilitySettingsOf } from "./availability/availability.js";
import type { DiskStall } from "./availability/disk-stall.js";
import { AvailabilityMachine } from "./availability/machine.js";
import { timingOf } from "./availability/timing.js";
import { ApplyMonitor } from "./condition/apply-monitor.js";
import { MemberConditions } from "./condition/member-condition.js";
import { ResponseHeaders } from "./contract/response-headers.js";
import type { FromCore } from "./contract/core-link.js";
import { type CoreOptions, type CorePorts, schedulingOf } from "./contract/core-options.js";
import { InputQueue } from "./contract/input-queue.js";
import { LiveOptions, storeLimitsOf } from "./contract/live-options.js";
import { ApplyProgress } from "./contract/apply-progress.js";
import { Requesters } from "./contract/requesters.js";
import { PendingRequests } from "./contract/pending-requests.js";
import { ApiStateReporter } from "./lead/api-state-reporter.js";
import { HeartbeatMonitor } from "./lead/heartbeat-monitor.js";
import { LeaderLease } from "./lead/leader-lease.js";
import { Leadership } from "./lead/leadership.js";
import { ReadIndexQueue } from "./lead/read-index-queue.js";
import { openLeaseExpiry } from "./lease/lease-log.js";
import { LeaseMemory } from "./lease/lease-memory.js";
import { ChangeMembers } from "./members/change-members.js";
import { DeletionGuard } from "./members/deletion-guard.js";
import { PublishMember } from "./members/publish-member.js";
import { Capabilities } from "./peers/capabilities.js";
import { OtherMembers } from "./peers/other-members.js";
import { PeerRequests } from "./peers/peer-requests.js";
import { VoteDelay } from "./peers/vote-delay.js";
import { ForwardedProposals } from "./propose/forwarded-proposals.js";
import { Proposals } from "./propose/proposals.js";
import { ValueChanges } from "./propose/value-changes.js";
import { Flows } from "./schedule/flows.js";
import { QueueWaits } from "./schedule/queue-waits.js";
import { Scheduler } from "./schedule/scheduler.js";
import { packageTracer } from "./tracing/package-tracer.js";
import { ElectionWaitTracer } from "./peers/election-wait-tracer.js";
import { ProposalSpans } from "./tracing/proposal-spans.js";
import { ReadSpans } from "./tracing/read-spans.js";
import { RequestWaits } from "./tracing/request-waits.js";
import { StageRecorder } from "./tracing/stages.js";
import { TracedEntries } from "./tracing/traced-entries.js";
import { TracedRevisions } from "./tracing/traced-revisions.js";
import type { Watch } from "./watch/watch-streams.js";
import type { RequestIds } from "./wire/request-ids.js";
import { ClaimKeeper } from "./witness/claim-keeper.js";

/** The replicated state, the Raft node and its log, as recovered at startup. */
export type CoreParts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  wal: Wal;
  /** The directory of the WAL's segment files. */
  walDirectory: string;
  disk: Disk;
  files: MemberFiles;
  /** Throttles all background work. `wal` reports its syncs to it. */
  pacing: Pacing;
  watchHub: WatchHub<Watch>;
  requestIds: RequestIds;
  /** The index of the last snapshot record in the WAL, or 0 if there is none. */
  snapshotRecordIndex: LogIndex;
}>;

/** The parts of a core that exist before its features, and that features may use. */
export type Core = CoreParts &
  Readonly<{
    options: CoreOptions;
    live: LiveOptions;
    ports: CorePorts;
    /** Sends a message to the API layer, which serves client sockets. */
    emit: (message: FromCore) => void;
    inputQueue: InputQueue;
    /** The commit and applied indexes. */
    progress: ApplyProgress;
    requests: PendingRequests;
    headers: ResponseHeaders;
    spans: ProposalSpans;
    readSpans: ReadSpans;
    tracedRevisions: TracedRevisions;
    electionWaitTracer: ElectionWaitTracer;
    /** Records when each request passes each stage, to explain slow ones. */
    stages: StageRecorder;
    /** Maps a caller to its flow: the requests of one user on one connection, which are scheduled as a unit. */
    flows: Flows;
    queueWaits: QueueWaits;
    scheduler: Scheduler;
    apiStateReporter: ApiStateReporter;
    readIndexQueue: ReadIndexQueue;
    leadership: Leadership;
    leaderLease: LeaderLease;
    /** Holds back vote requests while a leader may rely on a lease that this member has confirmed. */
    voteDelay: VoteDelay;
    stall: DiskStall;
    heartbeats: HeartbeatMonitor;
    proposals: Proposals;
    /** Keeps the proposals that this member has sent to the leader, to repeat those that a leader change loses. */
    forwarded: ForwardedProposals;
    peerRequests: PeerRequests;
    otherMembers: OtherMembers;
    /** Which optional parts of the peer protocol the other members support. */
    capabilities: Capabilities;
    /** Publishes this member's name and client URLs through the log, after its start. */
    publishMember: PublishMember;
    /** Rejects deletions that would not fit on the disk. */
    deletionGuard: DeletionGuard;
    leaseExpiry: LeaseExpiry;
    leaseMemory: LeaseMemory;
    applyMonitor: ApplyMonitor;
    /** The status reports of this member and its peers. */
    memberConditions: MemberConditions;
    /** Moves clients and the leadership away from a faulty member. */
    availability: Availability;
    /** Lets one of two voters become a quorum by itself, through a claim at the witness. */
    witness: ClaimKeeper;
    changeMembers: ChangeMembers;
    /** Proposes changes of the cluster's settings and quotas. */
    valueChanges: ValueChanges;
    requesters: Requesters;
    /** The store's operations on its database file, such as the copies that are sent to peers as snapshots. */
    storeInternals: PeerCopies;
  }>;

/** What one feature uses of the core. Each has the options and the ports. */
export type CoreView<Name extends keyof Core> = Pick<Core, Name | "options" | "ports">;

/** Builds leadership, reads, proposals and the member's condition. Nothing runs before `MemberCore.start`. */
export function openCore(
  coreParts: CoreParts,
  options: CoreOptions,
  ports: CorePorts,
  sendToApi: (message: FromCore) => void,
): Core {
  const { state, raft, log, watchHub, requestIds } = coreParts;
  const { member } = state;
  const requesters = new Requesters();
  const live = new LiveOptions(options, (quotaBytes) => {
    state.mvcc.owner.limits = storeLimitsOf(quotaBytes);
  });

  const flows = new Flows(state);
  const emit = (message: FromCore): void => {
    flows.observer?.sent(message);
    sendToApi(message);
  };
  const inputQueue = new InputQueue(ports);
  const progress = new ApplyProgress(state.mvcc.applied, ports);
  const requests = new PendingRequests(emit, ports.tracer && new RequestWaits(ports));
  const headers = new ResponseHeaders({ state, progress });
  const stages = new StageRecorder(ports);
  const entries = new TracedEntries(stages, ports);
  const spans = new ProposalSpans(
    ports.tracer,
    { proposer: requestIds.proposer, clock: ports.clock, verboseTracer: ports.verboseTracer, entries },
    { id: member, tracer: packageTracer(ports, "raft") },
  );
  const readSpans = new ReadSpans(ports, spans);
  const queueWaits = new QueueWaits(stages, ports);
  const scheduler = new Scheduler(schedulingOf(options), { ...ports, recordWait: queueWaits.record });

  const asTask = (run: () => void): void => scheduler.runNow({ flow: flows.internal, request: undefined, run });
  const readIndexQueue = new ReadIndexQueue({ raft, inputQueue, progress, spans: readSpans, asTask }, ports);
  const transferring = (): void => leaseExpiry.transferring();
  const successor = () => availability.successor();
  const leadership: Leadership = new Leadership({ member, raft, inputQueue, transferring, successor }, options, ports);
  const leaderLease = new LeaderLease({ raft, inputQueue, policy: state.compatibility }, options.raft, ports);
  const peerRequests = new PeerRequests();
  const otherMembers = new OtherMembers(state, ports);
  const capabilities = new Capabilities({ member, otherMembers }, ports);
  const voteDelay = new VoteDelay({ raft, inputQueue, peerRequests, capabilities }, options.raft, ports);
  const forwarded: ForwardedProposals = new ForwardedProposals(
    {
      raft,
      policy: state.compatibility,
      lost: (serial) => proposals.lost(serial),
      proposeAgain: (proposal) => proposals.proposeAgain(proposal),
      checkAgain: (proposal) => proposals.checkAgain(proposal),
    },
    options,
    ports,
  );
  const machine = new AvailabilityMachine(availabilitySettingsOf(member, options, ports));
  const { stall } = machine;
  const heartbeats = new HeartbeatMonitor(options.raft, ports);
  const apiStateReporter = new ApiStateReporter(
    { state, progress, leadership, stall, availability: machine, emit },
    live,
    ports,
  );

  const proposals = new Proposals(
    { member, ids: requestIds, readIndexQueue, inputQueue, requests, leadership, spans, forwarded, progress },
    { ...options.limits, heldBytes: options.memory?.requestBytes },
    ports,
  );
  const publishMember = new PublishMember({ state, proposals, leadership }, options, ports);
  const deletionGuard = new DeletionGuard({ state, requests }, ports);
  const leaseExpiry = openLeaseExpiry(
    { state, raft, log, progress, proposals, leaderLease, deletions: deletionGuard },
    options,
    ports,
  );
  const applyMonitor = new ApplyMonitor({ raft, readIndexQueue }, ports);
  const memberConditions: MemberConditions = new MemberConditions(
    { state, log, progress, leadership, stall, stages, peerRequests, otherMembers, watchHub, availability: machine },
    live,
    ports,
  );
  // `claimed` is called when the witness has made this member a quorum by itself, and `releasing` before that ends.
  const claimed = (term: number): void => memberConditions.leaderHistory.claimed(term);
  const releasing = (): void => leaderLease.forgetConfirmation();
  const witness = new ClaimKeeper(
    { ...coreParts, inputQueue, progress, voteDelay, machine, otherMembers, peerRequests, claimed, releasing },
    timingOf(options),
    ports,
  );
  const stallChanged = (): void => leaseExpiry.stallChanged(stall);
  const availability = new Availability(
    {
      machine,
      raft,
      log,
      inputQueue,
      progress,
      readIndexQueue,
      leadership,
      voteDelay,
      witness,
      otherMembers,
      memberConditions,
      stallChanged,
    },
    ports,
  );

  return {
    ...coreParts,
    options,
    live,
    ports,
    emit,
    inputQueue,
    progress,
    requests,
    headers,
    spans,
    readSpans,
    tracedRevisions: new TracedRevisions(),
    electionWaitTracer: new ElectionWaitTracer(
      { raft, spans, readSpans, stages, peerRequests, otherMembers, leaders: memberConditions.leaderHistory },
      ports,
    ),
    stages,
    flows,
    queueWaits,
    scheduler,
    apiStateReporter,
    readIndexQueue,
    leadership,
    leaderLease,
    voteDelay,
    stall,
    heartbeats,
    proposals,
    forwarded,
    peerRequests,
    otherMembers,
    capabilities,
    publishMember,
    deletionGuard,
    leaseExpiry,
    leaseMemory: new LeaseMemory(state.lessor, options.limits, ports),
    applyMonitor,
    memberConditions,
    availability,
    witness,
    requesters,
    changeMembers: new ChangeMembers(
      { state, proposals, requests, requesters, otherMembers, voters: () => witness.voters },
      options.bootstrap,
      ports,
    ),
    valueChanges: new ValueChanges(
      { state, requestIds, proposals, requests, requesters, headers, capabilities, otherMembers },
      ports,
    ),
    storeInternals: state.mvcc,
  };
}
