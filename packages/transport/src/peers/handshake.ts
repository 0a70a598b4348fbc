// Every call between members carries headers with the cluster ID, both member IDs, the caller's versions and its origin
// statement (where its data came from). The receiver checks them before it handles the call, so that members of
// different clusters, incompatible versions or conflicting data never exchange Raft messages.
import type { ClusterId, LogFields, MemberId } from "@quorate/common";
import { formatId, joinHostPort, type OriginChecker } from "@quorate/common/internal";
import type { CallInfo } from "../grpc/call.js";
import { Code, type Status } from "../grpc/status.js";

/** The identity that a member presents to its peers. Versions have the form `3.7.1`. */
export type PeerIdentity = Readonly<{
  self: MemberId;
  cluster: ClusterId;
  version: Readonly<{
    server: string;
    /** The oldest server that this one can be in a cluster with. */
    minCluster: string;
  }>;
}>;

/**
 * The reason for rejecting a peer's call. "member" means a wrong member ID, and "origin" a conflict of data origins.
 */
export type RejectionReason = "malformed" | "version" | "cluster" | "member" | "removed" | "origin";

/** The status message for each reason, as in etcd. The caller maps it back to the reason, so it must not change. */
const rejectionMessages: Readonly<Record<RejectionReason, string>> = {
  malformed: "malformed peer headers",
  version: "incompatible version",
  cluster: "cluster ID mismatch",
  member: "cannot process message to mismatch member",
  removed: "removed member",
  origin: "data origin mismatch",
};

const headerNames = {
  cluster: "quorate-cluster-id",
  from: "quorate-from",
  to: "quorate-to",
  version: "quorate-server-version",
  minCluster: "quorate-min-cluster-version",
  origin: "quorate-data-origin",
} as const;

/** The metadata that goes with each call to that peer. */
export function callHeaders(
  identity: PeerIdentity,
  to: MemberId,
  origins?: OriginChecker,
): readonly (readonly [string, string])[] {
  return [
    [headerNames.cluster, formatId(identity.cluster)],
    callerHeader(identity.self),
    [headerNames.to, formatId(to)],
    [headerNames.version, identity.version.server],
    [headerNames.minCluster, identity.version.minCluster],
    ...(origins === undefined ? [] : [[headerNames.origin, origins.claim()] as const]),
  ];
}

/** The trailer with which a member that refuses a call names its own cluster. */
export const clusterTrailer: string = headerNames.cluster;

/** The header that names the caller. */
export function callerHeader(from: MemberId): readonly [string, string] {
  return [headerNames.from, formatId(from)];
}

/** The result of checking a caller. A rejection has the status for the caller and the fields for the log. */
export type HandshakeResult =
  | Readonly<{ kind: "admitted"; from: MemberId }>
  | Readonly<{ kind: "refused"; rejection: RejectionReason; status: Status; fields: LogFields; from: string }>;

/** Checks the handshake headers of an incoming call. */
export function checkHandshake(
  call: Pick<CallInfo, "metadata" | "peer">,
  identity: PeerIdentity,
  isRemoved: (member: MemberId) => boolean,
  origins?: OriginChecker,
): HandshakeResult {
  const { metadata } = call;
  const given = {
    cluster: metadata.get(headerNames.cluster) ?? "",
    from: metadata.get(headerNames.from) ?? "",
    to: metadata.get(headerNames.to) ?? "",
    version: metadata.get(headerNames.version) ?? "",
    minCluster: metadata.get(headerNames.minCluster) ?? "",
  };
  const from = parseId(given.from);
  const rejection = from === undefined ? "malformed" : rejectionReasonOf(given, from, identity, isRemoved);
  const [to, originStatement] = [parseId(given.to), metadata.get(headerNames.origin)];
  // `origins` checks the caller's origin statement against this member's data, and returns a description of any
  // conflict. It also sees callers with a wrong cluster or member ID, and a conflict then replaces that reason.
  let conflict: string | undefined;
  if (from !== undefined && rejection === undefined) {
    conflict = origins?.refusal(from, originStatement);
    if (conflict === undefined) return { kind: "admitted", from };
  } else if (from !== undefined && to !== undefined && rejection !== "malformed" && rejection !== "version") {
    conflict = origins?.mismatch?.({ from, to, isSameCluster: rejection !== "cluster", claim: originStatement });
  }
  const reason = conflict === undefined && rejection !== undefined ? rejection : "origin";
  return {
    kind: "refused",
    rejection: reason,
    status: { code: Code.FailedPrecondition, message: rejectionMessages[reason] },
    from: given.from.slice(0, 16),
    fields: {
      "local-member-id": formatId(identity.self),
      "local-member-cluster-id": formatId(identity.cluster),
      "local-member-server-version": identity.version.server,
      "local-member-server-minimum-cluster-version": identity.version.minCluster,
      "remote-peer-server-name": given.from.slice(0, 64),
      "remote-peer-server-version": given.version.slice(0, 64),
      "remote-peer-server-minimum-cluster-version": given.minCluster.slice(0, 64),
      "remote-peer-cluster-id": given.cluster.slice(0, 64),
      "remote-peer-id-stream-handler": given.to.slice(0, 64),
      "remote-addr": joinHostPort(call.peer.remoteAddress, call.peer.remotePort),
      ...(conflict === undefined ? {} : { error: conflict }),
    },
  };
}

function rejectionReasonOf(
  given: Readonly<{ cluster: string; to: string; version: string; minCluster: string }>,
  from: MemberId,
  { self, cluster, version }: PeerIdentity,
  isRemoved: (member: MemberId) => boolean,
): RejectionReason | undefined {
  // Each side's server version must be at least the other side's minimum cluster version.
  const [theirs, theirMin] = [parseVersion(given.version), parseVersion(given.minCluster)];
  if (theirs === undefined || theirMin === undefined) return "malformed";
  const [ours, ourMin] = [parseVersion(version.server) ?? 0, parseVersion(version.minCluster) ?? 0];
  if (ours < theirMin || theirs < ourMin) return "version";
  if (given.cluster !== formatId(cluster)) return "cluster";
  if (isRemoved(from)) return "removed";
  return given.to === formatId(self) && from !== self ? undefined : "member";
}

/** The rejection reason in a peer's status, or undefined for any other failure. */
export function parseRejection(status: Status): RejectionReason | undefined {
  if (status.code !== Code.FailedPrecondition) return undefined;
  return (Object.keys(rejectionMessages) as RejectionReason[]).find(
    (rejection) => rejectionMessages[rejection] === status.message,
  );
}

function parseId(text: string): MemberId | undefined {
  return /^[0-9a-f]{1,16}$/.test(text) ? (BigInt(`0x${text}`) as MemberId) : undefined;
}

/** Packs a version into a number that sorts like it. Each part has at most three digits. */
function parseVersion(text: string): number | undefined {
  const [, major, minor, patch] = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})/.exec(text) ?? [];
  return major === undefined ? undefined : (Number(major) * 1000 + Number(minor)) * 1000 + Number(patch);
}
