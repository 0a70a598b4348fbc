import { AlarmType } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { type FromCore, type ApiState, isSameState } from "../contract/core-link.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import { quotaUsage } from "../contract/quota-usage.js";
import type { ServiceStatus } from "../contract/service-level.js";
import type { StallCause } from "../contract/stall.js";
import type { Leadership } from "./leadership.js";
import type { MemoryGauge } from "../contract/core-options.js";

type ReportDependencies = Readonly<{
  state: MemberState;
  progress: ApplyProgress;
  leadership: Leadership;
  /**
   * `service`: whether clients are sent to other members. `hidesLeader`: a long disk stall makes this member act as if
   * it had no leader.
   */
  availability: Readonly<{ service: ServiceStatus; hidesLeader: boolean }>;
  /** `cause` is set while this member's disk is stalled. */
  stall: Readonly<{ cause: StallCause | undefined }>;
  emit(message: FromCore): void;
}>;

/** Sends the API layer the state that it needs to validate requests, whenever that state has changed. */
export class ApiStateReporter {
  readonly #dependencies: ReportDependencies;
  readonly #live: Readonly<{ quotaBytes: number | undefined }>;
  readonly #hasFreeSpace: () => boolean;
  readonly #memory: MemoryGauge | undefined;
  #lastReported: ApiState | undefined;

  constructor(
    dependencies: ReportDependencies,
    live: Readonly<{ quotaBytes: number | undefined }>,
    ports: { hasFreeSpace?: (() => boolean) | undefined; memoryGauge?: MemoryGauge | undefined },
  ) {
    this.#memory = ports.memoryGauge;
    this.#dependencies = dependencies;
    this.#live = live;
    this.#hasFreeSpace = ports.hasFreeSpace ?? (() => true);
  }

  report(): void {
    const { progress, leadership, availability, stall } = this.#dependencies;
    const { membership, member, mvcc, auth, alarms } = this.#dependencies.state;
    const state: ApiState = {
      leader: availability.hidesLeader ? undefined : leadership.leader,
      isLearner: membership.get(member)?.isLearner ?? false,
      isAuthEnabled: auth.isEnabled,
      databaseBytes: quotaUsage(mvcc, progress),
      quotaBytes: this.#live.quotaBytes,
      applyBacklog: progress.backlog,
      hasFreeSpace: this.#hasFreeSpace(),
      hasMemory: this.#memory?.pressure() !== "critical",
      // A halted member has stopped applying entries because of corruption.
      isImpaired: stall.cause !== undefined || progress.halt !== undefined || alarms.isActive(AlarmType.CORRUPT),
      service: availability.service,
      hasMemoryPressure: (this.#memory?.pressure() ?? "none") !== "none",
    };
    if (this.#lastReported !== undefined && isSameState(this.#lastReported, state)) return;
    this.#lastReported = state;
    this.#dependencies.emit({ kind: "state", state });
  }
}
