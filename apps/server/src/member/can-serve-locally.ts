import type { LogIndex } from "@quorate/common";
import type { ServiceStatus } from "@quorate/core/contract";
import { isVerified } from "@quorate/core/origin";
import type { OriginRecord } from "@quorate/features/origin";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, fieldOf, type MemberState } from "@quorate/state-machine";

type Parts = Readonly<{ state: MemberState; raft: RaftNode; log: MemoryLog; origin: OriginRecord }>;

/**
 * Whether a member that is not ready may open its client ports, for its status and diagnosis. A
 * member that is still joining or replaying its log may not: its status would be outdated, and it
 * might not know yet that authentication is enabled.
 * @param recoveredIndex the last index of the member's log when the member started.
 */
export function canServeLocally(parts: Parts, { cause }: ServiceStatus, recoveredIndex: LogIndex): boolean {
  const { state, raft, log } = parts;
  // Over a faulty link, a member can know a leader and yet be unable to catch up. A long backlog also delays the
  // leader's reports and looks the same, but in that case the first entries have arrived.
  const isCutOff = cause === "no-quorum" && log.lastIndex === recoveredIndex;
  if (raft.leader !== undefined && !isCutOff) return false;
  // Restored or imported data is not served before its origin (the restore or import that it descends from) has been
  // compared with that of a quorum.
  if (!isVerified(parts.origin.found)) return false;
  const hasServedBefore = (state.membership.get(state.member)?.name ?? "") !== "";
  const hasReplayed = state.mvcc.applied.index >= raft.status().commit;
  return hasServedBefore && hasReplayed && !isAuthenticationPending(parts);
}

/**
 * Whether an unapplied entry enables authentication. The commit index is not synced, so an entry beyond it may have
 * been acknowledged before a crash.
 */
function isAuthenticationPending({ state, log }: Parts): boolean {
  if (state.auth.isEnabled) return false;
  for (let index = state.mvcc.applied.index + 1; index <= log.lastIndex; index++) {
    const entry = log.at(index as LogIndex);
    if (entry?.kind === "normal" && entry.data.length > 0 && fieldOf(entry.data) === EntryField.authEnable) return true;
  }
  return false;
}
