import { say, sayBytes, sayNumber } from "../../language/say.js";
import type { MemberHealth } from "../../member/health.js";
import { percentOf } from "./percent.js";

export type Figures = Readonly<Record<"lag" | "size" | "inUse" | "quota" | "position", string>>;

/** The statistics on a member's card. Undefined if the member did not respond or rejected the token. */
export function figuresOf({ status }: MemberHealth, members: readonly MemberHealth[]): Figures | undefined {
  if (status === undefined) return undefined;
  const newest = Math.max(...members.map((one) => Number(one.status?.raftIndex ?? 0)));
  const lag = newest - Number(status.raftAppliedIndex ?? 0);
  const [size, quota] = [Number(status.dbSize ?? 0), Number(status.dbSizeQuota ?? 0)];
  return {
    lag: lag <= 0 ? "0" : say("{lag} {lag|entry|entries}", { lag }),
    size: sayBytes(size),
    inUse: sayBytes(Number(status.dbSizeInUse ?? 0)),
    quota: quota > 0 ? say("{percent}% of {quota}", { percent: percentOf(size, quota), quota: sayBytes(quota) }) : "–",
    position: `${sayNumber(Number(status.raftTerm ?? 0))} · ${sayNumber(Number(status.raftIndex ?? 0))}`,
  };
}
