import type { MemberId } from "@quorate/common";
import { RaftpbConfChange, RaftpbConfChangeType, RaftpbEntryType } from "@quorate/proto";
import { memberFromEtcdJson, type MemberRecord } from "../member-json.js";
import { readFormerRequest } from "./former-request.js";
import type { EtcdLog } from "./read-etcd-log.js";
import { readV2Tree, type V2Node } from "./v2-store.js";

/** Who is in a cluster, and who never comes back. */
export type Membership = Readonly<{ members: readonly MemberRecord[]; removed: readonly MemberId[] }>;

/** Up to 3.5 etcd admits one learner, and judges that when it applies the entry. */
export const formerLearnersMax = 1;

/**
 * The members of a cluster of etcd 3.4 as of an entry. That version also names members in its
 * database, but does not read them there: a cluster that was restored from a snapshot still has
 * those of the old one. What counts is its last snapshot of the tree of its second API, and what
 * the log has changed since.
 * @param directory of the snapshots.
 * @throws DatadirError "datadir/corrupt".
 */
export function formerMembers(directory: string, log: EtcdLog, applied: number): Membership {
  const base = log.snapshots.findLast(({ index }) => index > 0 && index <= applied);
  const table = base === undefined ? new MemberTable({}) : new MemberTable(readV2Tree(directory, base));
  for (const entry of log.aboutMembers) {
    const index = Number(entry.Index ?? 0n);
    if (index <= (base?.index ?? 0) || index > applied) continue;
    const data = entry.Data ?? new Uint8Array(0);
    if (entry.Type === RaftpbEntryType.EntryConfChange) table.change(RaftpbConfChange.decode(data));
    else table.publish(data);
  }
  return table.membership;
}

class MemberTable {
  readonly #members = new Map<MemberId, MemberRecord>();
  readonly #removed = new Set<MemberId>();

  constructor(tree: V2Node) {
    const ids = (name: string): [MemberId, V2Node][] =>
      Object.entries(tree.Children?.["0"]?.Children?.[name]?.Children ?? {}).map(([id, node]) => [
        BigInt(`0x${id}`) as MemberId,
        node,
      ]);
    for (const [id, { Children }] of ids("members")) {
      const parts = [Children?.raftAttributes?.Value, Children?.attributes?.Value].map((json) =>
        JSON.parse(json || "{}"),
      );
      this.#members.set(id, memberFromEtcdJson(id, JSON.stringify(Object.assign({}, ...parts))));
    }
    for (const [id] of ids("removed_members")) this.#removed.add(id);
  }

  get membership(): Membership {
    return { members: [...this.#members.values()], removed: [...this.#removed] };
  }

  /**
   * A change that etcd has refused is in its log like any other, and has no effect.
   * @see etcd 3.4, RaftCluster.ValidateConfigurationChange.
   */
  change({ type = 0, nodeId = 0n, context }: RaftpbConfChange): void {
    const id = nodeId as MemberId;
    const known = this.#members.get(id);
    if (this.#removed.has(id)) return;
    if (type === RaftpbConfChangeType.ConfChangeRemoveNode) {
      if (this.#members.delete(id)) this.#removed.add(id);
      return;
    }
    const json = Buffer.from(context ?? []).toString() || "{}";
    const record = memberFromEtcdJson(id, json);
    const others = [...this.#members.values()].filter((other) => other.id !== id);
    const isUrlTaken = others.some(({ peerURLs }) => peerURLs.some((url) => record.peerURLs.includes(url)));
    if (type === RaftpbConfChangeType.ConfChangeUpdateNode) {
      if (known !== undefined && !isUrlTaken) this.#members.set(id, { ...known, peerURLs: record.peerURLs });
    } else if ((JSON.parse(json) as { isPromote?: boolean }).isPromote === true) {
      if (known !== undefined) this.#members.set(id, { ...known, isLearner: false });
    } else {
      const learners = others.filter(({ isLearner }) => isLearner).length;
      const isOneTooMany = record.isLearner && learners >= formerLearnersMax;
      if (known === undefined && !isUrlTaken && !isOneTooMany) this.#members.set(id, record);
    }
  }

  /** A member has said its name and where clients reach it. */
  publish(data: Uint8Array): void {
    const request = readFormerRequest(data);
    if (request === undefined || request === "nothing") return;
    const { memberID = 0n, memberAttributes } = request.clusterMemberAttrSet ?? {};
    const known = this.#members.get(memberID as MemberId);
    if (known === undefined || memberAttributes === undefined) return;
    const { name, clientUrls } = memberAttributes;
    this.#members.set(known.id, { ...known, name, clientURLs: clientUrls });
  }
}
