import type { LogFields, Logger } from "@quorate/common";
import { type AlarmMember, AlarmType } from "@quorate/proto";
import type { AlarmTable } from "@quorate/state-machine";

/** Logs alarms when they begin and end, with etcd's messages. Repeating an active alarm logs nothing. */
export class AlarmLog {
  readonly #logger: Logger;
  #active: readonly AlarmMember[];

  constructor(alarms: AlarmTable, ports: { logger: Logger }) {
    this.#logger = ports.logger;
    this.#active = alarms.list(AlarmType.NONE);
  }

  /** An alarm request has been applied. */
  applied(alarms: AlarmTable, requester: LogFields): void {
    const before = this.#active;
    this.#active = alarms.list(AlarmType.NONE);
    this.#logMissing("alarm raised", this.#active, before, requester);
    this.#logMissing("alarm disarmed", before, this.#active, requester);
  }

  #logMissing(
    message: string,
    alarms: readonly AlarmMember[],
    others: readonly AlarmMember[],
    requester: LogFields,
  ): void {
    for (const { alarm, memberID } of alarms) {
      if (others.some((other) => other.alarm === alarm && other.memberID === memberID)) continue;
      const name = Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0] ?? String(alarm);
      this.#logger.warn(message, { alarm: name, from: memberID.toString(16), ...requester });
    }
  }
}
