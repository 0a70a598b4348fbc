import type { LogIndex } from "@quorate/common";
import type { WatchStats } from "@quorate/mvcc";
import { MemberCondition, PeerCondition } from "@quorate/proto/internal";
import type { MemoryLog } from "@quorate/raft";
import { databaseBytesOf, type MemberState } from "@quorate/state-machine";
import { isLinkFault } from "../contract/link-state.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { Stall } from "../contract/stall.js";
import type { Leadership } from "../lead/leadership.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerRequestKind, type PeerRequests } from "../peers/peer-requests.js";
import type { InterruptionKind } from "../tracing/interruptions.js";
import { microseconds } from "../tracing/microseconds.js";
import type { StageRecorder } from "../tracing/stages.js";
import { slowSyncUs } from "./disk-speed.js";
import { LeaderHistory } from "./leader-history.js";
import { hasReportedShortage, interruptionOf, type PeerView } from "./peer-view.js";
import { type CpuMeasurement, type ShortagePorts, Shortages, shortageMs } from "./shortages.js";
import type { CorePorts } from "../contract/core-options.js";

/** A peer's last report of a shortage of CPU time is passed on for this long. */
const reportedMs = 600_000;
/** The timeout for the condition of a peer that is short of CPU time. */
const starvedResponseMs = 2500;
const connectErrorLengthMax = 500;

type ConditionDependencies = Readonly<{
  state: MemberState;
  log: Pick<MemoryLog, "at" | "lastIndex">;
  progress: ApplyProgress;
  leadership: Leadership;
  stall: Pick<Stall, "waitMs" | "longestWaitMs">;
  /** Has the durations of WAL syncs, and records the interruptions that explain slow requests. */
  stages: StageRecorder;
  peerRequests: PeerRequests;
  otherMembers: OtherMembers;
  watchHub: { stats(): WatchStats };
  availability: CpuMeasurement & Readonly<{ peers: readonly PeerView[] }>;
}>;
type ConditionPorts = ShortagePorts & Pick<CorePorts, "network" | "hasFreeSpace" | "buildVersion">;

/**
 * Builds this member's `MemberCondition`, a status report on its log, disk, CPU and links, and collects those of the
 * other members. Diagnosis and fault masking use them.
 */
export class MemberConditions {
  readonly leaderHistory: LeaderHistory;
  readonly #dependencies: ConditionDependencies;
  readonly #ports: ConditionPorts;
  readonly #live: Readonly<{ quotaBytes: number | undefined }>;
  readonly #shortages: Shortages;
  readonly #fieldProviders: (() => Partial<MemberCondition>)[] = [];
  #tickedMs: number | undefined;
  #isStopping = false;

  constructor(
    dependencies: ConditionDependencies,
    live: Readonly<{ quotaBytes: number | undefined }>,
    ports: ConditionPorts,
  ) {
    this.#dependencies = dependencies;
    this.#ports = ports;
    this.leaderHistory = new LeaderHistory(dependencies.state.member, ports);
    this.#shortages = new Shortages(ports);
    this.#live = live;
    dependencies.peerRequests.register(PeerRequestKind.condition, async () => MemberCondition.encode(this.own()));
  }

  /** Adds the fields of a feature to this member's condition. */
  include(fields: () => Partial<MemberCondition>): void {
    this.#fieldProviders.push(fields);
  }

  /** Reports from now on that this member is stopping, so that nobody counts on its vote. */
  markStopping(): void {
    this.#isStopping = true;
  }

  /** Called at each tick. A late tick shows that the main thread was blocked or short of CPU time. */
  ticked(nextInMs: number): void {
    const { stages, leadership, availability } = this.#dependencies;
    const { interruptions } = stages;
    const pause = this.#shortages.ticked(nextInMs, availability);
    const nowMs = this.#ports.clock.monotonicMs();
    interruptions.ticked(nowMs, leadership.leader);
    if (pause !== undefined) interruptions.add(pause);
    this.#observeFaults(pause, nowMs);
    for (const peer of availability.peers) {
      const kind = interruptionOf(peer);
      if (kind !== undefined) interruptions.add(kind, peer.id);
    }
  }

  #observeFaults(pause: InterruptionKind | undefined, nowMs: number): void {
    const { stages, stall, availability } = this.#dependencies;
    // An onset is the time at which a fault began.
    const { onsets } = stages;
    const startMs = this.#tickedMs ?? nowMs;
    this.#tickedMs = nowMs;
    onsets.observe("pauses", pause !== undefined, startMs, nowMs);
    onsets.observe("cpu", pause === "starved", startMs, nowMs);
    onsets.observe("memory", this.#shortages.memoryPressure !== undefined, startMs, nowMs);
    onsets.observe("disk-full", this.#ports.hasFreeSpace?.() === false, startMs, nowMs);
    // A sync is normally observed when it ends, but on a stalled disk it does not end.
    if (stall.waitMs >= slowSyncUs / 1000) onsets.observe("disk", true, nowMs - stall.waitMs, nowMs);
    const { peers } = availability;
    onsets.keepPeers(peers.map(({ id }) => id));
    for (const peer of peers) {
      const kind = interruptionOf(peer);
      onsets.observe("late", kind !== undefined || isLinkFault(peer.state), startMs, nowMs, peer.id);
      onsets.observe("silent", kind === "link-cut" || kind === "peer-stopped", startMs, nowMs, peer.id);
    }
  }

  /** Builds this member's condition. */
  own(): MemberCondition {
    const { state, progress, leadership, stall, stages, watchHub, otherMembers } = this.#dependencies;
    const syncs = stages.syncs();
    const watches = watchHub.stats();
    const shortages = this.#shortages;
    const { longestDelay } = shortages;
    const { clock } = this.#ports;
    const nowMs = clock.monotonicMs();
    const wallUs = (atMs: number): bigint => microseconds(clock.wallMs() - (nowMs - atMs));
    return MemberCondition.create({
      memberId: state.member,
      memberName: otherMembers.nameOf(state.member),
      version: this.#ports.buildVersion(),
      leader: leadership.isLeader,
      learner: state.membership.get(state.member)?.isLearner === true,
      transitions: {
        stopping: this.#isStopping,
        changingMembers: leadership.isLeader && this.#hasUnappliedMemberChange(),
      },
      raftTerm: BigInt(progress.applied.term),
      committedIndex: BigInt(progress.commit),
      appliedIndex: BigInt(progress.applied.index),
      syncs: BigInt(syncs.count),
      syncMedianUs: microseconds(syncs.medianMs),
      syncMaxUs: microseconds(syncs.maxMs),
      databaseBytes: BigInt(databaseBytesOf(state.mvcc)),
      quotaBytes: BigInt(this.#live.quotaBytes ?? 0),
      slowWatchers: BigInt(watches.slowWatchers),
      pendingEvents: BigInt(watches.pendingEvents),
      diskFull: this.#ports.hasFreeSpace?.() === false,
      diskWaitUs: microseconds(stall.waitMs),
      diskWaitMaxUs: microseconds(stall.longestWaitMs),
      busyMaxUs: microseconds(longestDelay?.ms ?? 0),
      busyMaxTimeUs: longestDelay === undefined ? 0n : wallUs(longestDelay.startMs),
      onsets: stages.onsets
        .recent(nowMs)
        .map(({ kind, peer = 0n, startMs }) => ({ kind, peerId: peer, timeUs: wallUs(startMs) })),
      delayMedianUs: microseconds(shortages.delayMedianMs),
      delayMaxUs: microseconds(shortages.delayMaxMs),
      cpuLimitMillicores: BigInt(this.#ports.cpuLimit?.millicores ?? 0),
      cpuThrottledPercent: BigInt(Math.round(100 * (this.#ports.cpuLimit?.throttledShare() ?? 0))),
      resources: {
        cpuWaitPercent: BigInt(shortages.cpuWaitPercent),
        syncMedianUs: microseconds(syncs.latestMedianMs),
        memoryPressure: shortages.memoryPressure ?? "",
      },
      ...Object.assign({}, ...this.#fieldProviders.map((fields) => fields())),
      peers: otherMembers.ids.map((id) => {
        const status = this.#ports.network?.status(id);
        const link = this.#dependencies.availability.peers.find((peer) => peer.id === id);
        return PeerCondition.create({
          memberId: id,
          connected: status?.isConnected === true,
          connectError: status?.connectError?.slice(0, connectErrorLengthMax) ?? "",
          rejected: status?.isTurnedAway === true,
          roundTripUs: microseconds(status?.roundTripMs ?? 0),
          clockDifferenceUs: microseconds(status?.clockDifferenceMs ?? 0),
          link: link && {
            state: link.state,
            roundTripUs: microseconds(link.roundTripMs ?? 0),
            receiving: link.isReceiving,
            refusing: link.isRefusing,
            ...(hasReportedShortage(link, reportedMs) && {
              starved: { hasCpuLimit: link.status?.isUnlimited !== true, ageUs: microseconds(link.ageMs) },
            }),
          },
        });
      }),
    });
  }

  #hasUnappliedMemberChange(): boolean {
    const { log, progress } = this.#dependencies;
    for (let index = progress.applied.index + 1; index <= log.lastIndex; index++)
      if ((log.at(index as LogIndex)?.kind ?? "normal") !== "normal") return true;
    return false;
  }

  /**
   * The conditions of all members, this one's first. With `isPatient`, it waits longer for a peer that is short of CPU
   * time.
   */
  async all({ isPatient: waitsForStarvedPeers = false } = {}): Promise<readonly MemberCondition[]> {
    const { otherMembers, state, availability } = this.#dependencies;
    const usesLongTimeout =
      waitsForStarvedPeers && availability.peers.some((peer) => hasReportedShortage(peer, shortageMs));
    const options = usesLongTimeout ? { timeoutMs: starvedResponseMs } : {};
    const responses = await otherMembers.requestAll(
      PeerRequestKind.condition,
      new Uint8Array(0),
      MemberCondition,
      options,
    );
    return [
      this.own(),
      ...otherMembers.ids.map((id) => {
        const found = responses.find(({ member }) => member === id);
        if (found !== undefined) return found.response;
        const learner = state.membership.get(id)?.isLearner === true;
        return MemberCondition.create({ memberId: id, memberName: otherMembers.nameOf(id), learner, silent: true });
      }),
    ];
  }
}
