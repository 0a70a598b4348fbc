import type { Fingerprint } from "@quorate/datadir";

/** What a member states about its data in every call to a peer. */
export type OriginClaim = Readonly<{
  /** "empty": a joining member without data. "log": no restore or import is on record. */
  kind: "empty" | "log" | "imported" | "restored";
  snapshot?: Fingerprint | undefined;
  /** Tells apart clusters with the same IDs: see `findGeneration` in `machine.ts`. */
  generation?: string | undefined;
  /** See `DataOrigin`. */
  isMixed?: boolean | undefined;
  /** It has not served clients since the restore or import, and compares its data before it does. */
  isNew?: boolean | undefined;
  /** The hexadecimal IDs of the members that it has seen run. Absent up to version 0.2.1. */
  started?: readonly string[] | undefined;
  /** The members that it lists and has not seen run. Absent while it replays its log. */
  unstarted?: readonly string[] | undefined;
  /** Its current and removed members. Absent up to version 0.4.0, and if there are too many for a header. */
  known?: readonly string[] | undefined;
  /** Its log has no entry of a leader. Absent up to version 0.3.0. */
  isFresh?: boolean | undefined;
}>;

/** What a member tells a starting peer that doubts its own log. IDs are hexadecimal. */
export type PeerHistory = Readonly<{
  cluster: string;
  claim: OriginClaim;
  members?: readonly string[] | undefined;
  removed?: readonly string[] | undefined;
  /** Where its log ends, and where it ended when it was opened, `uptimeMs` ago. */
  lastIndex: number;
  openedIndex: number;
  uptimeMs: number;
}>;

/** The route of the peer port that answers with a `PeerHistory`. */
export const historyPath = "/quorate-history";

const kinds: readonly unknown[] = ["empty", "log", "imported", "restored"];

const isHex = (value: unknown): value is string => typeof value === "string" && /^[0-9a-f]{1,64}$/.test(value);

const idsOf = (value: unknown): string[] | undefined => (Array.isArray(value) ? value.filter(isHex) : undefined);

/** @throws for anything but a history. */
export function decodeHistory(text: string): PeerHistory {
  const read = JSON.parse(text) as PeerHistory;
  const claim = decodeClaim(JSON.stringify(read.claim));
  const hasNumbers = [read.lastIndex, read.openedIndex, read.uptimeMs].every(Number.isFinite);
  if (claim === undefined || !isHex(read.cluster) || !hasNumbers) throw new Error("malformed history");
  return { ...read, claim, members: idsOf(read.members), removed: idsOf(read.removed) };
}

export const encodeClaim = (claim: OriginClaim): string => JSON.stringify(claim);

/** @returns undefined for a member that states nothing, or nothing that this release understands. */
export function decodeClaim(text: string | undefined): OriginClaim | undefined {
  let read: OriginClaim | null;
  try {
    read = JSON.parse(text ?? "null") as OriginClaim | null;
  } catch {
    return undefined; // its data is compared by hash instead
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
export function isConflict(a: OriginClaim, b: OriginClaim): boolean {
  if (a.kind === "empty" || b.kind === "empty") return false;
  if (a.generation !== undefined && b.generation !== undefined && a.generation !== b.generation) return true;
  if (a.snapshot !== undefined && b.snapshot !== undefined) return a.snapshot.digest !== b.snapshot.digest;
  // In a mixed cluster a member may have the same snapshot without a record of it.
  return [a, b].some(({ kind, isMixed }) => kind === "restored" && isMixed !== true);
}

/**
 * A member publishes its URLs only when its log has an entry of a leader. So a peer that knows them proves that a
 * fresh log is not the one with which the member has voted and acknowledged.
 */
export function hasLostLog(member: bigint, its: OriginClaim, peer: OriginClaim): boolean {
  return its.isFresh === true && peer.started?.includes(member.toString(16)) === true;
}

/**
 * Whether the member has run in a cluster without a generation, while the peer's cluster still waits for its first
 * start. That is unknown until the peer has replayed its log and completed its own first start.
 */
export function predates(
  member: bigint,
  its: OriginClaim,
  peerId: bigint,
  peer: OriginClaim,
): "yes" | "no" | "unknown" {
  const id = member.toString(16);
  const isOld = its.isFresh === false && its.generation === undefined && its.started?.includes(id) === true;
  const isBegunHere = peer.kind === "log" || peer.kind === "restored";
  // `hasLostLog` judges a peer with a fresh log.
  if (!isOld || !isBegunHere || peer.isFresh !== false || peer.started?.includes(id) !== false) return "no";
  // A new cluster has a generation as soon as any member has published its URLs.
  if (peer.generation === undefined && peer.started.length > 0) return "no";
  if (peer.unstarted === undefined) return "unknown";
  if (!peer.unstarted.includes(id)) return "no";
  return peer.unstarted.includes(peerId.toString(16)) ? "unknown" : "yes";
}

/** Completes a sentence that begins with the name of the member. */
export function describeClaim({ kind, snapshot, generation }: OriginClaim): string {
  if (snapshot !== undefined) {
    const since = generation === undefined ? "" : ` and has run as cluster generation ${generation}`;
    return `was restored from a snapshot at revision ${snapshot.revision} (fingerprint ${snapshot.digest.slice(0, 12)})${since}`;
  }
  return kind === "imported" ? "was imported from etcd" : "was bootstrapped empty or still has its earlier data";
}
