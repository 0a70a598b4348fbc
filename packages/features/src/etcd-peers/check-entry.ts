import { AssertionError, type MemberId } from "@quorate/common";
import { readConfChange } from "@quorate/core/wire";
import { translateV2Request, whyUnsafeProposal } from "@quorate/datadir/internal";
import { DeleteRangeRequest, InternalRaftRequest, PutRequest, TxnRequest } from "@quorate/proto";
import { decodeConfChange, type ProposedEntry } from "@quorate/raft";
import {
  checkDeleteRange,
  checkPut,
  checkTxn,
  decodeMemberChanges,
  EntryField,
  type EntryView,
  viewEntry,
} from "@quorate/state-machine";

/**
 * The cluster's state, against which a proposal is checked. An entry that is already in a leader's log is not checked
 * against it, since it may be older.
 */
export type ClusterConstraints = Readonly<{
  /** The minor version of the oldest etcd that must understand the log: 4 for 3.4. */
  etcdMinor: number | undefined;
  isMember(member: MemberId): boolean;
}>;

/** The request types that etcd knows. Quorate's own have the field numbers from `leaseWork` on. */
const etcdFields: ReadonlySet<number> = new Set(
  Object.values(EntryField).filter((field) => field < EntryField.leaseWork),
);

/**
 * Returns the reason why an entry from an etcd peer must not enter the log, if any. Apply, here and in etcd, relies on
 * the checks that a member makes before it proposes, so they are repeated.
 */
export function findRejectionReason({ kind, data }: ProposedEntry, cluster?: ClusterConstraints): string | undefined {
  if (kind !== "normal") return findConfChangeRejection({ kind, data });
  if (data.length === 0) return undefined;
  const reason = whyUnsafeProposal(data, cluster?.etcdMinor);
  if (reason !== undefined) return reason;
  const view = viewOf(data);
  if (view === undefined || !etcdFields.has(view.field)) return "its request is not one of etcd's";
  if (view.field === EntryField.v2) {
    const request = translateV2Request(data);
    if (request === undefined) return "its v2 request is malformed";
    return request === "nothing" ? undefined : findClusterRequestRejection(request, cluster);
  }
  const request = InternalRaftRequest.decode(data);
  if (request.leaseCheckpoint?.checkpoints.some(({ remainingTTL }) => remainingTTL < 0n)) return "a TTL is negative";
  return findKvRequestError(data, view) ?? findClusterRequestRejection(request, cluster);
}

function viewOf(data: Uint8Array): EntryView | undefined {
  try {
    return viewEntry(data);
  } catch (error) {
    // `viewEntry` asserts that entries of the member's own log are well-formed. These bytes are merely bad input.
    if (error instanceof AssertionError) return undefined;
    throw error;
  }
}

function findKvRequestError(data: Uint8Array, { field, start, end }: EntryView): string | undefined {
  switch (field) {
    case EntryField.put:
      return checkPut(PutRequest.decode(data, start, end))?.code;
    case EntryField.deleteRange:
      return checkDeleteRange(DeleteRangeRequest.decode(data, start, end))?.code;
    case EntryField.txn:
      return checkTxn(TxnRequest.decode(data, start, end), Number.POSITIVE_INFINITY)?.code;
    default:
      return undefined;
  }
}

function findClusterRequestRejection(
  request: Partial<InternalRaftRequest>,
  cluster?: ClusterConstraints,
): string | undefined {
  const { clusterVersionSet, clusterMemberAttrSet, downgradeInfoSet } = request;
  const version = clusterVersionSet?.ver ?? (downgradeInfoSet?.enabled === true ? downgradeInfoSet.ver : undefined);
  if (version !== undefined) {
    const minor = Number(/^3\.(\d)\.0$/.exec(version)?.[1]);
    if (Number.isNaN(minor)) return "its version is malformed";
    if (minor !== (cluster?.etcdMinor ?? minor)) return "the cluster's version cannot change during a migration";
  }
  if (clusterMemberAttrSet === undefined) return undefined;
  const { name, clientUrls } = clusterMemberAttrSet.memberAttributes ?? {};
  if (!Array.isArray(clientUrls) || [name, ...clientUrls].some((text) => typeof text !== "string")) {
    return "its attributes are malformed";
  }
  const isKnown = cluster?.isMember(clusterMemberAttrSet.memberID as MemberId) ?? true;
  return isKnown ? undefined : "its attributes are of an unknown member";
}

/** etcd exits on a peer URL that it cannot parse. */
function findConfChangeRejection({ kind, data }: ProposedEntry): string | undefined {
  const isUrl = (url: string): boolean => /^(https?|unixs?):\/\/[^\s/]+:\d+$|^unixs?:\S+$/.test(url);
  for (const change of decodeMemberChanges(readConfChange(decodeConfChange(kind as "conf-change", data)).change)) {
    if (!("record" in change)) continue;
    const { peerURLs } = change.record;
    if (peerURLs.length === 0 || !peerURLs.every(isUrl)) return "its peer URLs are malformed";
  }
  return undefined;
}
