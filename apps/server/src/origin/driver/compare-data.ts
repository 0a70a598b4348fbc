import { type Clock, type LogIndex, type MemberId, PeerError, type Revision } from "@quorate/common";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { MemberCondition } from "@quorate/proto";
import type { ApplyProgress } from "../../core/contract/apply-progress.js";
import { compareHashes, type HistoryHash, ownHash, peerHashes } from "../../core/peers/history-hash.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerRequestKind } from "../../core/peers/peer-requests.js";

/** "unknown": the peer is unreachable or lags, or a compaction intervened. Try again later. */
export type Verdict = "equal" | "different" | "unknown";

type CompareParts = Readonly<{ mvcc: Mvcc; progress: ApplyProgress; others: OtherMembers; clock: Clock }>;

/** Hashing a large database takes minutes. */
const hashMs = 300_000;
const catchUpMs = 1000;
const pollMs = 50;

/**
 * Compares the key history of this member with a peer's, while both apply entries. Equal hashes at
 * one revision are not enough: one history may be a prefix of the other. So each member must also
 * reach the other's revision by the time it has applied the same entry. Uses only peer requests that every release
 * supports.
 */
export async function compareData(peer: MemberId, parts: CompareParts): Promise<Verdict> {
  const { mvcc, progress } = parts;
  const { revision, compactedRevision } = mvcc;
  const { index } = mvcc.applied;
  if (!(await hasReached(peer, index, parts))) return "unknown";
  const atOwn = await compareAt(peer, revision, parts);
  if (atOwn === "future") return "different";
  // The hash kept from a compaction names the compaction before it, so it is not always comparable.
  if (atOwn === "incomparable" && revision !== compactedRevision) {
    const isIdle = (await appliedAt(peer, parts)) === index && mvcc.applied.index === index;
    return isIdle ? "different" : "unknown";
  }
  if (atOwn === "different" || atOwn === "unknown") return atOwn;

  const next = (revision + 1) as Revision;
  const theirs = await hashAt(peer, next, parts);
  if (theirs === "future") return "equal";
  const reached = theirs === "unknown" ? undefined : await appliedAt(peer, parts);
  if (reached === undefined) return "unknown";
  if (!(await new Promise<boolean>((resolve) => progress.whenApplied(reached, catchUpMs, resolve)))) return "unknown";
  if (mvcc.revision < next) return "different";
  const atNext = typeof theirs === "string" ? "unknown" : await compareWithOwn(theirs, next, mvcc);
  return atNext === "incomparable" ? "unknown" : atNext;
}

async function hasReached(peer: MemberId, index: LogIndex, parts: CompareParts): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < catchUpMs; waitedMs += pollMs) {
    const applied = await appliedAt(peer, parts);
    if (applied === undefined) return false;
    if (applied >= index) return true;
    await new Promise<void>((resolve) => parts.clock.after(pollMs, resolve));
  }
  return false;
}

async function appliedAt(peer: MemberId, { others }: CompareParts): Promise<LogIndex | undefined> {
  const [found] = await others.requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition, {
    members: [peer],
  });
  return found && (Number(found.response.appliedIndex) as LogIndex);
}

async function compareAt(peer: MemberId, revision: Revision, parts: CompareParts) {
  const theirs = await hashAt(peer, revision, parts);
  return typeof theirs === "string" ? theirs : compareWithOwn(theirs, revision, parts.mvcc);
}

async function compareWithOwn(theirs: HistoryHash, revision: Revision, mvcc: Mvcc) {
  try {
    return compareHashes(await ownHash(mvcc, revision), theirs);
  } catch (error) {
    if (error instanceof MvccError) return "unknown";
    throw error;
  }
}

async function hashAt(
  peer: MemberId,
  revision: Revision,
  { others }: CompareParts,
): Promise<HistoryHash | "future" | "incomparable" | "unknown"> {
  let reason = "";
  const failed = (_member: MemberId, error: unknown): void => {
    if (error instanceof PeerError && error.fault.code === "peer/refused") reason = error.fault.reason;
  };
  const [found] = await peerHashes(others, revision, { members: [peer], timeoutMs: hashMs, onFailure: failed });
  if (found !== undefined) return found;
  if (reason === "mvcc/future-revision") return "future";
  return reason === "mvcc/compacted" ? "incomparable" : "unknown";
}
