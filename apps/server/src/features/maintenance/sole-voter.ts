import type { LogIndex } from "@quorate/common";
import { decodeConfChange, type MemoryLog } from "@quorate/raft";
import { decodeMemberChanges, type MemberState } from "@quorate/state-machine";
import { readConfChange } from "../../core/wire/conf-change-id.js";

/** Whether no other member votes, and the entries that are not applied yet add or promote none. */
export function isSoleVoter({ member, membership, mvcc }: MemberState, log: MemoryLog): boolean {
  const deciding = membership.known().filter(({ id, isLearner }) => id === member || !isLearner);
  if (deciding.length !== 1 || deciding[0]?.id !== member) return false;
  for (let index = mvcc.applied.index + 1; index <= log.lastIndex; index++) {
    const entry = log.at(index as LogIndex);
    if (entry === undefined) return false;
    if (entry.kind === "normal") continue;
    const changes = decodeMemberChanges(readConfChange(decodeConfChange(entry.kind, entry.data)).change);
    const ids = changes.map((change) => ("record" in change ? change.record.id : change.id));
    if (ids.some((id) => id !== member && !membership.isGone(id))) return false;
  }
  return true;
}
