import { conversionGrowthMax, formatGoBytes, quotaForConverted } from "@quorate/common/internal";
import type { Finding } from "./finding.js";
import { nameOf, type ReachedMember, type ClusterSurvey } from "./survey.js";

/**
 * Checks that the data fits into the etcd members' quota after conversion to Quorate's format, at the worst-case
 * growth, which is the factor `conversionGrowthMax`.
 */
export async function quotaFinding(survey: ClusterSurvey): Promise<Finding> {
  const finding = (result: Finding["result"], message: string): Finding => ({ check: "quota", result, message });
  let verdict = finding("ok", "The converted data fits.");
  for (const one of survey.reached.filter(({ runs }) => runs === "etcd")) {
    const used = Number(one.status.dbSizeInUse);
    const needed = quotaForConverted(used * conversionGrowthMax);
    const quota = await quotaOf(survey, one);
    const advice = `Give the Quorate members a --quota-backend-bytes of at least ${needed}.`;
    if (quota === undefined) verdict = finding("note", `${nameOf(one)} does not tell its quota. ${advice}`);
    else if (quota > 0 && needed > quota) {
      const usage = `${nameOf(one)} uses ${formatGoBytes(used)} of its quota of ${formatGoBytes(quota)}`;
      return finding("warning", `${usage}, and the data can grow up to ${conversionGrowthMax} times. ${advice}`);
    }
  }
  return verdict;
}

/** The member's quota in bytes: negative if it has none, undefined if unknown. Status reports it only from etcd 3.6. */
async function quotaOf(survey: ClusterSurvey, member: ReachedMember): Promise<number | undefined> {
  if (member.status.dbSizeQuota !== 0n) return Number(member.status.dbSizeQuota);
  const metric = /^etcd_server_quota_backend_bytes (\S+)$/m.exec((await survey.fetchText(member, "/metrics")) ?? "");
  return Number(metric?.[1]) || undefined;
}
