import type { Clock, Logger } from "@quorate/common";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";
import type { Proposals } from "./proposals.js";

/**
 * Raises the NOSPACE alarm when this member's database exceeds its quota. It stops writes in the whole cluster until it
 * is disarmed.
 */
export class SpaceAlarm {
  readonly #state: MemberState;
  readonly #proposals: Proposals;
  readonly #live: Readonly<{ quotaBytes: number | undefined }>;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The alarm is not proposed again until it is applied, or until this time, when its proposal counts as lost. */
  #pendingUntilMs = -Infinity;

  constructor(
    dependencies: { state: MemberState; proposals: Proposals; live: Readonly<{ quotaBytes: number | undefined }> },
    options: { requestTimeoutMs: number },
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#state = dependencies.state;
    this.#proposals = dependencies.proposals;
    this.#live = dependencies.live;
    this.#timeoutMs = options.requestTimeoutMs;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  raise(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#pendingUntilMs) return;
    this.#pendingUntilMs = nowMs + this.#timeoutMs;
    this.#logger.warn("message exceeded backend quota; raising alarm", { "quota-size-bytes": this.#live.quotaBytes });
    const alarm = { action: AlarmAction.ACTIVATE, memberID: this.#state.member, alarm: AlarmType.NOSPACE };
    this.#proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode(alarm));
  }

  /** Called after each alarm entry, because the next entry of the same batch may clear the alarm. */
  applied(): void {
    if (this.#state.alarms.isActive(AlarmType.NOSPACE)) this.#pendingUntilMs = -Infinity;
  }
}
