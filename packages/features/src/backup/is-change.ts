import { LeaseWork } from "@quorate/proto/internal";
import type { Entry } from "@quorate/raft";
import { EntryField, viewEntry } from "@quorate/state-machine";

const withoutEffect: ReadonlySet<number> = new Set([
  EntryField.authenticate,
  EntryField.authStatus,
  EntryField.userGet,
  EntryField.userList,
  EntryField.roleGet,
  EntryField.roleList,
  EntryField.clusterMemberAttrSet,
]);

/**
 * Whether an entry is worth an upload to the backup archive. Elections, logins and lease checkpoints are not: they wait
 * for the next change. A lease that is restored without its last checkpoint only lives longer.
 */
export function isChange({ kind, data }: Entry): boolean {
  if (kind !== "normal") return true;
  if (data.length === 0) return false;
  const { field, start, end } = viewEntry(data);
  if (field === EntryField.leaseWork) return LeaseWork.decode(data.subarray(start, end)).expired.length > 0;
  return !withoutEffect.has(field);
}
