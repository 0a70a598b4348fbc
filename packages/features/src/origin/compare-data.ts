import { type Clock, type LogIndex, type MemberId, PeerError, type Revision } from "@quorate/common";
import type { ApplyProgress } from "@quorate/core/contract";
import {
  compareHashes,
  type HistoryHash,
  type OtherMembers,
  ownHash,
  peerHashes,
  PeerRequestKind,
} from "@quorate/core/peers";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { MemberCondition } from "@quorate/proto/internal";

/** "unknown": the peer is unreachable or lags, or a compaction intervened. Try again later. */
export type DataComparison = "equal" | "different" | "unknown";

type Dependencies = Readonly<{ mvcc: Mvcc; progress: ApplyProgress; otherMembers: OtherMembers; clock: Clock }>;

/** Hashing a large database takes minutes. */
const hashTimeoutMs = 300_000;
const catchUpTimeoutMs = 1000;
const pollMs = 50;

/**
 * Compares the key history of this member with a peer's, while both apply entries. Equal hashes at
 * one revision are not enough: one history may be a prefix of the other. So each member must also
 * reach the other's revision by the time it has applied the same entry. Uses only peer requests that every release
 * supports.
 */
export async function compareData(peer: MemberId, dependencies: Dependencies): Promise<DataComparison> {
  const { mvcc, progress } = dependencies;
  const { revision, compactedRevision } = mvcc;
  const { index } = mvcc.applied;
  if (!(await hasReached(peer, index, dependencies))) return "unknown";
  const atOwnRevision = await compareAt(peer, revision, dependencies);
  if (atOwnRevision === "future") return "different";
  // At the compacted revision, a member may return the hash that it recorded during that compaction. That hash names
  // the previous compaction, so "incomparable" proves nothing there.
  if (atOwnRevision === "incomparable" && revision !== compactedRevision) {
    const isIdle = (await fetchAppliedIndex(peer, dependencies)) === index && mvcc.applied.index === index;
    return isIdle ? "different" : "unknown";
  }
  if (atOwnRevision === "different" || atOwnRevision === "unknown") return atOwnRevision;

  const next = (revision + 1) as Revision;
  const theirs = await fetchPeerHash(peer, next, dependencies);
  if (theirs === "future") return "equal";
  // The peer's applied index, by which it had reached revision `next`.
  const reached = theirs === "unknown" ? undefined : await fetchAppliedIndex(peer, dependencies);
  if (reached === undefined) return "unknown";
  if (!(await new Promise<boolean>((resolve) => progress.whenApplied(reached, catchUpTimeoutMs, resolve))))
    return "unknown";
  if (mvcc.revision < next) return "different";
  const atNext = typeof theirs === "string" ? "unknown" : await compareWithOwn(theirs, next, mvcc);
  return atNext === "incomparable" ? "unknown" : atNext;
}

async function hasReached(peer: MemberId, index: LogIndex, dependencies: Dependencies): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < catchUpTimeoutMs; waitedMs += pollMs) {
    const applied = await fetchAppliedIndex(peer, dependencies);
    if (applied === undefined) return false;
    if (applied >= index) return true;
    await new Promise<void>((resolve) => dependencies.clock.after(pollMs, resolve));
  }
  return false;
}

async function fetchAppliedIndex(peer: MemberId, { otherMembers }: Dependencies): Promise<LogIndex | undefined> {
  const [found] = await otherMembers.requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition, {
    members: [peer],
  });
  return found && (Number(found.response.appliedIndex) as LogIndex);
}

async function compareAt(peer: MemberId, revision: Revision, dependencies: Dependencies) {
  const theirs = await fetchPeerHash(peer, revision, dependencies);
  return typeof theirs === "string" ? theirs : compareWithOwn(theirs, revision, dependencies.mvcc);
}

async function compareWithOwn(theirs: HistoryHash, revision: Revision, mvcc: Mvcc) {
  try {
    return compareHashes(await ownHash(mvcc, revision), theirs);
  } catch (error) {
    if (error instanceof MvccError) return "unknown";
    throw error;
  }
}

/** "future": the peer has not reached the revision. "incomparable": the peer has compacted it. */
async function fetchPeerHash(
  peer: MemberId,
  revision: Revision,
  { otherMembers }: Dependencies,
): Promise<HistoryHash | "future" | "incomparable" | "unknown"> {
  let reason = "";
  const onFailure = (_member: MemberId, error: unknown): void => {
    if (error instanceof PeerError && error.fault.code === "peer/refused") reason = error.fault.reason;
  };
  const [found] = await peerHashes(otherMembers, revision, { members: [peer], timeoutMs: hashTimeoutMs, onFailure });
  if (found !== undefined) return found;
  if (reason === "mvcc/future-revision") return "future";
  return reason === "mvcc/compacted" ? "incomparable" : "unknown";
}
