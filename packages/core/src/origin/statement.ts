// Two members can have matching IDs and Raft logs and still hold different data: they may have been restored from
// different snapshots, or one may have lost its disk and been bootstrapped again. Raft cannot detect this. So each
// member states the origin of its data in every call to a peer, and the peer compares the statement with its own.
import type { Fingerprint } from "@quorate/datadir";

/** A member's statement about its data. It is sent as JSON, so its property names are part of the peer protocol. */
export type OriginStatement = Readonly<{
  /**
   * "empty": a joining member without data. "log": the data came through the log, with no restore or import on record.
   */
  kind: "empty" | "log" | "imported" | "restored";
  /** The content digest and revision of the snapshot from which the data was restored. */
  snapshot?: Fingerprint | undefined;
  /** Distinguishes clusters with the same IDs: a hash of the cluster's first request. See `findGeneration`. */
  generation?: string | undefined;
  /** Some members of the cluster, such as etcd's, may have the same snapshot without a record of it. */
  isMixed?: boolean | undefined;
  /** The member has not served clients since the restore or import, and compares its data before it does. */
  isNew?: boolean | undefined;
  /** The hexadecimal IDs of the members that it knows to have run. Absent up to version 0.2.1. */
  started?: readonly string[] | undefined;
  /** The members that it lists and that have not run yet. Absent while it replays its log. */
  unstarted?: readonly string[] | undefined;
  /** Its current and removed members. Absent up to version 0.4.0, and if there are too many for a header. */
  known?: readonly string[] | undefined;
  /** Its log has no entry that a leader appended. Absent up to version 0.3.0. */
  isFresh?: boolean | undefined;
}>;

/**
 * A member's response to a starting peer that checks whether it has lost its own log. `claim` is the member's origin
 * statement. IDs are hexadecimal.
 */
export type PeerHistory = Readonly<{
  cluster: string;
  claim: OriginStatement;
  members?: readonly string[] | undefined;
  removed?: readonly string[] | undefined;
  /** The last index of its log now, and when the log was opened, `uptimeMs` ago. */
  lastIndex: number;
  openedIndex: number;
  uptimeMs: number;
}>;

/** The route of the peer port that answers with a `PeerHistory`. */
export const historyPath = "/quorate-history";

const kinds: readonly unknown[] = ["empty", "log", "imported", "restored"];

const isHex = (value: unknown): value is string => typeof value === "string" && /^[0-9a-f]{1,64}$/.test(value);

const idsOf = (value: unknown): string[] | undefined => (Array.isArray(value) ? value.filter(isHex) : undefined);

/** @throws if the text is not a valid `PeerHistory`. */
export function decodeHistory(text: string): PeerHistory {
  const read = JSON.parse(text) as PeerHistory;
  const claim = decodeStatement(JSON.stringify(read.claim));
  const hasNumbers = [read.lastIndex, read.openedIndex, read.uptimeMs].every(Number.isFinite);
  if (claim === undefined || !isHex(read.cluster) || !hasNumbers) throw new Error("malformed history");
  return { ...read, claim, members: idsOf(read.members), removed: idsOf(read.removed) };
}

export const encodeStatement = (claim: OriginStatement): string => JSON.stringify(claim);

/** @returns undefined if there is no statement, or none that this release understands. */
export function decodeStatement(text: string | undefined): OriginStatement | undefined {
  let read: OriginStatement | null;
  try {
    read = JSON.parse(text ?? "null") as OriginStatement | null;
  } catch {
    return undefined; // The member's data is compared by hash instead.
  }
  if (read === null || !kinds.includes(read.kind)) return undefined;
  const flags = {
    generation: isHex(read.generation) ? read.generation : undefined,
    isMixed: read.isMixed === true,
    isNew: read.isNew === true,
    isFresh: typeof read.isFresh === "boolean" ? read.isFresh : undefined,
    started: idsOf(read.started),
    unstarted: idsOf(read.unstarted),
    known: idsOf(read.known),
  };
  if (read.kind !== "restored") return { kind: read.kind, ...flags };
  const { digest, revision } = read.snapshot ?? {};
  if (!isHex(digest) || typeof revision !== "number") return undefined;
  return { kind: read.kind, snapshot: { digest, revision }, ...flags };
}

/** True when two members began with different data, so that one log cannot make them equal. */
export function isConflict(a: OriginStatement, b: OriginStatement): boolean {
  if (a.kind === "empty" || b.kind === "empty") return false;
  if (a.generation !== undefined && b.generation !== undefined && a.generation !== b.generation) return true;
  if (a.snapshot !== undefined && b.snapshot !== undefined) return a.snapshot.digest !== b.snapshot.digest;
  // In a mixed cluster a member may have the same snapshot without a record of it.
  return [a, b].some(({ kind, isMixed }) => kind === "restored" && isMixed !== true);
}

/**
 * True if `member` has lost its log. A member publishes its client URLs only after its log has an entry from a leader.
 * So if its log has none, but a peer lists it as started, this is not the log with which it has voted and acknowledged.
 */
export function hasLostLog(member: bigint, memberStatement: OriginStatement, peer: OriginStatement): boolean {
  return memberStatement.isFresh === true && peer.started?.includes(member.toString(16)) === true;
}

/**
 * Whether the member has run in a cluster without a generation, while the peer's cluster still waits for its first
 * start. That is unknown until the peer has replayed its log and completed its own first start.
 */
export function predatesPeerCluster(
  member: bigint,
  memberStatement: OriginStatement,
  peerId: bigint,
  peer: OriginStatement,
): "yes" | "no" | "unknown" {
  const id = member.toString(16);
  const hasRunWithoutGeneration =
    memberStatement.isFresh === false &&
    memberStatement.generation === undefined &&
    memberStatement.started?.includes(id) === true;
  const wasBootstrappedOrRestored = peer.kind === "log" || peer.kind === "restored";
  // A peer with a fresh log is handled by `hasLostLog`.
  if (
    !hasRunWithoutGeneration ||
    !wasBootstrappedOrRestored ||
    peer.isFresh !== false ||
    peer.started?.includes(id) !== false
  )
    return "no";
  // A new cluster has a generation as soon as any member has published its URLs.
  if (peer.generation === undefined && peer.started.length > 0) return "no";
  if (peer.unstarted === undefined) return "unknown";
  if (!peer.unstarted.includes(id)) return "no";
  return peer.unstarted.includes(peerId.toString(16)) ? "unknown" : "yes";
}

/** Completes a sentence that begins with the name of the member. */
export function describeStatement({ kind, snapshot, generation }: OriginStatement): string {
  if (snapshot !== undefined) {
    const since = generation === undefined ? "" : ` and has run as cluster generation ${generation}`;
    return `was restored from a snapshot at revision ${snapshot.revision} (fingerprint ${snapshot.digest.slice(0, 12)})${since}`;
  }
  return kind === "imported" ? "was imported from etcd" : "was bootstrapped empty or still has its earlier data";
}
