// Collects the members' hashes during a migration, while a cluster has both etcd and Quorate members. An etcd member
// applies no entries while it scans its store for a hash, so automatic checks use only the hashes that compactions have
// recorded.
import type { MemberId, Revision } from "@quorate/common";
import {
  type HistoryHash,
  type OtherMembers,
  ownHash,
  type PeerHash,
  peerHashes,
  PeerRequestKind,
} from "@quorate/core/peers";
import { MvccError } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";

/** This member's and its peers' hashes of the history up to `revision`. */
export type Hashes = Readonly<{
  revision: Revision;
  own: HistoryHash;
  peers: readonly PeerHash[];
  /** The members that have applied all entries, and have still not reached the revision. */
  missingRevision?: readonly MemberId[];
  /** An etcd member has not responded, and may still be scanning. */
  isEtcdBusy?: boolean;
}>;

/**
 * "lacking": the member has caught up, but has not reached the revision. "not-scanned": it gave no hash and is not
 * scanning. "unknown": the request failed, and the member may still be scanning.
 */
type ScanResult = Readonly<{ member: MemberId; outcome: PeerHash | "lacking" | "not-scanned" | "unknown" }>;

export type HashSources = Readonly<{
  state: MemberState;
  otherMembers: OtherMembers;
  leader(): MemberId | undefined;
  isConnected(member: MemberId): boolean;
  /** A short wait, for a member that lags. */
  pause(): Promise<void>;
}>;

/** The timeout of requests that need no scan. */
const requestTimeoutMs = 5000;
/** A member has this long to scan its store, plus the time to read it at this speed. */
const [scanMs, scannedBytesPerMs] = [300_000, 10_000];
const attemptsMax = 10;

/**
 * The hashes that the members recorded when they compacted at `revision`. Nobody scans a store for them.
 *
 * A member that lacks the recorded hash refuses the request, but only if it has applied a later compaction; otherwise
 * it would scan. So this member must have applied one, and each peer first confirms that it has caught up.
 */
export async function recordedHashes(sources: HashSources, revision: Revision): Promise<Hashes | undefined> {
  const { state, otherMembers } = sources;
  // In a request for a hash, revision 0 means the newest.
  if (revision <= 0 || revision >= (state.mvcc.compactedRevision ?? 0)) return undefined;
  const own = await ownHashIfAvailable(state, revision);
  if (own === undefined) return undefined;
  const members = await caughtUpAmong(
    otherMembers,
    otherMembers.ids.filter((id) => recordsHashes(state, id)),
  );
  return { revision, own, peers: await peerHashes(otherMembers, revision, { members, timeoutMs: requestTimeoutMs }) };
}

/**
 * The hashes that this member and an etcd leader have recorded for a compaction that etcd has asked about. The request
 * comes from the leader's compaction hash check, so the leader is certain to have the hash without a scan.
 */
export async function hashesOfLeader(sources: HashSources, revision: Revision): Promise<Hashes | undefined> {
  const { state, otherMembers } = sources;
  const leader = sources.leader();
  if (leader === undefined || !isEtcd(state, leader) || !recordsHashes(state, leader)) return undefined;
  if (revision <= 0 || revision > (state.mvcc.compactedRevision ?? 0)) return undefined;
  const own = await ownHashIfAvailable(state, revision);
  // A hash that was recorded at a compaction names the previous compaction. One that names `revision` is from a scan.
  if (own === undefined || own.compacted === revision) return undefined;
  return {
    revision,
    own,
    peers: await peerHashes(otherMembers, revision, { members: [leader], timeoutMs: requestTimeoutMs }),
  };
}

/**
 * The hashes of the newest revision, for which every member scans its store.
 *
 * etcd members scan one after the other, the leader last. Quorate members go on applying entries during a scan, so they
 * all begin at once: a compaction between two of their scans would make the hashes incomparable.
 */
export async function scannedHashes(sources: HashSources, shouldContinue: () => boolean): Promise<Hashes | undefined> {
  const { state, otherMembers } = sources;
  if (!shouldContinue()) return undefined;
  const { revision, compactedRevision } = state.mvcc;
  // At the revision of a compaction, a member would give its recorded hash or a new one, depending on when it started.
  const request = { revision, requestedRevision: (revision === compactedRevision ? 0 : revision) as Revision };
  const scanEtcdSequentially = async (): Promise<ScanResult[]> => {
    const scanned: ScanResult[] = [];
    const waiting = new Set(otherMembers.ids.filter((id) => isEtcd(state, id)));
    // After an unknown outcome that member may still be scanning, and two paused members could cost the quorum.
    while (waiting.size > 0 && shouldContinue() && scanned.at(-1)?.outcome !== "unknown") {
      const member = [...waiting].find((id) => id !== sources.leader()) ?? ([...waiting][0] as MemberId);
      waiting.delete(member);
      scanned.push({ member, outcome: await scan(sources, member, request) });
    }
    return scanned;
  };
  const [own, etcdResults, ...quorateResults] = await Promise.all([
    ownHashIfAvailable(state, request.requestedRevision),
    scanEtcdSequentially(),
    ...otherMembers.ids
      .filter((id) => !isEtcd(state, id))
      .map(async (member) => ({ member, outcome: await scan(sources, member, request) })),
  ]);
  const all = [...etcdResults, ...quorateResults];
  const peers = all.flatMap(({ outcome }) => (typeof outcome === "string" ? [] : [outcome]));
  const missingRevision = all.filter(({ outcome }) => outcome === "lacking").map(({ member }) => member);
  return own && { revision, own, peers, missingRevision, isEtcdBusy: etcdResults.at(-1)?.outcome === "unknown" };
}

/** Repeats the request only if the member has refused it, and may only be lagging. */
async function scan(
  { state, otherMembers, isConnected, pause }: HashSources,
  member: MemberId,
  { revision, requestedRevision }: Readonly<{ revision: Revision; requestedRevision: Revision }>,
): Promise<ScanResult["outcome"]> {
  if (!isConnected(member)) return "not-scanned";
  const timeoutMs = scanMs + Math.ceil(state.mvcc.size().inUseBytes / scannedBytesPerMs);
  const requestHash = async (at: number): Promise<PeerHash | "future" | "not-scanned" | "unknown"> => {
    let reason = "";
    const onFailure = (_: MemberId, error: unknown): void => {
      reason = String(error);
    };
    const [hash] = await peerHashes(otherMembers, at as Revision, { members: [member], timeoutMs, onFailure });
    if (reason.includes("mvcc/future-revision")) return "future";
    return hash ?? (reason.includes("mvcc/compacted") ? "not-scanned" : "unknown");
  };
  // etcd 3.4 cannot confirm that it has caught up.
  const isCaughtUp = (await caughtUpAmong(otherMembers, [member])).length > 0;
  let found = await requestHash(requestedRevision);
  for (let attempt = 1; found === "future" && !isCaughtUp && attempt < attemptsMax; attempt++) {
    await pause();
    found = await requestHash(requestedRevision);
  }
  if (found === "future") return isCaughtUp ? "lacking" : "not-scanned";
  if (typeof found === "string") return found;
  return isCaughtUp && found.newestRevision < revision ? "lacking" : found;
}

/** Those of the members that confirm to have applied every entry that is committed now. */
async function caughtUpAmong(otherMembers: OtherMembers, members: readonly MemberId[]): Promise<MemberId[]> {
  const options = { members, timeoutMs: requestTimeoutMs };
  const responses = await otherMembers.requestAll(
    PeerRequestKind.catchUp,
    new Uint8Array(0),
    { decode: () => true },
    options,
  );
  return responses.map(({ member }) => member);
}

function isEtcd({ compatibility }: MemberState, member: MemberId): boolean {
  return compatibility.peer(member)?.kind === "etcd";
}

function ownHashIfAvailable({ mvcc }: MemberState, revision: Revision): Promise<HistoryHash | undefined> {
  return ownHash(mvcc, revision).catch((error: unknown) => {
    if (error instanceof MvccError) return undefined; // It is compacted, or the store has been replaced.
    throw error;
  });
}

/**
 * etcd records the hashes from 3.5.5 on. Before 3.5.16 they can differ although the data is equal: after an interrupted
 * compaction, and after a compaction at the revision of a deletion.
 */
function recordsHashes({ compatibility }: MemberState, member: MemberId): boolean {
  const peer = compatibility.peer(member);
  return peer?.kind !== "etcd" || peer.version.localeCompare("3.5.16", "en", { numeric: true }) >= 0;
}
