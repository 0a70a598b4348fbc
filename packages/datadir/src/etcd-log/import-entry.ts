import type { LogIndex, MemberId, Term } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";
import {
  InternalRaftRequest,
  RaftpbConfChange,
  RaftpbConfChangeType,
  type RaftpbEntry,
  RaftpbEntryType,
} from "@quorate/proto";
import type { Entry, MemberChange } from "@quorate/raft";
import { encodeConfChange, entryKindOf } from "@quorate/raft/internal";
import { memberFromEtcdJson, memberToJson } from "../member-json.js";
import { translateV2Request } from "./v2-request.js";

const emptyBytes = new Uint8Array(0);

const changeKinds = new Map<number, MemberChange["kind"]>([
  [RaftpbConfChangeType.ConfChangeAddNode, "add-voter"],
  [RaftpbConfChangeType.ConfChangeRemoveNode, "remove"],
  [RaftpbConfChangeType.ConfChangeUpdateNode, "update"],
  [RaftpbConfChangeType.ConfChangeAddLearnerNode, "add-learner"],
]);

/**
 * Translates an entry of etcd's log for an import, keeping its index, term and effect. Requests keep their bytes,
 * membership changes get Quorate's encoding, and entries without an effect become empty.
 * @param learnersMax the limit against which etcd validates an added learner, or undefined for none.
 * @returns the entry, or the reason why it cannot be translated.
 */
export function importEntry(entry: RaftpbEntry, learnersMax?: number): Entry | string {
  const { Type = RaftpbEntryType.EntryNormal, Data = emptyBytes } = entry;
  const entryId = { index: Number(entry.Index ?? 0n) as LogIndex, term: Number(entry.Term ?? 0n) as Term };
  if (Type === RaftpbEntryType.EntryNormal) return { ...entryId, kind: "normal", data: importRequest(Data) };
  if (Type !== RaftpbEntryType.EntryConfChange) return `entry ${entryId.index} changes several members at once`;
  const change = importConfChange(RaftpbConfChange.decode(Data), learnersMax);
  if (change === undefined) return `entry ${entryId.index} changes the members in an unknown way`;
  return { ...entryId, kind: entryKindOf(change), data: encodeConfChange(change) };
}

function importRequest(data: Uint8Array): Uint8Array {
  const v2Request = translateV2Request(data);
  if (v2Request !== undefined) return v2Request === "nothing" ? emptyBytes : InternalRaftRequest.encode(v2Request);
  const { leaseCheckpoint, downgradeInfoSet, range } = InternalRaftRequest.decode(data);
  // Dropping a checkpoint is safe: the lease gets its full TTL again, so it never expires early.
  const isWithoutEffect = leaseCheckpoint ?? downgradeInfoSet ?? range;
  return isWithoutEffect === undefined ? data : emptyBytes;
}

function importConfChange(change: RaftpbConfChange, learnersMax: number | undefined) {
  const kind = changeKinds.get(change.type ?? 0);
  if (kind === undefined) return undefined;
  const member = (change.nodeId ?? 0n) as MemberId;
  return {
    version: 1,
    change: { kind, member },
    context: importContext(member, change.context ?? emptyBytes, learnersMax),
  } as const;
}

function importContext(member: MemberId, context: Uint8Array, learnersMax: number | undefined): Uint8Array {
  if (context.length === 0) return context;
  const json = Buffer.from(context).toString();
  const { isPromote } = parseJsonText(json) as { isPromote?: boolean };
  if (isPromote === true) return Buffer.from(JSON.stringify({ isPromote }));
  const record = parseJsonText(memberToJson(memberFromEtcdJson(member, json))) as object;
  return Buffer.from(JSON.stringify({ ...record, learnersMax }));
}
