import { AlarmType } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";

/** Before 3.6, how etcd applies entries depends on the last change of the alarms, not on the alarms that are active. */
export type AlarmOrder = Readonly<{
  /** NOSPACE and CORRUPT were both active, and one of them still is. */
  isAlarmHalfCleared: boolean;
  /** Both are active, and NOSPACE was raised last. */
  isCorruptOverridden: boolean;
}>;

/** `isFull` stands for the NOSPACE alarm, and `isCorrupt` for CORRUPT. */
type ActiveAlarms = Readonly<{ isFull: boolean; isCorrupt: boolean }>;

/**
 * Tracks the order in which alarms change, and which members restart while one is active. A cluster that migrates from
 * etcd needs both to apply entries as its etcd members do.
 */
export class AlarmHistory {
  readonly #state: MemberState;
  #active: ActiveAlarms;
  #order: AlarmOrder = { isAlarmHalfCleared: false, isCorruptOverridden: false };

  constructor(state: MemberState) {
    this.#state = state;
    this.#active = this.#read();
  }

  /** Records the current alarms. It must be called between any two changes of them. */
  update(): AlarmOrder {
    const [before, now] = [this.#active, this.#read()];
    if (before.isFull === now.isFull && before.isCorrupt === now.isCorrupt) return this.#order;
    this.#active = now;
    this.#order = {
      isAlarmHalfCleared: before.isFull && before.isCorrupt && now.isFull !== now.isCorrupt,
      isCorruptOverridden: before.isCorrupt && now.isCorrupt && now.isFull,
    };
    this.#state.compatibility.forgetRestarts();
    return this.#order;
  }

  /** etcd publishes its attributes at every start, so the log shows restarts. */
  recordPublish(member: bigint, index: number): void {
    this.update();
    const { isFull, isCorrupt } = this.#active;
    // etcd's request IDs begin with the low 16 bits of the proposer's member ID, so those bits identify the member.
    if (isFull || isCorrupt) this.#state.compatibility.recordRestart(Number(member & 0xffffn), index);
  }

  /** Whether the member that proposed a request has restarted since the alarms last changed. */
  hasProposerRestarted(requestId: bigint, index: number): boolean {
    return this.#state.compatibility.hasRestarted(Number(requestId >> 48n), index);
  }

  #read(): ActiveAlarms {
    const { alarms } = this.#state;
    return { isFull: alarms.isActive(AlarmType.NOSPACE), isCorrupt: alarms.isActive(AlarmType.CORRUPT) };
  }
}
