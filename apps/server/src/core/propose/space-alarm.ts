import type { Logger } from "@quorate/common";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";
import type { Proposals } from "./proposals.js";

/**
 * Raises the alarm when this member's database is full: writes stop in the whole cluster until
 * somebody disarms it.
 */
export class SpaceAlarm {
  readonly #state: MemberState;
  readonly #proposals: Proposals;
  readonly #quotaBytes: number | undefined;
  readonly #logger: Logger;
  /** The alarm is on its way through the log: it need not be raised once more. */
  #isProposed = false;

  constructor(
    parts: { state: MemberState; proposals: Proposals },
    options: { quotaBytes: number | undefined },
    ports: { logger: Logger },
  ) {
    this.#state = parts.state;
    this.#proposals = parts.proposals;
    this.#quotaBytes = options.quotaBytes;
    this.#logger = ports.logger;
  }

  raise(): void {
    if (this.#isProposed) return;
    this.#isProposed = true;
    this.#logger.warn("message exceeded backend quota; raising alarm", { "quota-size-bytes": this.#quotaBytes });
    const alarm = { action: AlarmAction.ACTIVATE, memberID: this.#state.member, alarm: AlarmType.NOSPACE };
    this.#proposals.proposeOwn(EntryField.alarm, AlarmRequest.encode(alarm));
  }

  /** Entries have been applied, the alarm perhaps among them. */
  applied(): void {
    if (this.#isProposed && this.#state.alarms.isActive(AlarmType.NOSPACE)) this.#isProposed = false;
  }
}
