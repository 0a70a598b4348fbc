import { finding } from "@quorate/core/condition";
import { microseconds } from "@quorate/core/tracing";
import type { MemberStore } from "@quorate/mvcc/internal";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { formatDuration } from "./explain-request.js";

const reportWindowMs = 600_000;
const ongoingDelayAgeMaxUs = 1_000_000;

/**
 * This member's report on the client that has last delayed a compaction or defragmentation. The store's `owner`
 * schedules those operations on the database file.
 * @param nowMs on the monotonic clock.
 */
export function slowClientOf(mvcc: MemberStore, nowMs: number): Partial<MemberCondition> {
  const slow = mvcc.owner.slowClient;
  if (slow === undefined || nowMs - slow.atMs > reportWindowMs) return {};
  return {
    slowClient: slow.client,
    slowClientDelayUs: microseconds(slow.delayMs),
    slowClientAgeUs: microseconds(nowMs - slow.atMs),
  };
}

/** Names the clients that compactions or defragmentations have had to wait for. */
export function findSlowClients(members: readonly MemberCondition[]): Finding[] {
  return members
    .filter(({ slowClient }) => slowClient !== "")
    .map(({ memberId, memberName: member, slowClient: client, slowClientDelayUs: delayUs, slowClientAgeUs: ageUs }) => {
      const [severity, when] =
        ageUs < ongoingDelayAgeMaxUs
          ? [Severity.WARNING, "so far"]
          : [Severity.NOTE, `until ${formatDuration(Number(ageUs) / 1000)} ago`];
      const sentence = `Client ${client} has delayed a compaction or defragmentation on member ${member} by ${formatDuration(Number(delayUs) / 1000)} ${when}, with a watch, a large response or a snapshot.`;
      const advice =
        "The member bounds this delay. If it recurs, check that client and its network, or have it read in pages.";
      return finding(
        { severity, kind: "slow-client", sentence, advice, about: [memberId] },
        { member, client, delayUs },
      );
    });
}
