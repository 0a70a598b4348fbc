import { type EtcdDifference, etcdDifference } from "@quorate/common";
import { V2Keyspace, whyUnsafeProposal } from "@quorate/datadir";
import { AlarmType, InternalRaftRequest } from "@quorate/proto";
import { decodeConfChange, type Entry } from "@quorate/raft";
import {
  decodeMemberChanges,
  EntryField,
  type EtcdRuling,
  findMemberFault,
  isAuthField,
  type MemberState,
  signerOf,
  viewEntry,
} from "@quorate/state-machine";
import { readConfChange } from "../../core/wire/conf-change-id.js";
import { findDifference, findWaivedChecks, skipsPermissions } from "./find-difference.js";

/** With more v2 keys than this, further v2 requests are not followed. */
const v2KeysMax = 100_000;

type WatchParts = Readonly<{
  state: MemberState;
  halt(reason: string): void;
}>;

/**
 * Examines each committed entry before it is applied, and rules as the etcd members' release does.
 * If that is unknown, or the members' releases disagree, the entry is applied as by 3.7.1, and the
 * comparison of hashes shows whether any data differs.
 */
export class EntryWatch {
  readonly #parts: WatchParts;
  readonly #v2 = new V2Keyspace();
  #v2KeyCount = 0;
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
  findV2Key(): string | undefined {
    const { keys } = this.#v2;
    this.#v2KeyCount = keys.length;
    return keys[0];
  }

  /** Whether some release of the cluster's version may apply the entry differently. */
  dependsOnRelease({ kind, data }: Entry): boolean {
    const { state } = this.#parts;
    const isOlder = (difference: EtcdDifference): boolean => state.compatibility.mayMeet(difference);
    if (kind !== "normal") {
      return isOlder(etcdDifference.learnerUpdate) && state.membership.list().some(({ isLearner }) => isLearner);
    }
    let request: InternalRaftRequest;
    try {
      request = InternalRaftRequest.decode(data);
    } catch {
      return false; // `examine` deals with it
    }
    return findDifference(state, request, { isOlder, isAlarmHalfCleared: this.isAlarmHalfCleared }) !== undefined;
  }

  /** @returns undefined for an entry that is applied as by 3.7.1. */
  examine(entry: Entry): EtcdRuling | undefined {
    const { state } = this.#parts;
    const { compatibility } = state;
    if (entry.kind !== "normal") return this.#examineChange(entry);
    if (entry.data.length === 0) return undefined;
    let request: InternalRaftRequest;
    try {
      if (viewEntry(entry.data).field === EntryField.v2) return this.#followV2(entry.data);
      request = InternalRaftRequest.decode(entry.data);
    } catch (error) {
      return this.#examineUnreadable(entry, error);
    }
    const { isAlarmHalfCleared } = this;
    const mayBeOlder = (difference: EtcdDifference): boolean => compatibility.behaviourOf(difference) !== "current";
    const found = findDifference(state, request, { isOlder: mayBeOlder, isAlarmHalfCleared });
    if (found === undefined) return undefined;
    compatibility.noteUnreplayable(entry.index);
    const isOlder = (difference: EtcdDifference): boolean => compatibility.behaviourOf(difference) === "older";
    if (found.difference === etcdDifference.rootRevoke && isOlder(found.difference)) return { refusal: found.fault };
    return { waived: findWaivedChecks(state, request, { isOlder, isAlarmHalfCleared }) };
  }

  /**
   * After an update of its URLs, older releases list a learner as a voter, although it stays a
   * learner in Raft. They refuse to promote it, and do not count it against the limit of learners.
   */
  #examineChange({ kind, data, index }: Entry): EtcdRuling | undefined {
    const { membership, compatibility } = this.#parts.state;
    const [change] = decodeMemberChanges(readConfChange(decodeConfChange(kind, data)).change);
    const behaviour = compatibility.behaviourOf(etcdDifference.learnerUpdate);
    if (change?.kind === "update") {
      const isOfLearner = membership.get(change.record.id)?.isLearner === true;
      if (!isOfLearner || behaviour === "current" || findMemberFault(membership, change)) return undefined;
      compatibility.noteUnreplayable(index);
      if (behaviour === "older") compatibility.noteMislistedLearner(change.record.id, index);
      return undefined;
    }
    const mislisted = compatibility.mislistedLearners(index);
    if (mislisted.length === 0) return undefined;
    compatibility.noteUnreplayable(index);
    const isRefused = change?.kind === "promote" && mislisted.includes(change.id);
    return isRefused ? { refusal: { code: "server/member-not-learner" } } : { extraLearners: mislisted.length };
  }

  /** Before 3.7, etcd logs names and passwords that are not UTF-8. Most such requests change nothing. */
  #examineUnreadable({ data, index }: Entry, error: unknown): EtcdRuling | undefined {
    const { state, halt } = this.#parts;
    const isOlder = (difference: EtcdDifference): boolean => state.compatibility.behaviourOf(difference) === "older";
    if (isIneffective(state, data, skipsPermissions(state, { isOlder, isAlarmHalfCleared: this.isAlarmHalfCleared }))) {
      state.compatibility.noteUnreplayable(index);
      return { refusal: { code: "auth/user-not-found" } };
    }
    halt(`log entry ${index} cannot be applied: ${whyUnsafeProposal(data) ?? String(error)}`);
    return undefined;
  }

  #followV2(data: Uint8Array): undefined {
    if (this.#v2KeyCount < v2KeysMax) this.#v2.apply(data);
  }
}

/** Whether an entry is an auth request that stores none of its text. No stored name can match that text. */
function isIneffective({ auth, compatibility }: MemberState, data: Uint8Array, isUnchecked: boolean): boolean {
  try {
    const view = viewEntry(data);
    const { field } = view;
    if (!isAuthField(field)) return false;
    const hasPassword = field === EntryField.userChangePassword && compatibility.needsPlainPasswords;
    if (field !== EntryField.userAdd && field !== EntryField.roleAdd && !hasPassword) return true;
    const identity = view.authRevision === 0 ? undefined : signerOf(data, view);
    return !isUnchecked && auth.authorizeAdmin(identity).kind === "refused";
  } catch {
    return false; // the header cannot be read either
  }
}
