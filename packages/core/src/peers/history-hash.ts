// HashKV of this member and of others, for the checks that compare their data.
import type { MemberId, Revision } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { HashKVRequest, HashKVResponse } from "@quorate/proto";
import type { PeerRequestOptions, OtherMembers } from "./other-members.js";
import { PeerRequestKind } from "./peer-requests.js";

/** A hash of the history up to one revision. `compacted` is -1 before the first compaction. */
export type HistoryHash = Readonly<{ hash: number; compacted: number }>;

/** `revision` is the one that was hashed, and `newestRevision` that member's current one. */
export type PeerHash = HistoryHash & Readonly<{ member: MemberId; revision: number; newestRevision: number }>;

/** @throws MvccError if the revision is compacted or not yet reached. */
export async function ownHash(mvcc: Pick<Mvcc, "hashKv">, revision: Revision): Promise<HistoryHash> {
  const { hash, compactRevision } = await mvcc.hashKv(revision);
  return { hash, compacted: compactRevision ?? -1 };
}

/** Members that are silent or do not have the revision are left out. */
export async function peerHashes(
  otherMembers: OtherMembers,
  revision: Revision,
  options: PeerRequestOptions,
): Promise<PeerHash[]> {
  const request = HashKVRequest.encode({ revision: BigInt(revision) });
  const responses = await otherMembers.requestAll(PeerRequestKind.hashKv, request, HashKVResponse, options);
  return responses.map(({ member, response: { hash, compactRevision, hashRevision, header } }) => ({
    member,
    hash,
    compacted: Number(compactRevision),
    revision: Number(hashRevision),
    newestRevision: Number(header?.revision ?? 0n),
  }));
}

/** Histories that were compacted at different revisions have different hashes, so these prove nothing. */
export function compareHashes(one: HistoryHash, other: HistoryHash): "equal" | "different" | "incomparable" {
  if (one.compacted !== other.compacted) return "incomparable";
  return one.hash === other.hash ? "equal" : "different";
}
