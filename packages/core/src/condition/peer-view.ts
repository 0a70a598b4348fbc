import type { MemberId } from "@quorate/common";
import type { LinkSummary } from "../contract/link-state.js";
import type { InterruptionKind } from "../tracing/interruptions.js";

/**
 * The measurements of a peer and of the network link to it. `status` is the peer's last report, which arrived `ageMs`
 * ago.
 */
export type PeerView = LinkSummary &
  Readonly<{ id: MemberId; grade: string; isPrompt: boolean; ageMs: number }> &
  Readonly<{ status: Readonly<{ isThrottled: boolean; isUnlimited: boolean }> | undefined }>;

/** Whether the peer is running, and has reported within this time that it is short of CPU time. */
export function hasReportedShortage({ status, ageMs, isRefusing }: PeerView, withinMs: number): boolean {
  return status?.isThrottled === true && !isRefusing && ageMs < withinMs;
}

/** How a peer or its link holds up requests, if it does. */
export function interruptionOf({ grade, isPrompt, isRefusing, status }: PeerView): InterruptionKind | undefined {
  if (isRefusing) return "peer-stopped";
  if (grade === "cut") return "link-cut";
  if (grade !== "slow" && isPrompt) return undefined;
  if (status?.isThrottled === true) return "peer-starved";
  // The link's grade, its measured quality, leaves out the delays during which either end was busy.
  return grade === "slow" ? "link-slow" : "link-late";
}
