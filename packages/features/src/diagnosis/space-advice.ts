import { type AlarmMember, AlarmType } from "@quorate/proto";
import type { MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";

/** `uncompactedRevision` is the current revision. It is absent if a compaction at that revision would be refused. */
export type StoreState = Readonly<{ alarms: readonly AlarmMember[]; uncompactedRevision?: number | undefined }>;

/** The command that discards the whole history, if there is any. */
export function compactionCommands({ uncompactedRevision }: StoreState): string[] {
  return uncompactedRevision === undefined ? [] : [`compaction ${uncompactedRevision}`];
}

/** How to free space in a database that is near its quota, or has reached it. */
export function spaceAdvice(store: StoreState, members: readonly MemberCondition[]): string {
  const isActive = (type: number): boolean => store.alarms.some(({ alarm }) => alarm === type);
  // That alarm blocks deletions and compactions, and "alarm disarm" would clear it too.
  if (isActive(AlarmType.CORRUPT)) return "Resolve the CORRUPT alarm first, then repeat the diagnosis.";
  // A full database takes longer to defragment than the default timeout allows.
  const shrink = [...compactionCommands(store), "defrag --cluster --command-timeout=10m"];
  const deletion = "If there are unneeded keys, delete them and repeat the diagnosis, because the revision changes.";
  const skipped = members.some(({ learner, silent }) => learner || silent)
    ? " The defragmentation fails at a learner or an unreachable member, but continues with the others."
    : "";
  const raise =
    "If the current keys need the space, raise the quota with quoratectl config set quota-backend-bytes SIZE";
  return isActive(AlarmType.NOSPACE)
    ? `${deletion} To discard the history, shrink the files and disarm the alarm, run: ${commandList(...shrink, "alarm disarm")}.${skipped} ${raise}, which also disarms the alarm.`
    : `${deletion} To discard the history and shrink the files, run: ${commandList(...shrink)}.${skipped} ${raise}.`;
}
