import { type EtcdDifference, etcdDifference, fixedIn, type LogIndex } from "@quorate/common";
import { readV2Write, whyUnsafeProposal } from "@quorate/datadir";
import { AlarmType, InternalRaftRequest } from "@quorate/proto";
import { decodeConfChange, type Entry } from "@quorate/raft";
import type { Fault } from "../../public-errors.js";
import { decodeMemberChanges, findMemberFault } from "../state/member-change.js";
import type { MemberState } from "../state/replicated-state.js";
import { readConfChange } from "../wire/conf-change-id.js";
import { EntryField, viewEntry } from "../wire/entry-codec.js";
import { findDifference } from "./find-difference.js";

/** More v2 keys than this are not followed one by one. */
const v2KeysMax = 100_000;

type WatchParts = Readonly<{
  state: MemberState;
  /** Whether a member is known to be etcd now. */
  hasEtcdMember(): boolean;
  halt(reason: string): void;
}>;

/** Examines each committed entry, before it is applied, for what etcd members may apply differently. */
export class EntryWatch {
  readonly #parts: WatchParts;
  readonly #v2Keys = new Set<string>();
  #hadBothAlarms = false;

  constructor(parts: WatchParts) {
    this.#parts = parts;
  }

  /** NOSPACE and CORRUPT were both active, and exactly one of them still is. */
  get isAlarmHalfCleared(): boolean {
    const { alarms } = this.#parts.state;
    const active = Number(alarms.isActive(AlarmType.NOSPACE)) + Number(alarms.isActive(AlarmType.CORRUPT));
    if (active !== 1) this.#hadBothAlarms = active === 2;
    return active === 1 && this.#hadBothAlarms;
  }

  /** A key that the log has written through the v2 API and has not deleted again. */
  get v2Key(): string | undefined {
    return this.#v2Keys.values().next().value;
  }

  /** @returns the refusal of an entry that the etcd members refuse although 3.7.1 applies it. */
  examine(entry: Entry): Fault | undefined {
    const { state, halt } = this.#parts;
    if (entry.kind !== "normal") return this.#examineChange(entry);
    if (entry.data.length === 0) return undefined;
    let request: InternalRaftRequest;
    try {
      if (viewEntry(entry.data).field === EntryField.v2) return this.#followV2(entry.data);
      request = InternalRaftRequest.decode(entry.data);
    } catch (error) {
      halt(`log entry ${entry.index} cannot be applied: ${whyUnsafeProposal(entry.data) ?? String(error)}`);
      return undefined;
    }
    const isOlder = (difference: EtcdDifference): boolean => state.compatibility.behaviourOf(difference) !== "current";
    const found = findDifference(state, request, { isOlder, isAlarmHalfCleared: this.isAlarmHalfCleared });
    return found && this.#decide(entry.index, found.difference) === "refuse" ? found.fault : undefined;
  }

  #examineChange({ kind, data, index }: Entry): undefined {
    const { membership } = this.#parts.state;
    for (const change of decodeMemberChanges(readConfChange(decodeConfChange(kind, data)).change)) {
      if (change.kind !== "update" || membership.get(change.record.id)?.isLearner !== true) continue;
      if (findMemberFault(membership, change) === undefined) this.#decide(index, etcdDifference.learnerUpdate);
    }
  }

  /**
   * Without a known etcd member the entry is applied as by 3.7.1: stopping could then end the whole
   * cluster, and the comparison of hashes finds an etcd member that was not known yet.
   */
  #decide(index: LogIndex, difference: EtcdDifference): "refuse" | "apply" {
    const { state, hasEtcdMember, halt } = this.#parts;
    const { compatibility } = state;
    const isMixed = hasEtcdMember();
    const behaviour = compatibility.behaviourOf(difference);
    if (behaviour === "current") return "apply";
    compatibility.noteUnreplayable(index);
    if (behaviour === "older" && difference === etcdDifference.rootRevoke) return "refuse";
    const release = compatibility.etcdReleases.find((one) => fixedIn(difference, one) !== undefined);
    if (isMixed && release !== undefined) {
      const fix = `etcd ${fixedIn(difference, release)} and later do not differ`;
      halt(`etcd ${release} applies log entry ${index} differently: ${difference.summary} (${fix})`);
    }
    return "apply";
  }

  #followV2(data: Uint8Array): undefined {
    const write = readV2Write(data);
    if (write === undefined || !/^\/[12]\//.test(write.path)) return;
    if (write.kind === "set") {
      if (this.#v2Keys.size < v2KeysMax) this.#v2Keys.add(write.path);
      return;
    }
    this.#v2Keys.delete(write.path);
    if (write.kind !== "delete-tree") return;
    for (const key of this.#v2Keys) if (key.startsWith(`${write.path}/`)) this.#v2Keys.delete(key);
  }
}
