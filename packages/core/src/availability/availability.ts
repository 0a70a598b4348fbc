import type { MemberId, Timer } from "@quorate/common";
import { assertNever, formatGoDuration } from "@quorate/common/internal";
import type { MemoryLog, RaftEvent, RaftInput, RaftNode } from "@quorate/raft";
import type { ThreadUsage } from "../contract/process-ports.js";
import { throttledPercentMin } from "../condition/disk-speed.js";
import type { MemberConditions } from "../condition/member-condition.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { LinkSummary } from "../contract/link-state.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import { type ServiceStatus, ServiceLevel } from "../contract/service-level.js";
import type { Leadership } from "../lead/leadership.js";
import type { ReadIndexQueue } from "../lead/read-index-queue.js";
import type { LinkObserver, SendReport } from "../peers/link-observer.js";
import type { OtherMembers } from "../peers/other-members.js";
import type { VoteDelay } from "../peers/vote-delay.js";
import type { ClaimKeeper } from "../witness/claim-keeper.js";
import type { Action, TimerName } from "./action.js";
import type { Facts, Settings } from "./facts.js";
import { decodeBypassReport, decodeReport, encodeBypassReport, encodeReport } from "./link-report.js";
import type { AvailabilityMachine } from "./machine.js";
import { timingOf } from "./timing.js";

type Dependencies = Readonly<{
  machine: AvailabilityMachine;
  raft: RaftNode;
  log: Pick<MemoryLog, "lastIndex" | "term">;
  inputQueue: Pick<InputQueue, "push" | "pushAll" | "stepNow">;
  progress: ApplyProgress;
  readIndexQueue: Pick<ReadIndexQueue, "stalled">;
  leadership: Pick<Leadership, "transfer">;
  voteDelay: Pick<VoteDelay, "remainingMs">;
  /** The state of the witness. */
  witness: Pick<ClaimKeeper, "voters" | "policyFacts">;
  otherMembers: Pick<OtherMembers, "requestAll">;
  memberConditions: Pick<MemberConditions, "all" | "leaderHistory">;
  stallChanged(): void;
}>;
type ActionOf<Kind> = Extract<Action, { kind: Kind }>;

export function availabilitySettingsOf(self: MemberId, options: CoreOptions, { network }: CorePorts): Settings {
  return {
    self,
    timing: timingOf(options),
    isMasking: options.raft.masksFaults !== false,
    isPreVoteOn: options.raft.isPreVoteOn,
    advancesFirstElection: options.raft.advancesFirstElection === true && network !== undefined,
    transfersFromSlowDisk: options.maintenance?.transfersFromSlowDisk === true,
  };
}

/**
 * The I/O shell of `AvailabilityMachine`, which hides a faulty member or link from clients (fault masking). It passes
 * the member's facts and events to the machine, and performs the machine's actions. It decides nothing.
 */
export class Availability implements LinkObserver {
  readonly #dependencies: Dependencies;
  readonly #machine: AvailabilityMachine;
  readonly #ports: CorePorts;
  readonly #timers = new Map<TimerName, Timer>();
  #send: SendReport | undefined;
  /** The main thread's cumulative use of the CPU, as of the last tick. */
  #usage: ThreadUsage = { cpuMs: 0, activeMs: 0, queuedMs: 0, blocksRead: 0 };
  #hasMembersChanged = false;
  #isStopped = false;

  constructor(dependencies: Dependencies, ports: CorePorts) {
    this.#dependencies = dependencies;
    this.#machine = dependencies.machine;
    this.#ports = ports;
  }

  get service(): ServiceStatus {
    return this.#machine.service;
  }

  /** Whether this member repeatedly has work but gets no CPU time. */
  get isStarved(): boolean {
    return this.#machine.isStarved;
  }

  /** Whether this process has just been paused for so long that it could have missed a cut link. */
  get wasPaused(): boolean {
    return this.#machine.wasPaused;
  }

  linkTo(peer: MemberId): LinkSummary | undefined {
    return this.#machine.peers.find(({ id }) => id === peer);
  }

  start(): void {
    this.#machine.election.started(this.#facts());
    this.#performActions();
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
  }

  /** @returns whether Raft gets this tick. */
  ticked(): boolean {
    const { raft, inputQueue, memberConditions } = this.#dependencies;
    // A leader whose message has just arrived is not silent.
    if (!raft.isLeader && this.#machine.peers.length > 0) inputQueue.stepNow();
    this.#usage = this.#ports.threadUsage?.() ?? this.#usage;
    const isCounted = this.#machine.ticked(this.#facts());
    memberConditions.leaderHistory.ticked(raft, (id) => this.linkTo(id)?.isRefusing === true);
    this.#performActions();
    return isCounted;
  }

  /** There is a new leader, or entries have been applied. */
  reconsiderService(): void {
    if (this.service.level < ServiceLevel.unavailable) return;
    this.#machine.reconsiderService(this.#facts());
    this.#performActions();
  }

  /** A membership change is being applied. A member does not campaign before the whole batch of entries is applied. */
  membersChanged(): void {
    this.#hasMembersChanged = true;
  }

  /** A batch of entries is applied. */
  applied(): void {
    if (!this.#hasMembersChanged) return;
    this.#hasMembersChanged = false;
    this.#machine.election.campaignIfOnlyVoter(this.#facts());
    this.#performActions();
  }

  /** The voter that should lead when this member stops. */
  successor(): MemberId | undefined {
    return this.#machine.successor(this.#facts());
  }

  /** Whether this input must be dropped instead of stepped. */
  shouldDrop(input: RaftInput): boolean {
    const { election } = this.#machine;
    if (!election.isFiltering) return false;
    return election.shouldDrop(input, {
      nowMs: this.#nowMs,
      term: this.#dependencies.raft.term,
      lastEntry: this.#lastEntry(),
    });
  }

  /** Raft has accepted an input. */
  stepped(input: RaftInput): void {
    if (input.kind !== "message") return;
    const { message, from } = input;
    const isFromLeader = message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot";
    if (isFromLeader && message.term === this.#dependencies.raft.term)
      this.#machine.election.leaderContacted(from, message.term);
  }

  handleRaftEvent(event: RaftEvent): void {
    this.#dependencies.memberConditions.leaderHistory.handleRaftEvent(event);
    this.#machine.handleRaftEvent(event, this.#nowMs);
    this.#performActions();
  }

  /** Sets the function that sends link reports to peers. */
  attach(send: SendReport): void {
    this.#send = send;
  }

  /** Whether urgent messages should take the second connection to this peer, because the one for entries is blocked. */
  needsBypass(peer: MemberId): boolean {
    return this.#machine.links.needsBypass(peer);
  }

  /**
   * A peer's report on its health and links has arrived. @param isForThisProcess false if it may acknowledge the
   * reports of an earlier run of this member.
   */
  reported(peer: MemberId, bytes: Uint8Array, isForThisProcess: boolean): void {
    const bypass = decodeBypassReport(bytes);
    if (bypass !== undefined) return this.#machine.links.bypassReported(peer, bypass, this.#nowMs);
    const report = decodeReport(bytes);
    if (report === undefined) return;
    const own = isForThisProcess ? report : { ...report, echo: { ...report.echo, acknowledged: 0 } };
    this.#machine.links.reported(peer, own, this.#nowMs);
    this.#performActions();
  }

  restarted(peer: MemberId): void {
    this.#machine.links.restarted(peer);
  }

  entriesSent(peer: MemberId, bytes: number): void {
    this.#machine.links.entriesSent(peer, bytes);
  }

  entriesReceived(peer: MemberId, bytes: number): void {
    this.#machine.links.entriesReceived(peer, bytes);
  }

  entriesAcknowledged(peer: MemberId, index: number): void {
    this.#machine.links.entriesAcknowledged(peer, index);
  }

  connectionRefused(peer: MemberId): void {
    this.#dependencies.inputQueue.stepNow(); // The leader's last messages would otherwise make this member follow it again.
    this.#machine.connectionRefused(peer, this.#facts());
    this.#performActions();
  }

  get #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  #lastEntry(): Facts["lastEntry"] {
    const { log } = this.#dependencies;
    return { index: log.lastIndex, term: log.term(log.lastIndex) ?? 0 };
  }

  #facts(): Facts {
    const { raft, progress, voteDelay, witness } = this.#dependencies;
    const { network, cpuLimit, hasFreeSpace } = this.#ports;
    const { term, leader, confState } = raft;
    const { applied, applySteps, backlog, halt } = progress;
    const throttledShare = cpuLimit?.throttledShare() ?? 0;
    const peers = [...confState.voters, ...confState.learners].filter((id) => id !== raft.id);
    return {
      nowMs: this.#nowMs,
      term,
      leader,
      confState,
      voters: witness.voters,
      witness: witness.policyFacts,
      lastEntry: this.#lastEntry(),
      replication: raft.isLeader && peers.length > 0 ? raft.status() : undefined,
      peers,
      connected: peers.filter((id) => reachableSinceMs(network, id) !== undefined),
      voteDelayMs: voteDelay.remainingMs,
      apply: { index: applied.index, steps: applySteps, backlog, isHalted: halt !== undefined },
      isDiskFull: hasFreeSpace?.() === false,
      cpu: {
        hasLimit: (cpuLimit?.millicores ?? 0) > 0,
        isThrottled: cpuLimit?.isThrottled === true,
        wasThrottled: throttledShare > 0,
        isOftenThrottled: 100 * throttledShare >= throttledPercentMin,
        usage: this.#usage,
      },
    };
  }

  #performActions(): void {
    for (const action of this.#machine.takeActions()) this.#perform(action);
  }

  #perform(action: Action): void {
    const { inputQueue, readIndexQueue, memberConditions } = this.#dependencies;
    switch (action.kind) {
      case "hand-over":
        return this.#transferLeadership(action);
      case "forget-leader":
        return this.#forgetLeader(action);
      case "campaign":
        return action.isUrgent ? inputQueue.stepNow({ kind: "campaign" }) : inputQueue.push({ kind: "campaign" });
      case "skip-ticks":
        return inputQueue.pushAll(Array.from({ length: action.ticks }, () => ({ kind: "tick" })));
      case "set-timer":
        return this.#setTimer(action);
      case "diverting":
        return this.#logService(action.service);
      case "stall-changed":
        return this.#stallChanged(action);
      case "fail-waiting-reads":
        return readIndexQueue.stalled();
      // A report shares the connection of the entries, so that it measures the delay that they have.
      case "send-report":
        return this.#send?.(action.to, encodeReport(action.report), "behind-entries");
      case "send-bypass-report":
        return this.#send?.(action.to, encodeBypassReport(action.report), "separately");
      // The peer is silent, so the transport tries new connections.
      case "suspect":
        return this.#ports.network?.suspect(action.peer);
      case "probe-small":
        return void this.#probe(action).then((passed) => this.#machine.links.smallProbeEnded(action.peer, passed));
      case "poll-conditions":
        return void memberConditions.all().then((all) => this.#machine.conditionsPolled(action.term, all));
      default:
        return assertNever(action, "action of the availability machine");
    }
  }

  #transferLeadership({ to, reason }: ActionOf<"hand-over">): void {
    const { leadership, inputQueue, memberConditions } = this.#dependencies;
    const { stall } = this.#machine;
    const { logger } = this.#ports;
    memberConditions.leaderHistory.resigning(reason);
    const fields = { reason, "transferee-member-id": to?.toString(16) ?? "" };
    if (reason === "disk-stalled") {
      const wait = { "waiting-for": stall.cause ?? "", waited: formatGoDuration(stall.waitMs) };
      logger.warn("transferring leadership because the disk is stalled or full", { ...fields, ...wait });
    } else if (reason === "slow-disk") logger.warn("hands leadership to a member with a faster disk", fields);
    else if (reason === "cpu-starved")
      logger.warn("transferring leadership because this member is short of CPU time", fields);
    else
      logger.warn("giving up leadership because of this member's links", { ...fields, links: this.#describeLinks() });
    if (to === undefined) inputQueue.push({ kind: "step-down" });
    else leadership.transfer(to, () => {}); // A later tick tries again while the reason lasts.
  }

  #forgetLeader({ leader, reason }: ActionOf<"forget-leader">): void {
    if (reason === "refuses-connections")
      this.#ports.logger.info("leader refuses connections; not waiting for the election timeout", {
        "local-member-id": this.#dependencies.raft.id.toString(16),
        "raft.leader": leader.toString(16),
      });
    this.#dependencies.inputQueue.stepNow({ kind: "forget-leader" });
  }

  #setTimer({ name, delayMs }: ActionOf<"set-timer">): void {
    if (this.#isStopped) return;
    this.#timers.get(name)?.cancel();
    const timer = this.#ports.clock.after(delayMs, () => {
      this.#dependencies.inputQueue.stepNow(); // A heartbeat or another member's campaign may have just arrived.
      if (this.#timers.get(name) !== timer) return;
      this.#machine.timerFired(name, this.#facts());
      this.#performActions();
    });
    this.#timers.set(name, timer);
  }

  #stallChanged({ cause, previous, waitMs }: ActionOf<"stall-changed">): void {
    const { logger } = this.#ports;
    const waited = formatGoDuration(waitMs);
    if (cause === undefined) logger.info("disk stall ended", { took: waited });
    else if (previous === undefined)
      logger.warn("disk is stalled or full; this member cannot persist or apply", { "waiting-for": cause, waited });
    this.#dependencies.inputQueue.push({
      kind: "stalled",
      isStalled: cause !== undefined,
      canPersist: cause === "database",
    });
    this.#dependencies.stallChanged();
  }

  async #probe({ peer, timeoutMs }: ActionOf<"probe-small">): Promise<boolean> {
    return (await this.#ports.network?.passesSmallPackets(peer, timeoutMs)) ?? false;
  }

  #logService({ level, cause }: ServiceStatus): void {
    const { logger } = this.#ports;
    if (level === ServiceLevel.serving) logger.info("serving all clients");
    else logger.warn("sending clients to other members", { cause, links: this.#describeLinks() });
  }

  #describeLinks(): string {
    return this.#machine.peers.map(({ id, grade }) => `${id.toString(16)}=${grade}`).join(",");
  }
}
