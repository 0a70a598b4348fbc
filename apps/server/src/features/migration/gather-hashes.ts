// The two ways to get the members' hashes during a migration. etcd applies no entry while it scans its store for a hash.
import type { MemberId, Revision } from "@quorate/common";
import { MvccError } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import { type HistoryHash, ownHash, type PeerHash, peerHashes } from "../../core/peers/history-hash.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerQuestion } from "../../core/peers/peer-questions.js";

export type Hashes = Readonly<{ revision: Revision; own: HistoryHash; peers: readonly PeerHash[] }>;

export type HashSources = Readonly<{
  state: MemberState;
  others: OtherMembers;
  leader(): MemberId | undefined;
  isConnected(member: MemberId): boolean;
  /** A short wait, for a member that lags. */
  pause(): Promise<void>;
}>;

const recordedMs = 5000;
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
  const { state, others } = sources;
  // In a request for a hash, revision 0 means the newest.
  if (revision <= 0 || revision >= (state.mvcc.compactedRevision ?? 0)) return undefined;
  const own = await ownHashIfAvailable(state, revision);
  if (own === undefined) return undefined;
  const options = { members: others.ids.filter((id) => recordsHashes(state, id)), timeoutMs: recordedMs };
  const caughtUp = await others.ask(PeerQuestion.catchUp, new Uint8Array(0), { decode: () => true }, options);
  const members = caughtUp.map(({ member }) => member);
  return { revision, own, peers: await peerHashes(others, revision, { ...options, members }) };
}

/**
 * The hashes of the newest revision, for which every member scans its store.
 *
 * etcd members scan one after the other, the leader last. Quorate members go on applying entries during a scan, so they
 * all begin at once: a compaction between two of their turns would make the hashes incomparable.
 */
export async function scannedHashes(sources: HashSources): Promise<Hashes | undefined> {
  const { state, others } = sources;
  const { revision, compactedRevision } = state.mvcc;
  // At the revision of a compaction, a member would give its recorded hash or a new one, depending on when it started.
  const asked = (revision === compactedRevision ? 0 : revision) as Revision;
  const isEtcd = (id: MemberId): boolean => state.compatibility.peer(id)?.kind === "etcd";
  const [own, ofEtcd, ...ofQuorate] = await Promise.all([
    ownHashIfAvailable(state, asked),
    scanInTurn(sources, others.ids.filter(isEtcd), asked),
    ...others.ids.filter((id) => !isEtcd(id)).map((id) => scanInTurn(sources, [id], asked)),
  ]);
  return own && { revision, own, peers: [...ofEtcd, ...ofQuorate.flat()] };
}

async function scanInTurn(sources: HashSources, members: readonly MemberId[], revision: Revision): Promise<PeerHash[]> {
  const hashes: PeerHash[] = [];
  const waiting = new Set(members);
  while (waiting.size > 0) {
    const member = [...waiting].find((id) => id !== sources.leader()) ?? ([...waiting][0] as MemberId);
    waiting.delete(member);
    const outcome = sources.isConnected(member) ? await scan(sources, member, revision) : "not-scanned";
    // The member may still be scanning, and two paused members could cost the quorum.
    if (outcome === "unknown") break;
    if (outcome !== "not-scanned") hashes.push(outcome);
  }
  return hashes;
}

/** Repeats the request only if the member has refused it because it lags. */
async function scan(
  { state, others, pause }: HashSources,
  member: MemberId,
  revision: Revision,
): Promise<PeerHash | "not-scanned" | "unknown"> {
  const timeoutMs = scanMs + Math.ceil(state.mvcc.size().inUseBytes / scannedBytesPerMs);
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    let reason = "";
    const failed = (_: MemberId, error: unknown): void => {
      reason = String(error);
    };
    const [hash] = await peerHashes(others, revision, { members: [member], timeoutMs, failed });
    if (hash !== undefined) return hash;
    if (reason.includes("mvcc/compacted")) break;
    if (!reason.includes("mvcc/future-revision")) return "unknown";
    await pause();
  }
  return "not-scanned";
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
