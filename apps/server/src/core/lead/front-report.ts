import { AlarmType } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { type FromCore, type FrontState, isSameState } from "../contract/core-link.js";
import type { Progress } from "../contract/progress.js";
import { quotaUsage } from "../contract/quota-usage.js";
import type { Service } from "../contract/service-level.js";
import type { StallCause } from "../contract/stall.js";
import type { Leadership } from "./leadership.js";
import type { MemoryGauge } from "../contract/core-options.js";

type ReportParts = Readonly<{
  state: MemberState;
  progress: Progress;
  leadership: Leadership;
  availability: Readonly<{ service: Service; hidesLeader: boolean }>;
  stall: Readonly<{ cause: StallCause | undefined }>;
  emit(message: FromCore): void;
}>;

/** Sends the API layer the state that it needs to validate requests, whenever that state has changed. */
export class FrontReport {
  readonly #parts: ReportParts;
  readonly #quotaBytes: number | undefined;
  readonly #hasRoom: () => boolean;
  readonly #memory: MemoryGauge | undefined;
  #told: FrontState | undefined;

  constructor(
    parts: ReportParts,
    options: { quotaBytes: number | undefined },
    ports: { hasRoom?: (() => boolean) | undefined; memoryGauge?: MemoryGauge | undefined },
  ) {
    this.#memory = ports.memoryGauge;
    this.#parts = parts;
    this.#quotaBytes = options.quotaBytes;
    this.#hasRoom = ports.hasRoom ?? (() => true);
  }

  tell(): void {
    const { progress, leadership, availability, stall } = this.#parts;
    const { membership, member, mvcc, auth, alarms } = this.#parts.state;
    const state: FrontState = {
      leader: availability.hidesLeader ? undefined : leadership.leader,
      isLearner: membership.get(member)?.isLearner ?? false,
      needsCallers: auth.isEnabled,
      databaseBytes: quotaUsage(mvcc, progress),
      quotaBytes: this.#quotaBytes,
      applyBacklog: progress.backlog,
      hasRoom: this.#hasRoom(),
      hasMemory: this.#memory?.pressure() !== "critical",
      isImpaired: stall.cause !== undefined || progress.halt !== undefined || alarms.isActive(AlarmType.CORRUPT),
      service: availability.service,
      hasPressure: (this.#memory?.pressure() ?? "none") !== "none",
    };
    if (this.#told !== undefined && isSameState(this.#told, state)) return;
    this.#told = state;
    this.#parts.emit({ kind: "state", state });
  }
}
