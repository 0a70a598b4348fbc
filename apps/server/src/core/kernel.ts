// The kernel is the part of the core that features (maintenance, diagnosis, migration and so on) build on. A member
// is assembled in three stages: the kernel, then the features, then `MemberCore`, which connects both to requests.
import type { LeaseExpiry } from "@quorate/lease";
import type { Disk, LogIndex } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type { PeerCopies } from "@quorate/mvcc/internal";
import type { MemberFiles } from "@quorate/datadir";
import type { WatchHub } from "@quorate/mvcc";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { Wal } from "@quorate/wal";
import { Availability, settingsOf } from "./availability/availability.js";
import type { DiskStall } from "./availability/disk-stall.js";
import { AvailabilityMachine } from "./availability/machine.js";
import { timingOf } from "./availability/timing.js";
import { ChangeWitness } from "./condition/change-witness.js";
import { MemberConditions } from "./condition/member-condition.js";
import { AnswerHeaders } from "./contract/answer-headers.js";
import type { FromCore } from "./contract/core-link.js";
import { type CoreOptions, type CorePorts, schedulingOf } from "./contract/core-options.js";
import { Inbox } from "./contract/inbox.js";
import { Progress } from "./contract/progress.js";
import { Requests } from "./contract/requests.js";
import { FrontReport } from "./lead/front-report.js";
import { HeartbeatWatch } from "./lead/heartbeat-watch.js";
import { LeaderLease } from "./lead/leader-lease.js";
import { Leadership } from "./lead/leadership.js";
import { ReadGate } from "./lead/read-gate.js";
import { openLeaseExpiry } from "./lease/lease-log.js";
import { LeaseMemory } from "./lease/lease-memory.js";
import { ChangeMembers } from "./members/change-members.js";
import { DeletionGuard } from "./members/deletion-guard.js";
import { PublishMember } from "./members/publish-member.js";
import { Capabilities } from "./peers/capabilities.js";
import { OtherMembers } from "./peers/other-members.js";
import { PeerQuestions } from "./peers/peer-questions.js";
import { VoteDelay } from "./peers/vote-delay.js";
import { ForwardedProposals } from "./propose/forwarded-proposals.js";
import { Proposals } from "./propose/proposals.js";
import { Flows } from "./schedule/flows.js";
import { QueueWaits } from "./schedule/queue-waits.js";
import { Scheduler } from "./schedule/scheduler.js";
import { layerTracer } from "./tracing/layer-tracer.js";
import { LeaderWaits } from "./peers/leader-waits.js";
import { ProposalSpans } from "./tracing/proposal-spans.js";
import { ReadSpans } from "./tracing/read-spans.js";
import { Stages } from "./tracing/stages.js";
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
  hub: WatchHub<Watch>;
  ids: RequestIds;
  /** The index of the last snapshot record in the WAL, or 0 if there is none. */
  markedIndex: LogIndex;
}>;

/** The parts of a core that exist before its features, and that features may use. */
export type Kernel = CoreParts &
  Readonly<{
    options: CoreOptions;
    ports: CorePorts;
    emit: (message: FromCore) => void;
    inbox: Inbox;
    progress: Progress;
    requests: Requests;
    headers: AnswerHeaders;
    spans: ProposalSpans;
    readSpans: ReadSpans;
    leaderWaits: LeaderWaits;
    stages: Stages;
    flows: Flows;
    waits: QueueWaits;
    scheduler: Scheduler;
    report: FrontReport;
    gate: ReadGate;
    leadership: Leadership;
    leaderLease: LeaderLease;
    voteDelay: VoteDelay;
    stall: DiskStall;
    heartbeats: HeartbeatWatch;
    proposals: Proposals;
    forwarded: ForwardedProposals;
    questions: PeerQuestions;
    others: OtherMembers;
    capabilities: Capabilities;
    publishMember: PublishMember;
    deletions: DeletionGuard;
    leaseExpiry: LeaseExpiry;
    leaseMemory: LeaseMemory;
    witness: ChangeWitness;
    conditions: MemberConditions;
    availability: Availability;
    claims: ClaimKeeper;
    changeMembers: ChangeMembers;
    copies: PeerCopies;
  }>;

/** What one feature uses of the kernel. Each has the options and the ports. */
export type KernelView<Name extends keyof Kernel> = Pick<Kernel, Name | "options" | "ports">;

/** Builds leadership, reads, proposals and the member's condition. Nothing runs before `MemberCore.start`. */
export function openKernel(
  given: CoreParts,
  options: CoreOptions,
  ports: CorePorts,
  toFront: (message: FromCore) => void,
): Kernel {
  const { state, raft, log, hub, ids } = given;
  const { member } = state;

  const flows = new Flows(state);
  const emit = (message: FromCore): void => {
    flows.observer?.sent(message);
    toFront(message);
  };
  const inbox = new Inbox(ports);
  const progress = new Progress(state.mvcc.applied, ports);
  const requests = new Requests(emit);
  const headers = new AnswerHeaders({ state, progress });
  const spans = new ProposalSpans(
    ports.tracer,
    { proposer: ids.proposer, clock: ports.clock, verboseTracer: ports.verboseTracer },
    { id: member, tracer: layerTracer(ports, "raft") },
  );
  const readSpans = new ReadSpans(ports, spans.raft);
  const stages = new Stages(ports);
  const waits = new QueueWaits(stages, ports);
  const scheduler = new Scheduler(schedulingOf(options), { ...ports, waited: waits.record });

  const asTask = (run: () => void): void => scheduler.runNow({ flow: flows.internal, request: undefined, run });
  const gate = new ReadGate({ raft, inbox, progress, spans: readSpans, asTask }, ports);
  const transferring = (): void => leaseExpiry.transferring();
  const successor = () => availability.successor();
  const leadership: Leadership = new Leadership({ member, raft, inbox, transferring, successor }, options, ports);
  const leaderLease = new LeaderLease({ raft, inbox, policy: state.compatibility }, options.raft, ports);
  const questions = new PeerQuestions();
  const others = new OtherMembers(state, ports);
  const capabilities = new Capabilities({ member, others, questions }, options, ports);
  const voteDelay = new VoteDelay({ raft, inbox, questions, capabilities }, options.raft, ports);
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
  const machine = new AvailabilityMachine(settingsOf(member, options, ports));
  const { stall } = machine;
  const heartbeats = new HeartbeatWatch(options.raft, ports);
  const report = new FrontReport(
    { state, progress, leadership, stall, availability: machine, emit },
    { quotaBytes: options.store.quotaBytes },
    ports,
  );

  const proposals = new Proposals(
    { member, ids, gate, inbox, requests, leadership, spans, forwarded, progress },
    { ...options.limits, heldBytes: options.memory?.requestBytes },
    ports,
  );
  const publishMember = new PublishMember({ state, proposals, leadership }, options, ports);
  const deletions = new DeletionGuard({ state, requests }, ports);
  const leaseExpiry = openLeaseExpiry(
    { state, raft, log, progress, proposals, spans, leaderLease, deletions },
    options,
    ports,
  );
  const witness = new ChangeWitness({ raft, gate }, ports);
  const conditions: MemberConditions = new MemberConditions(
    { state, progress, leadership, stall, stages, questions, others, hub, availability: machine },
    options,
    ports,
  );
  const claimed = (term: number): void => conditions.leaders.claimed(term);
  const releasing = (): void => leaderLease.forgetConfirmation();
  const claims = new ClaimKeeper(
    { ...given, inbox, progress, voteDelay, machine, others, questions, claimed, releasing },
    timingOf(options),
    ports,
  );
  const stallChanged = (): void => leaseExpiry.stallChanged(stall);
  const availability = new Availability(
    { machine, raft, log, inbox, progress, gate, leadership, voteDelay, claims, others, conditions, stallChanged },
    ports,
  );

  return {
    ...given,
    options,
    ports,
    emit,
    inbox,
    progress,
    requests,
    headers,
    spans,
    readSpans,
    leaderWaits: new LeaderWaits(
      { raft, spans, readSpans, stages, questions, others, leaders: conditions.leaders },
      ports,
    ),
    stages,
    flows,
    waits,
    scheduler,
    report,
    gate,
    leadership,
    leaderLease,
    voteDelay,
    stall,
    heartbeats,
    proposals,
    forwarded,
    questions,
    others,
    capabilities,
    publishMember,
    deletions,
    leaseExpiry,
    leaseMemory: new LeaseMemory(state.lessor, options.limits, ports),
    witness,
    conditions,
    availability,
    claims,
    changeMembers: new ChangeMembers(
      { state, proposals, requests, others, voters: () => claims.voters },
      options.bootstrap,
      ports,
    ),
    copies: state.mvcc,
  };
}
