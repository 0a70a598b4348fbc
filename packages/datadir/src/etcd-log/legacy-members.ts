import type { MemberId } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";
import {
  InternalRaftRequest,
  RaftpbConfChange,
  RaftpbConfChangeType,
  type RaftpbEntry,
  RaftpbEntryType,
} from "@quorate/proto";
import { memberFromEtcdJson, type MemberRecord } from "../member-json.js";
import { translateV2Request } from "./v2-request.js";
import type { Membership } from "./membership.js";
import { type EtcdMembers, hasRoles, type VotersAndLearners } from "./mislisted-learners.js";
import type { EtcdLog } from "./read-etcd-log.js";
import type { V2Node } from "./v2-keyspace.js";
import { readV2Snapshot } from "./v2-store.js";

/** Up to 3.5 etcd admits one learner, and judges that when it applies the entry. */
export const legacyLearnersMax = 1;

/**
 * Reconstructs the members of an etcd 3.4 or 3.5 cluster as of an entry. Those releases write members to the database,
 * but do not read them from it, so after a restore it still lists the old cluster's. The authoritative source is the
 * last snapshot of the v2 store, and the log after it.
 * @param directory holds the snapshots.
 * @param applied the index of the last log entry to take into account.
 * @param roles from the database of etcd 3.5. They reveal how that release treats an updated learner.
 * @throws DatadirError "datadir/corrupt".
 */
export function readLegacyMembers(
  directory: string,
  log: EtcdLog,
  applied: number,
  roles: VotersAndLearners | undefined,
): EtcdMembers {
  const base = log.snapshots.findLast(({ index }) => index > 0 && index <= applied);
  const { tree = {}, learners = [] } = base === undefined ? {} : readV2Snapshot(directory, base);
  // The directory does not name etcd's release, so the log is replayed with and without the older releases' bug.
  const older = new V2MemberTable(tree, learners, { mislistsUpdated: true });
  const newer = new V2MemberTable(tree, learners);
  for (const entry of log.membershipAndV2Entries) {
    const index = Number(entry.Index ?? 0n);
    if (index <= (base?.index ?? 0) || index > applied) continue;
    older.apply(entry);
    newer.apply(entry);
  }
  const isOlder = roles === undefined || (hasRoles(older.membership, roles) && !hasRoles(newer.membership, roles));
  return (isOlder ? older : newer).etcdMembers;
}

/** The members and the cluster version in a v2 store. @throws when a record is malformed. */
export function membersOfV2Tree(tree: V2Node): Membership {
  return new V2MemberTable(tree).membership;
}

/** The membership that etcd keeps in its v2 store. Log entries are replayed on it as etcd would apply them. */
export class V2MemberTable {
  #clusterVersion: string | undefined;
  /** The number of writes to the v2 store that etcd makes for the entry that is being applied. */
  #writes = 0;
  readonly #members = new Map<MemberId, MemberRecord>();
  readonly #removed = new Set<MemberId>();
  /** Learners that the v2 store lists as voters. */
  readonly #mislisted = new Set<MemberId>();
  /** Members whose peer URLs a replayed entry has changed. */
  readonly #updated = new Set<MemberId>();
  readonly #mislistsUpdated: boolean;

  /** Older releases forget in the v2 store that a member is a learner when its URLs change. Raft's `learners` do not. */
  constructor(tree: V2Node, learners: readonly bigint[] = [], { mislistsUpdated = false } = {}) {
    this.#mislistsUpdated = mislistsUpdated;
    this.#clusterVersion = tree.Children?.["0"]?.Children?.version?.Value || undefined;
    const ids = (name: string): [MemberId, V2Node][] =>
      Object.entries(tree.Children?.["0"]?.Children?.[name]?.Children ?? {}).map(([id, node]) => [
        BigInt(`0x${id}`) as MemberId,
        node,
      ]);
    for (const [id, { Children }] of ids("members")) {
      const parts = [Children?.raftAttributes?.Value, Children?.attributes?.Value].map((json) =>
        parseJsonText(json || "{}"),
      );
      const member = memberFromEtcdJson(id, JSON.stringify(Object.assign({}, ...parts)));
      if (!member.isLearner && learners.includes(id)) this.#mislisted.add(id);
      this.#members.set(id, { ...member, isLearner: member.isLearner || learners.includes(id) });
    }
    for (const [id] of ids("removed_members")) this.#removed.add(id);
  }

  get membership(): Membership {
    return { members: [...this.#members.values()], removed: [...this.#removed], clusterVersion: this.#clusterVersion };
  }

  get etcdMembers(): EtcdMembers {
    const learners = (ids: Set<MemberId>) => [...ids].filter((id) => this.#members.get(id)?.isLearner === true);
    return { membership: this.membership, mislisted: learners(this.#mislisted), updated: learners(this.#updated) };
  }

  /** @returns how many writes to the v2 store etcd makes for the entry. */
  apply({ Type, Data = new Uint8Array(0) }: RaftpbEntry): number {
    this.#writes = 0;
    if (Type === RaftpbEntryType.EntryConfChange) this.#applyConfChange(RaftpbConfChange.decode(Data));
    else this.#applyRequest(Data);
    return this.#writes;
  }

  #isListedAsLearner({ id, isLearner }: MemberRecord): boolean {
    return isLearner && !this.#mislisted.has(id) && !(this.#mislistsUpdated && this.#updated.has(id));
  }

  #set(member: MemberRecord): void {
    this.#members.set(member.id, member);
    this.#writes++;
  }

  /**
   * A change that etcd has refused is in its log like any other, and has no effect.
   * @see etcd 3.4, RaftCluster.ValidateConfigurationChange.
   */
  #applyConfChange({ type = 0, nodeId = 0n, context }: RaftpbConfChange): void {
    const id = nodeId as MemberId;
    const known = this.#members.get(id);
    if (this.#removed.has(id)) return;
    if (type === RaftpbConfChangeType.ConfChangeRemoveNode) {
      if (!this.#members.delete(id)) return;
      this.#removed.add(id);
      this.#writes += 2;
      return;
    }
    const json = Buffer.from(context ?? []).toString() || "{}";
    const record = memberFromEtcdJson(id, json);
    const others = [...this.#members.values()].filter((other) => other.id !== id);
    const isUrlTaken = others.some(({ peerURLs }) => peerURLs.some((url) => record.peerURLs.includes(url)));
    if (type === RaftpbConfChangeType.ConfChangeUpdateNode) {
      if (known === undefined || isUrlTaken) return;
      this.#set({ ...known, peerURLs: record.peerURLs });
      this.#updated.add(id);
    } else if ((parseJsonText(json) as { isPromote?: boolean }).isPromote === true) {
      if (known !== undefined && this.#isListedAsLearner(known)) this.#set({ ...known, isLearner: false });
    } else {
      const learners = others.filter((other) => this.#isListedAsLearner(other)).length;
      const isOneTooMany = record.isLearner && learners >= legacyLearnersMax;
      if (known === undefined && !isUrlTaken && !isOneTooMany) this.#set(record);
    }
  }

  /** Applies a member's name and client URLs, or the cluster version. */
  #applyRequest(data: Uint8Array): void {
    const request = translateV2Request(data) ?? InternalRaftRequest.decode(data);
    if (request === "nothing") return;
    if (request.clusterVersionSet !== undefined) this.#writes++;
    this.#clusterVersion = request.clusterVersionSet?.ver ?? this.#clusterVersion;
    const { memberID = 0n, memberAttributes } = request.clusterMemberAttrSet ?? {};
    const known = this.#members.get(memberID as MemberId);
    if (known === undefined || memberAttributes === undefined) return;
    const { name, clientUrls } = memberAttributes;
    this.#set({ ...known, name, clientURLs: clientUrls });
  }
}
