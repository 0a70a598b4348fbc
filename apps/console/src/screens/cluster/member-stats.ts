import { translate, formatBytes, formatNumber } from "../../language/translate.js";
import type { MemberHealth } from "../../member/health.js";
import { percentOf } from "./percent.js";

/**
 * Formatted statistics. `lag` counts the entries that are not applied yet, and `position` is the Raft term and index.
 */
export type MemberStats = Readonly<Record<"lag" | "size" | "inUse" | "quota" | "position", string>>;

/** The statistics on a member's card. Undefined if the member did not respond or rejected the token. */
export function memberStatsOf({ status }: MemberHealth, members: readonly MemberHealth[]): MemberStats | undefined {
  if (status === undefined) return undefined;
  const newest = Math.max(...members.map((one) => Number(one.status?.raftIndex ?? 0)));
  const lag = newest - Number(status.raftAppliedIndex ?? 0);
  const [size, quota] = [Number(status.dbSize ?? 0), Number(status.dbSizeQuota ?? 0)];
  return {
    lag: lag <= 0 ? "0" : translate("{lag} {lag|entry|entries}", { lag }),
    size: formatBytes(size),
    inUse: formatBytes(Number(status.dbSizeInUse ?? 0)),
    quota:
      quota > 0
        ? translate("{percent}% of {quota}", { percent: percentOf(size, quota), quota: formatBytes(quota) })
        : "–",
    position: `${formatNumber(Number(status.raftTerm ?? 0))} · ${formatNumber(Number(status.raftIndex ?? 0))}`,
  };
}
