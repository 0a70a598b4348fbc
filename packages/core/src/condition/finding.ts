import { type Fact, Finding, type MemberCondition } from "@quorate/proto/internal";

/** The kinds of problem that a diagnosis of the cluster can report. */
export const findingKinds = [
  "backup-failing",
  "backup-gap",
  "backup-lag",
  "backup-not-configured",
  "backup-standby",
  "busy-member",
  "certificate-expired",
  "certificate-expiring",
  "clocks-apart",
  "corrupt-database",
  "corrupt-wal",
  "cpu-saturated",
  "cpu-throttled",
  "cut-link",
  "different-data",
  "different-settings",
  "disk-filling",
  "disk-full",
  "disk-stalled",
  "dominant-client",
  "leader-should-move",
  "measuring-prefixes",
  "member-away",
  "member-behind",
  "memory-pressure",
  "near-quota",
  "no-leader",
  "peer-refused",
  "prefix-fills-quota",
  "prefix-near-quota",
  "probable-bug",
  "quota-reached",
  "repaired",
  "repairing",
  "settings-ignored",
  "slow-client",
  "slow-disk",
  "slow-link",
  "slow-request",
  "slow-watcher",
  "two-voters",
  "witness-alone",
  "witness-unreachable",
  "witness-unusable",
  "witness-waiting",
] as const;

export type FindingKind = (typeof findingKinds)[number];

/** A finding with the findings that it explains, and with what the cluster has done about it. */
export type Cause = { finding: Finding; symptoms: Finding[]; reactions: string[] };

type FindingFields = Readonly<{
  severity: number;
  kind: FindingKind;
  /** The description of the problem, for operators. */
  sentence: string;
  advice: string;
  /** The IDs of the members that have the problem. */
  about: readonly bigint[];
}>;

export function finding(
  { about, ...fields }: FindingFields,
  facts: Readonly<Record<string, string | number | bigint>> = {},
): Finding {
  const list = Object.entries(facts).map(([name, value]): Fact => ({ name, value: String(value) }));
  return Finding.create({ ...fields, memberIds: [...about], facts: list });
}

export function factOf({ facts }: Finding, name: string): string | undefined {
  return facts.find((fact) => fact.name === name)?.value;
}

/** The fraction of the quota from which a diagnosis warns. */
const quotaShare = 0.8;

export function isNearQuota({ databaseBytes, quotaBytes }: MemberCondition): boolean {
  return quotaBytes > 0n && Number(databaseBytes) >= Number(quotaBytes) * quotaShare;
}
