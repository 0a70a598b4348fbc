import type { Clock, Logger, MemberId } from "@quorate/common";
import type { Leadership } from "@quorate/core/lead";
import { isVerified } from "@quorate/core/origin";
import type { Proposals } from "@quorate/core/propose";
import type { DataOrigin } from "@quorate/datadir";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";

/** A proposal can be dropped, for example during a leadership transfer. */
const retryMs = 1000;

type OrphanedAlarmsDependencies = Readonly<{
  state: Pick<MemberState, "alarms" | "membership" | "compatibility">;
  leadership: Pick<Leadership, "isLeader">;
  proposals: Pick<Proposals, "proposeInternal">;
  /** The restore or import from etcd that the member's data came from, if any. */
  origin: DataOrigin | undefined;
}>;

/**
 * Disarms the alarms of members that the cluster does not have: those of removed members, and those
 * that restored or imported data brought from another cluster. An alarm that a client raises under
 * an arbitrary ID stays, as in etcd.
 *
 * The leader proposes ordinary alarm requests. Changing apply or the restored files instead would make members diverge
 * if they run different releases, or were restored by different ones.
 */
export class OrphanedAlarms {
  readonly #dependencies: OrphanedAlarmsDependencies;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  /** IDs that alarms in restored or imported data name. Undefined until the log has been applied. */
  #inherited: Set<bigint> | undefined;
  /** The alarms whose disarming was last proposed, as one string, and when that was. */
  #proposed = { alarms: "", atMs: 0 };

  constructor(dependencies: OrphanedAlarmsDependencies, ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#dependencies = dependencies;
    this.#ports = ports;
    // Data is unverified only from its restore or import until it is first served. Later starts inherit no alarms.
    if (isVerified(dependencies.origin)) this.#inherited = new Set();
  }

  /** Call it only while this member has applied an entry of the current term. */
  check(): void {
    const { state, leadership, proposals } = this.#dependencies;
    this.#inherited ??= new Set(state.alarms.list(AlarmType.NONE).map(({ memberID }) => memberID));
    if (state.alarms.isEmpty || !leadership.isLeader || !state.compatibility.mayDisarmAlarms) return;
    const orphans = state.alarms.list(AlarmType.NONE).filter(({ memberID }) => this.#isGone(memberID as MemberId));
    const alarms = orphans.map(({ memberID, alarm }) => `${memberID}/${alarm}`).join();
    const nowMs = this.#ports.clock.monotonicMs();
    if (alarms === this.#proposed.alarms && nowMs - this.#proposed.atMs < retryMs) return;
    this.#proposed = { alarms, atMs: nowMs };
    for (const { memberID, alarm } of orphans) {
      const fields = { "member-id": memberID.toString(16) };
      this.#ports.logger.warn("disarming the alarm of a member that is not in the cluster", fields);
      proposals.proposeInternal(
        EntryField.alarm,
        AlarmRequest.encode({ action: AlarmAction.DEACTIVATE, memberID, alarm }),
      );
    }
  }

  /** ID 0 names no member: the alarm is about the whole cluster. */
  #isGone(id: MemberId): boolean {
    const { membership } = this.#dependencies.state;
    if (id === 0n || membership.get(id) !== undefined) return false;
    return membership.isRemoved(id) || this.#inherited?.has(id) === true;
  }
}
