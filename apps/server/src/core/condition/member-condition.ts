import type { Clock, MemberId, PeerNetwork } from "@quorate/common";
import type { WatchStats } from "@quorate/mvcc";
import { MemberCondition, PeerCondition } from "@quorate/proto";
import { databaseBytesOf, type MemberState } from "@quorate/state-machine";
import { buildVersion } from "../../ports/build-version.js";
import type { CpuLimit } from "../../ports/cpu-limit.js";
import type { MemoryGauge } from "../contract/core-options.js";
import type { LinkSummary } from "../contract/link-state.js";
import type { Progress } from "../contract/progress.js";
import type { Stall } from "../contract/stall.js";
import type { Leadership } from "../lead/leadership.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import { microseconds } from "../tracing/microseconds.js";
import type { Stages } from "../tracing/stages.js";
import { cpuWaitPercentMin } from "./disk-speed.js";
import { LeaderHistory } from "./leader-history.js";
import { TickDelays } from "./tick-delays.js";

/** The longest delay is kept for each of these pieces of the last minute. */
const pieceMs = 10_000;
const pieces = 6;
/** The probe that measured the reported round-trip time began at most this long ago. */
const probeAgeMaxMs = 10_000;
/** A shortage of CPU time or memory counts for this long. */
const shortageMs = 10_000;
/** A tick that is late by less than this, or has lost less time, is scheduling noise. */
const stalledMsMin = 50;
/** A peer's last report of a shortage is passed on for this long. */
const reportedMs = 600_000;
/** A peer that is short of CPU time gets this long to tell its condition. */
const starvedAnswerMs = 2500;

/** What fault masking has measured. `status` is the peer's last report, which has arrived `ageMs` ago. */
type PeerView = LinkSummary &
  Readonly<{ id: MemberId; grade: string; isPrompt: boolean; ageMs: number }> &
  Readonly<{ status: Readonly<{ isThrottled: boolean; isUnlimited: boolean }> | undefined }>;
type Measurements = Readonly<{
  peers: readonly PeerView[];
  lostCpuMs: number;
  isStarved: boolean;
}>;

type ConditionParts = Readonly<{
  state: MemberState;
  progress: Progress;
  leadership: Leadership;
  stall: Pick<Stall, "waitMs" | "longestWaitMs">;
  stages: Stages;
  questions: PeerQuestions;
  others: OtherMembers;
  hub: { stats(): WatchStats };
  availability: Measurements;
}>;
type ConditionPorts = Readonly<{
  clock: Clock;
  network?: PeerNetwork | undefined;
  cpuLimit?: CpuLimit | undefined;
  memoryGauge?: MemoryGauge | undefined;
  hasRoom?: (() => boolean) | undefined;
}>;

/** Knows how this member is, and asks the others how they are. */
export class MemberConditions {
  readonly leaders: LeaderHistory;
  readonly #parts: ConditionParts;
  readonly #ports: ConditionPorts;
  readonly #quotaBytes: number;
  readonly #busy = Array.from({ length: pieces }, () => ({ piece: -1, ms: 0 }));
  readonly #delays = new TickDelays();
  readonly #included: (() => Partial<MemberCondition>)[] = [];
  readonly #pressureAtMs = { high: Number.NEGATIVE_INFINITY, critical: Number.NEGATIVE_INFINITY };
  #tickDueMs: number | undefined;

  constructor(parts: ConditionParts, options: { store: { quotaBytes: number | undefined } }, ports: ConditionPorts) {
    this.#parts = parts;
    this.#ports = ports;
    this.leaders = new LeaderHistory(parts.state.member, ports);
    this.#quotaBytes = options.store.quotaBytes ?? 0;
    parts.questions.register(PeerQuestion.condition, async () => MemberCondition.encode(this.own()));
  }

  /** Adds the fields of a feature to this member's condition. */
  include(fields: () => Partial<MemberCondition>): void {
    this.#included.push(fields);
  }

  /** The clock of the core ticks. When that is late, the thread was busy with something else. */
  ticked(nextInMs: number): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const lateMs = nowMs - (this.#tickDueMs ?? nowMs);
    this.#tickDueMs = nowMs + nextInMs;
    const { lostCpuMs } = this.#parts.availability;
    const lostMs = lostCpuMs < stalledMsMin ? 0 : lostCpuMs;
    this.#delays.add(nowMs, lateMs, lostMs);
    this.#noteInterruptions(nowMs, { lateMs, lostMs });
    const pressure = this.#ports.memoryGauge?.pressure() ?? "none";
    if (pressure !== "none") this.#pressureAtMs[pressure] = nowMs;
    const piece = Math.floor(nowMs / pieceMs);
    const slot = this.#busy[piece % pieces] as { piece: number; ms: number };
    if (slot.piece !== piece) slot.ms = 0;
    slot.piece = piece;
    slot.ms = Math.max(slot.ms, lateMs);
  }

  own(): MemberCondition {
    const { state, progress, leadership, stall, stages, hub, others } = this.#parts;
    const syncs = stages.syncs();
    const watches = hub.stats();
    const nowMs = this.#ports.clock.monotonicMs();
    const oldest = Math.floor(nowMs / pieceMs) - pieces;
    const busy = this.#busy.filter(({ piece }) => piece > oldest).map(({ ms }) => ms);
    return MemberCondition.create({
      memberId: state.member,
      memberName: others.nameOf(state.member),
      version: buildVersion(),
      leader: leadership.isLeader,
      learner: state.membership.get(state.member)?.isLearner === true,
      raftTerm: BigInt(progress.applied.term),
      committedIndex: BigInt(progress.commit),
      appliedIndex: BigInt(progress.applied.index),
      syncs: BigInt(syncs.count),
      syncMedianUs: microseconds(syncs.medianMs),
      syncMaxUs: microseconds(syncs.maxMs),
      databaseBytes: BigInt(databaseBytesOf(state.mvcc)),
      quotaBytes: BigInt(this.#quotaBytes),
      slowWatchers: BigInt(watches.slowWatchers),
      pendingEvents: BigInt(watches.pendingEvents),
      diskFull: this.#ports.hasRoom?.() === false,
      diskWaitUs: microseconds(stall.waitMs),
      diskWaitMaxUs: microseconds(stall.longestWaitMs),
      busyMaxUs: microseconds(Math.max(0, ...busy)),
      delayMedianUs: microseconds(this.#delays.since(nowMs - pieces * pieceMs).medianMs),
      delayMaxUs: microseconds(this.#delays.since(nowMs - probeAgeMaxMs).maxMs),
      cpuLimitMillicores: BigInt(this.#ports.cpuLimit?.millicores ?? 0),
      cpuThrottledPercent: BigInt(Math.round(100 * (this.#ports.cpuLimit?.throttledShare() ?? 0))),
      resources: {
        cpuWaitPercent: BigInt(this.#cpuWaitPercent(nowMs)),
        syncMedianUs: microseconds(syncs.latestMedianMs),
        memoryPressure:
          (["critical", "high"] as const).find((one) => nowMs - this.#pressureAtMs[one] < shortageMs) ?? "",
      },
      ...Object.assign({}, ...this.#included.map((fields) => fields())),
      peers: others.ids.map((id) => {
        const status = this.#ports.network?.status(id);
        const link = this.#parts.availability.peers.find((peer) => peer.id === id);
        return PeerCondition.create({
          memberId: id,
          connected: status?.isConnected === true,
          roundTripUs: microseconds(status?.roundTripMs ?? 0),
          clockDifferenceUs: microseconds(status?.clockDifferenceMs ?? 0),
          link: link && {
            state: link.state,
            roundTripUs: microseconds(link.roundTripMs ?? 0),
            receiving: link.isReceiving,
            refusing: link.isRefusing,
            ...(isStarved(link, reportedMs) && {
              starved: { hasCpuLimit: link.status?.isUnlimited !== true, ageUs: microseconds(link.ageMs) },
            }),
          },
        });
      }),
    });
  }

  /** How all members are, this one first. @param options `isPatient`: waits longer if one is short of CPU time. */
  async all({ isPatient = false } = {}): Promise<readonly MemberCondition[]> {
    const { others, state, availability } = this.#parts;
    const options =
      isPatient && availability.peers.some((peer) => isStarved(peer, shortageMs)) ? { timeoutMs: starvedAnswerMs } : {};
    const answers = await others.ask(PeerQuestion.condition, new Uint8Array(0), MemberCondition, options);
    return [
      this.own(),
      ...others.ids.map((id) => {
        const found = answers.find(({ member }) => member === id);
        if (found !== undefined) return found.answer;
        const learner = state.membership.get(id)?.isLearner === true;
        return MemberCondition.create({ memberId: id, memberName: others.nameOf(id), learner, silent: true });
      }),
    ];
  }

  #noteInterruptions(nowMs: number, { lateMs, lostMs }: { lateMs: number; lostMs: number }): void {
    const { stages, leadership, availability } = this.#parts;
    const { interruptions } = stages;
    interruptions.ticked(nowMs, leadership.leader);
    const isShort = lostMs > 0 && (availability.isStarved || this.#cpuWaitPercent(nowMs) >= cpuWaitPercentMin);
    if (isShort || this.#ports.cpuLimit?.isThrottled === true) interruptions.add("starved");
    else if (lateMs >= stalledMsMin) interruptions.add("stalled");
    for (const { id, grade, isPrompt, isRefusing } of availability.peers) {
      if (isRefusing) interruptions.add("peer-stopped", id);
      else if (grade === "cut") interruptions.add("link-cut", id);
      else if (grade === "slow" || !isPrompt) interruptions.add("link-late", id);
    }
  }

  #cpuWaitPercent(nowMs: number): number {
    return Math.round((100 * this.#delays.lostSince(nowMs - shortageMs)) / shortageMs);
  }
}

function isStarved({ status, ageMs, isRefusing }: PeerView, withinMs: number): boolean {
  return status?.isThrottled === true && !isRefusing && ageMs < withinMs;
}
