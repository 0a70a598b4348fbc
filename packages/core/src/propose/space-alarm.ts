import type { Clock, Logger } from "@quorate/common";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { databaseBytesOf, EntryField, type MemberState } from "@quorate/state-machine";
import type { LiveOptions } from "../contract/live-options.js";
import type { Proposals } from "./proposals.js";

/** For this long after the quota was raised, a thread that serves clients may still request an alarm for the old one. */
const staleQuotaMs = 500;

/**
 * Raises the NOSPACE alarm when this member's database exceeds its quota. It stops writes in the whole cluster until it
 * is disarmed.
 */
export class SpaceAlarm {
  readonly #state: MemberState;
  readonly #proposals: Proposals;
  readonly #live: LiveOptions;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The alarm is not proposed again until it is applied, or until this time, when its proposal counts as lost. */
  #pendingUntilMs = -Infinity;
  /** The quota for which this member has last proposed the alarm. */
  #raisedForBytes = Infinity;

  constructor(
    dependencies: { state: MemberState; proposals: Proposals; live: LiveOptions },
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
    if (nowMs < this.#pendingUntilMs || nowMs < this.#live.quotaRaisedAtMs + staleQuotaMs) return;
    this.#raisedForBytes = this.#live.quotaBytes ?? Infinity;
    this.#pendingUntilMs = nowMs + this.#timeoutMs;
    this.#logger.warn("message exceeded backend quota; raising alarm", { "quota-size-bytes": this.#live.quotaBytes });
    this.#propose(AlarmAction.ACTIVATE);
  }

  /** Called after each alarm entry, because the next entry of the same batch may clear the alarm. */
  applied(): void {
    const { alarms, member, mvcc } = this.#state;
    if (!alarms.isActive(AlarmType.NOSPACE)) return;
    this.#pendingUntilMs = -Infinity;
    // A member that was behind or cut off may have proposed its alarm before it learned of a higher quota.
    const isOutdated = (this.#live.quotaBytes ?? Infinity) > Math.max(this.#raisedForBytes, databaseBytesOf(mvcc));
    if (!isOutdated || !alarms.list(AlarmType.NOSPACE).some(({ memberID }) => memberID === member)) return;
    this.#raisedForBytes = Infinity;
    this.#propose(AlarmAction.DEACTIVATE);
  }

  #propose(action: AlarmRequest["action"]): void {
    const alarm = { action, memberID: this.#state.member, alarm: AlarmType.NOSPACE };
    this.#proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode(alarm));
  }
}
