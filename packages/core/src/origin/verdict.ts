// Decides whether a member admits a peer's call, rejects it, or has to stop because the call proves that it has lost
// its own log. The decision is a pure function of the two members' member lists and origin statements, in which each
// says whether its data was bootstrapped, restored from a snapshot or imported from etcd.
// `lifecycle/start/plan.ts` makes the checks that need no peer.
import { hasLostLog, isConflict, type OriginStatement, predatesPeerCluster } from "./statement.js";

/** The member that is called. IDs in lists are hexadecimal. */
export type Callee = Readonly<{
  id: bigint;
  originStatement: OriginStatement;
  members: readonly string[];
  /** The members whose addition is certain from its own log, whether or not they have started. */
  added: readonly string[];
  removed: readonly string[];
  /** Nobody can have joined its cluster without its knowledge. */
  isSoleVoter: boolean;
  /** An operator has made a new cluster of its data, which its statement does not show. */
  isRecovered: boolean;
  /** Its data comes from etcd, which does not record how a cluster began. */
  isFromEtcd: boolean;
}>;

/** A peer's call. `claim` is its origin statement, which etcd and the first releases do not send. */
export type Call = Readonly<{ from: bigint; to: bigint; isSameCluster: boolean; claim: OriginStatement | undefined }>;

export type Verdict =
  | "admit"
  /** The IDs do not match, or the caller was removed. It gets etcd's error for that. */
  | "refuse-ids"
  /** The two began with different data. */
  | "refuse-data"
  /** The caller belongs to a cluster that split from this one at a restore or --force-new-cluster. */
  | "refuse-branch"
  /** The caller has run before, but its log is new. */
  | "refuse-lost-log"
  /** One of the two members is still replaying its log. */
  | "refuse-for-now"
  /** The caller has seen this member run, but this member's log is new. */
  | "stop-lost-log"
  /** This member runs a cluster of its own, although it should be a member of the caller's: it has lost that log. */
  | "stop-second-store";

export function decideCall(own: Callee, call: Call): Verdict {
  const { claim: theirs } = call;
  const from = call.from.toString(16);
  if (own.removed.includes(from)) {
    // A restore or a second bootstrap brings removed IDs back, and a caller that is told of its removal exits.
    const isOtherCluster = call.isSameCluster && theirs !== undefined && isConflict(own.originStatement, theirs);
    return isOtherCluster ? "refuse-data" : "refuse-ids";
  }
  const isUnknownCaller = call.from !== own.id && !own.members.includes(from);
  if (isUnknownCaller && isSecondStore(own, call)) return "stop-second-store";
  if (!call.isSameCluster || call.to !== own.id || call.from === own.id) return "refuse-ids";
  if (isUnknownCaller && isOtherBranch(own, call)) return "refuse-branch";
  // While it replays its log after --force-new-cluster, a member still lists the members of the old cluster.
  if (isUnknownCaller && own.isRecovered && own.originStatement.unstarted === undefined) return "refuse-for-now";
  if (theirs === undefined) return "admit";

  // These checks are symmetric, because messages travel in both directions of a connection that either side has opened.
  const predating = [
    predatesPeerCluster(own.id, own.originStatement, call.from, theirs),
    predatesPeerCluster(call.from, theirs, own.id, own.originStatement),
  ];
  if (isConflict(own.originStatement, theirs) || predating.includes("yes")) return "refuse-data";
  if (predating.includes("unknown")) return "refuse-for-now";
  if (hasLostLog(call.from, theirs, own.originStatement)) return "refuse-lost-log";
  return hasLostLog(own.id, own.originStatement, theirs) ? "stop-lost-log" : "admit";
}

/**
 * A sole voter has committed every addition itself. So an unknown caller that treats it as a member of its cluster was
 * added in a log that this member has lost.
 */
function isSecondStore(own: Callee, { to, isSameCluster, claim: theirs }: Call): boolean {
  if (!own.isSoleVoter || own.isRecovered || own.isFromEtcd) return false;
  // A caller that knows of no started member may merely be misconfigured.
  if (theirs?.started?.length === 0) return false;
  // Up to version 0.4.0, the removals were the only trace of --force-new-cluster.
  if (own.removed.some((id) => theirs?.started?.includes(id) ?? true)) return false;
  const { kind, generation } = own.originStatement;
  // A generation is the hash of a cluster's first request, so an equal one means the same cluster.
  if (kind === "restored") return generation !== undefined && generation === theirs?.generation;
  if (isSameCluster && to === own.id) return true;
  // A new bootstrap derives the original member and cluster IDs again. In the real cluster, a replacement may since
  // have changed the member ID, and a restore the cluster ID.
  return own.removed.length === 0 && (isSameCluster || (to === own.id && theirs?.kind === "restored"));
}

/**
 * Whether an unknown caller is from a cluster that has split from this one. It may instead be a new member whose
 * addition is not applied here yet. Such a member knows all members that this one knows, and by its first start it has
 * applied all removals that this one has.
 */
function isOtherBranch(own: Callee, { from, claim: theirs }: Call): boolean {
  // `started` lists the members that the caller knows to have run, and `known` all its current and removed members.
  const started = theirs?.started ?? [];
  if (started.includes(from.toString(16)) && own.removed.some((id) => started.includes(id))) return true;
  if (own.isFromEtcd && !own.isRecovered) return false;
  if (own.isSoleVoter) return true;
  const known = theirs?.known;
  return known?.includes(from.toString(16)) === true && own.added.some((id) => !known.includes(id));
}

/**
 * Whether a member exits when a peer reports that it was removed. A leftover member of an earlier cluster with the same
 * IDs reports that too, if it runs etcd or an earlier release. Such a peer has never started in this cluster, and so is
 * not believed.
 */
export function believesRemoval(self: bigint, own: OriginStatement, peer: bigint): boolean {
  // `unstarted` lists the members that have not run yet. It is absent while this member replays its log.
  if (own.unstarted === undefined) return false; // The peer will report it again after this member's replay.
  return own.unstarted.includes(self.toString(16)) || !own.unstarted.includes(peer.toString(16));
}
