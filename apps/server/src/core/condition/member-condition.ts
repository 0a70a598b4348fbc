import type { Clock, MemberId, PeerNetwork } from "@quorate/common";
import type { WatchStats } from "@quorate/mvcc";
import { MemberCondition, PeerCondition } from "@quorate/proto";
import { databaseBytesOf, type MemberState } from "@quorate/state-machine";
import { buildVersion } from "../../ports/build-version.js";
import type { CpuLimit } from "../../ports/cpu-limit.js";
import type { LinkSummary } from "../contract/link-state.js";
import type { Progress } from "../contract/progress.js";
import type { Stall } from "../contract/stall.js";
import type { Leadership } from "../lead/leadership.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import { microseconds } from "../tracing/microseconds.js";
import type { Stages } from "../tracing/stages.js";
import { LeaderHistory } from "./leader-history.js";
import { TickDelays } from "./tick-delays.js";

/** The longest delay is kept for each of these pieces of the last minute. */
const pieceMs = 10_000;
const pieces = 6;
/** The probe that measured the reported round-trip time began at most this long ago. */
const probeAgeMaxMs = 10_000;

type ConditionParts = Readonly<{
  state: MemberState;
  progress: Progress;
  leadership: Leadership;
  stall: Pick<Stall, "waitMs" | "longestWaitMs">;
  stages: Stages;
  questions: PeerQuestions;
  others: OtherMembers;
  hub: { stats(): WatchStats };
  linkTo(peer: MemberId): LinkSummary | undefined;
}>;
type ConditionPorts = Readonly<{
  clock: Clock;
  network?: PeerNetwork | undefined;
  cpuLimit?: CpuLimit | undefined;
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
    this.#delays.add(nowMs, lateMs);
    const { stages, leadership } = this.#parts;
    const isThrottled = this.#ports.cpuLimit?.isThrottled === true;
    stages.interruptions.ticked(nowMs, { lateMs, isThrottled, hasLeader: leadership.leader !== undefined });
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
      ...Object.assign({}, ...this.#included.map((fields) => fields())),
      peers: others.ids.map((id) => {
        const status = this.#ports.network?.status(id);
        const link = this.#parts.linkTo(id);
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
          },
        });
      }),
    });
  }

  /** How all members are, this one first. */
  async all(): Promise<readonly MemberCondition[]> {
    const { others, state } = this.#parts;
    const answers = await others.ask(PeerQuestion.condition, new Uint8Array(0), MemberCondition);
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
}
