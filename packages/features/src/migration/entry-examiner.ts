import type { Logger } from "@quorate/common";
import { type EtcdDifference, etcdDifference } from "@quorate/common/internal";
import { readConfChange } from "@quorate/core/wire";
import { translateV2Request, V2Keyspace } from "@quorate/datadir/internal";
import type { InternalRaftRequest } from "@quorate/proto";
import { decodeConfChange, type Entry } from "@quorate/raft";
import {
  decodeMemberChanges,
  EntryField,
  type EtcdApplyOverrides,
  findMemberChangeError,
  type MemberState,
  viewEntry,
} from "@quorate/state-machine";
import { AlarmHistory, type AlarmOrder } from "./alarm-history.js";
import { findDifference, findWaivedChecks } from "./find-difference.js";
import { readEntry } from "./read-entry.js";

/** With more v2 keys than this, further v2 requests are not tracked. */
const v2KeysMax = 100_000;

/**
 * etcd releases apply a few entries differently, and the members of a cluster that migrates from etcd must all agree.
 * This class examines each committed entry before it is applied, and returns overrides (a ruling) that make apply
 * behave as the etcd members' release does. If the release is unknown, or the members' releases disagree, the entry is
 * applied as by 3.7.1, and the comparison of hashes shows whether any data differs.
 *
 * Such an entry is recorded as unreplayable: a member that joins later must get a snapshot instead of it.
 */
export class EntryExaminer {
  readonly #state: MemberState;
  readonly #logger: Pick<Logger, "error">;
  readonly #alarms: AlarmHistory;
  readonly #v2 = new V2Keyspace();
  #v2KeyCount = 0;

  constructor(state: MemberState, logger: Pick<Logger, "error">) {
    this.#state = state;
    this.#logger = logger;
    this.#alarms = new AlarmHistory(state);
  }

  /** The order of the latest alarm changes, on which apply depends in etcd before 3.6. */
  get alarmOrder(): AlarmOrder {
    return this.#alarms.update();
  }

  /** A key that the log has written through the v2 API and has not deleted again. */
  findV2Key(): string | undefined {
    const { keys } = this.#v2;
    this.#v2KeyCount = keys.length;
    return keys[0];
  }

  /** Whether some release of the cluster's version may apply the entry differently. */
  dependsOnRelease({ kind, data }: Entry): boolean {
    const state = this.#state;
    const usesOlderBehavior = (difference: EtcdDifference): boolean =>
      state.compatibility.mayHaveOlderBehaviour(difference);
    if (kind !== "normal") {
      return (
        usesOlderBehavior(etcdDifference.learnerUpdate) && state.membership.list().some(({ isLearner }) => isLearner)
      );
    }
    const request = readEntry(data)?.request;
    return (
      request !== undefined && findDifference(state, request, { ...this.alarmOrder, usesOlderBehavior }) !== undefined
    );
  }

  /** @returns undefined for an entry that is applied as by 3.7.1. */
  examine(entry: Entry): EtcdApplyOverrides | undefined {
    const { kind, data, index } = entry;
    if (kind !== "normal") return this.#examineChange(entry);
    if (data.length === 0) return undefined;
    if (viewEntry(data).field === EntryField.v2) return this.#trackV2Request(entry);
    const read = readEntry(data);
    if (read === undefined) return this.#skip(index);
    const ruling = this.#examineRequest(read.request, index);
    // `normalized` is set if the entry had to be rewritten into a form that this member can apply.
    if (read.normalized === undefined) return ruling;
    // A member that is not migrating could not apply the entry.
    this.#state.compatibility.recordUnreplayable(index);
    return { ...ruling, data: read.normalized };
  }

  #examineRequest(request: InternalRaftRequest, index: number): EtcdApplyOverrides | undefined {
    const state = this.#state;
    const { compatibility } = state;
    const { alarmOrder } = this;
    this.#recordPublish(request, index);
    const mayBeOlder = (difference: EtcdDifference): boolean => compatibility.behaviourOf(difference) !== "current";
    const found = findDifference(state, request, { ...alarmOrder, usesOlderBehavior: mayBeOlder });
    if (found === undefined) return undefined;
    compatibility.recordUnreplayable(index);
    // An etcd that restarted during an alarm checks permissions again. Follow the member that proposed the request.
    const checksPermissions = this.#alarms.hasProposerRestarted(request.header?.ID ?? 0n, index);
    const usesOlderBehavior = (difference: EtcdDifference): boolean =>
      compatibility.behaviourOf(difference) === "older" &&
      !(checksPermissions && difference === etcdDifference.noSpacePermission);
    if (found.difference === etcdDifference.rootRevoke && usesOlderBehavior(found.difference))
      return { rejection: found.fault };
    // `waived` lists the checks that the older release does not make, and that apply must therefore skip.
    return { waived: findWaivedChecks(state, request, { ...alarmOrder, usesOlderBehavior }) };
  }

  /**
   * After an update of its URLs, older releases list a learner as a voter, although it stays a
   * learner in Raft. They refuse to promote it, and do not count it against the limit of learners.
   */
  #examineChange({ kind, data, index }: Entry): EtcdApplyOverrides | undefined {
    const { membership, compatibility } = this.#state;
    const [change] = decodeMemberChanges(readConfChange(decodeConfChange(kind, data)).change);
    const behaviour = compatibility.behaviourOf(etcdDifference.learnerUpdate);
    if (change?.kind === "update") {
      const isOfLearner = membership.get(change.record.id)?.isLearner === true;
      if (!isOfLearner || behaviour === "current" || findMemberChangeError(membership, change)) return undefined;
      compatibility.recordUnreplayable(index);
      if (behaviour === "older") compatibility.recordMislistedLearner(change.record.id, index);
      return undefined;
    }
    const learnersListedAsVoters = compatibility.mislistedLearners(index);
    if (learnersListedAsVoters.length === 0) return undefined;
    compatibility.recordUnreplayable(index);
    const isRefused = change?.kind === "promote" && learnersListedAsVoters.includes(change.id);
    return isRefused
      ? { rejection: { code: "server/member-not-learner" } }
      : { extraLearners: learnersListedAsVoters.length };
  }

  /** Skips an entry that cannot be decoded. The comparison of hashes shows whether it has changed any keys in etcd. */
  #skip(index: number): EtcdApplyOverrides {
    this.#logger.error("skipped a log entry that cannot be decoded", { index });
    this.#state.compatibility.recordUnreplayable(index);
    return { rejection: { code: "server/migrating", reason: "a request that cannot be decoded" } };
  }

  #trackV2Request({ data, index }: Entry): undefined {
    if (this.#v2KeyCount < v2KeysMax) this.#v2.apply(data);
    const request = translateV2Request(data);
    if (typeof request === "object") this.#recordPublish(request, index);
  }

  /** A member publishes its attributes at every start, so such a request shows a restart. */
  #recordPublish({ clusterMemberAttrSet }: Partial<InternalRaftRequest>, index: number): void {
    if (clusterMemberAttrSet !== undefined) this.#alarms.recordPublish(clusterMemberAttrSet.memberID, index);
  }
}
