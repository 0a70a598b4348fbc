// What a member does about a peer's call. `lifecycle/start/plan.ts` decides the other half of its identity, before it has peers.
import { hasLostLog, isConflict, type OriginClaim, predates } from "./claim.js";

/** The member that is called. IDs in lists are hexadecimal. */
export type Callee = Readonly<{
  id: bigint;
  claim: OriginClaim;
  members: readonly string[];
  /** The members whose addition is certain from its own log, whether or not they have started. */
  added: readonly string[];
  removed: readonly string[];
  /** Nobody can have joined its cluster without its knowledge. */
  isSoleVoter: boolean;
  /** An operator has made a new cluster of its data, and its claim does not show that. */
  isRecovered: boolean;
  /** Its data comes from etcd, which does not record how a cluster began. */
  isFromEtcd: boolean;
}>;

/** etcd and the first releases state no claim. */
export type Call = Readonly<{ from: bigint; to: bigint; isSameCluster: boolean; claim: OriginClaim | undefined }>;

export type Verdict =
  | "admit"
  /** The IDs do not match, or the caller was removed. It gets etcd's error for that. */
  | "refuse-ids"
  /** The two began with different data. */
  | "refuse-data"
  /** The caller has joined another branch of this cluster's history. */
  | "refuse-branch"
  | "refuse-lost-log"
  /** One of them is still replaying its log. */
  | "refuse-for-now"
  | "stop-lost-log"
  /** This member serves a store of its own in the place of a member of the caller's cluster. */
  | "stop-second-store";

export function judgeCall(own: Callee, call: Call): Verdict {
  const { claim: theirs } = call;
  const from = call.from.toString(16);
  if (own.removed.includes(from)) {
    // A restore or a second bootstrap brings removed IDs back, and a caller that is told of its removal exits.
    const isOtherCluster = call.isSameCluster && theirs !== undefined && isConflict(own.claim, theirs);
    return isOtherCluster ? "refuse-data" : "refuse-ids";
  }
  const isStranger = call.from !== own.id && !own.members.includes(from);
  if (isStranger && isSecondStore(own, call)) return "stop-second-store";
  if (!call.isSameCluster || call.to !== own.id || call.from === own.id) return "refuse-ids";
  if (isStranger && isOtherBranch(own, call)) return "refuse-branch";
  // During its replay, a forced member still has the members of the cluster that it has left.
  if (isStranger && own.isRecovered && own.claim.unstarted === undefined) return "refuse-for-now";
  if (theirs === undefined) return "admit";

  // Both sides judge these alike, because messages travel in both directions of a connection that either has opened.
  const predating = [predates(own.id, own.claim, call.from, theirs), predates(call.from, theirs, own.id, own.claim)];
  if (isConflict(own.claim, theirs) || predating.includes("yes")) return "refuse-data";
  if (predating.includes("unknown")) return "refuse-for-now";
  if (hasLostLog(call.from, theirs, own.claim)) return "refuse-lost-log";
  return hasLostLog(own.id, own.claim, theirs) ? "stop-lost-log" : "admit";
}

/** A sole voter has committed every addition itself. So a stranger that counts on it was added in a log that it has lost. */
function isSecondStore(own: Callee, { to, isSameCluster, claim: theirs }: Call): boolean {
  if (!own.isSoleVoter || own.isRecovered || own.isFromEtcd) return false;
  // A caller that has seen nobody run may only have wrong settings.
  if (theirs?.started?.length === 0) return false;
  // Up to version 0.4.0, the removals were the only trace of a forced start.
  if (own.removed.some((id) => theirs?.started?.includes(id) ?? true)) return false;
  const { kind, generation } = own.claim;
  if (kind === "restored") return generation !== undefined && generation === theirs?.generation;
  if (isSameCluster && to === own.id) return true;
  // Its first settings derive its first IDs. Since then, a replacement may have changed one, and a restore the other.
  return own.removed.length === 0 && (isSameCluster || (to === own.id && theirs?.kind === "restored"));
}

/**
 * A stranger may be a new member that this one has yet to learn of. Then it knows all members that this one does, and
 * by its own first start it has applied all removals that this one has.
 */
function isOtherBranch(own: Callee, { from, claim: theirs }: Call): boolean {
  const started = theirs?.started ?? [];
  if (started.includes(from.toString(16)) && own.removed.some((id) => started.includes(id))) return true;
  if (own.isFromEtcd && !own.isRecovered) return false;
  if (own.isSoleVoter) return true;
  const known = theirs?.known;
  return known?.includes(from.toString(16)) === true && own.added.some((id) => !known.includes(id));
}

/**
 * Whether a member exits when a peer says that it was removed. A leftover of an earlier cluster with the same IDs says
 * that too if it runs etcd or an earlier release. It never starts in this cluster, and so is not believed.
 */
export function believesRemoval(self: bigint, own: OriginClaim, peer: bigint): boolean {
  if (own.unstarted === undefined) return false; // The peer repeats it after the replay.
  return own.unstarted.includes(self.toString(16)) || !own.unstarted.includes(peer.toString(16));
}
