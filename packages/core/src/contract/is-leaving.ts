import type { MemberCondition } from "@quorate/proto/internal";

/** Whether a member that still responds must count as gone, because it is stopping or repairing its database. */
export function isLeaving({ transitions, integrity }: MemberCondition): boolean {
  return transitions?.stopping === true || Boolean(integrity?.repairState);
}
