import { type Fact, Finding, type MemberCondition } from "@quorate/proto";

type Words = Readonly<{ severity: number; kind: string; sentence: string; advice: string; about: readonly bigint[] }>;

export function finding(
  { about, ...words }: Words,
  facts: Readonly<Record<string, string | number | bigint>> = {},
): Finding {
  const list = Object.entries(facts).map(([name, value]): Fact => ({ name, value: String(value) }));
  return Finding.create({ ...words, memberIds: [...about], facts: list });
}

/** The part of the quota that may be used before it is mentioned. */
const quotaShare = 0.8;

export function isNearQuota({ databaseBytes, quotaBytes }: MemberCondition): boolean {
  return quotaBytes > 0n && Number(databaseBytes) >= Number(quotaBytes) * quotaShare;
}
