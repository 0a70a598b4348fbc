import type { LogIndex, MemberId } from "@quorate/common";
import { readConfChange } from "@quorate/core/wire";
import { decodeConfChange, type MemoryLog } from "@quorate/raft";
import { decodeMemberChanges, type MemberState } from "@quorate/state-machine";

/**
 * The members that a sole voter's next unapplied membership change adds or promotes. It needs no other member to commit
 * that change, so these additions are certain.
 * @returns undefined if another member votes, or may do so.
 */
export function additionsOfSoleVoter(
  { member, membership, mvcc }: MemberState,
  log: MemoryLog,
): MemberId[] | undefined {
  const selfAndVoters = membership.known().filter(({ id, isLearner }) => id === member || !isLearner);
  if (selfAndVoters.length !== 1 || selfAndVoters[0]?.id !== member) return undefined;
  for (let index = mvcc.applied.index + 1; index <= log.lastIndex; index++) {
    const entry = log.at(index as LogIndex);
    if (entry === undefined) return undefined;
    if (entry.kind === "normal") continue;
    const changes = decodeMemberChanges(readConfChange(decodeConfChange(entry.kind, entry.data)).change);
    const ids = changes.flatMap((change) => ("record" in change ? change.record.id : "id" in change ? change.id : []));
    const addedIds = ids.filter((id) => id !== member && !membership.shouldDisconnect(id));
    if (addedIds.length > 0) return addedIds;
  }
  return [];
}
