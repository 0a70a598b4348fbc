import { formatGoBytes } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { finding } from "@quorate/core/condition";
import type { PrefixNode } from "@quorate/mvcc/internal";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, PrefixQuota } from "@quorate/proto/internal";
import { type Quota, type QuotaTable, quotedPrefix } from "./quota-table.js";

type Core = CoreView<"state" | "live">;

/**
 * The quotas fit if the cluster's quota is this many times their sum. A compaction can leave SQLite's pages only a
 * third full, and values of half a page waste the other half.
 */
const fileFactor = 3;
/** The share of a limit from which a diagnosis warns. The alert in `contrib` has the same. */
const nearShare = 0.8;
const findingsMax = 10;

/** @throws MvccError "mvcc/corrupt". */
export function describeQuota({ state }: Core, table: QuotaTable, { prefix, limits }: Quota): PrefixQuota {
  const ledger = table.ledger();
  const { chargedBytes, dataBytes, isMeasured } = ledger.spaceOf(prefix);
  const row = state.namedValues.get("quota", prefix);
  const wireLimit = (limit: number): bigint => (limit === Infinity ? 0n : BigInt(limit));
  return {
    prefix: Buffer.from(prefix, "latin1"),
    bytesLimit: wireLimit(limits.bytes),
    keysLimit: wireLimit(limits.keys),
    usedBytes: BigInt(chargedBytes),
    dataBytes: BigInt(dataBytes),
    keys: BigInt(ledger.keysOf(prefix)),
    measuring: !isMeasured,
    author: row?.author ?? "",
    changedAtMs: BigInt(row?.changedAtMs ?? 0),
  };
}

/** The reasons why the quotas do not protect their tenants. */
export function fitWarnings({ live }: Core, { index: { nodes } }: QuotaTable): string[] {
  const limited = nodes.filter(({ value }) => value.limits.bytes < Infinity);
  const warnings: string[] = [];
  for (const [outer, inner] of Map.groupBy(limited, enclosingQuota)) {
    const bytes = inner.reduce((sum, { value }) => sum + value.limits.bytes, 0);
    if (outer !== undefined && bytes > outer.limits.bytes) {
      warnings.push(
        `The quotas within ${quotedPrefix(outer)} add up to ${formatGoBytes(bytes)}, which is more than its own, so one of their tenants can stop another.`,
      );
    } else if (outer === undefined && fileFactor * bytes > (live.quotaBytes ?? Infinity)) {
      warnings.push(
        `The quotas add up to ${formatGoBytes(bytes)}. In the worst case the database needs ${fileFactor} times that, so tenants can still raise NOSPACE unless quota-backend-bytes is at least ${fileFactor * bytes}.`,
      );
    }
  }
  return warnings;
}

/** The reason why the tenant of a quota might never recover from its history. */
export function compactionWarnings({ live: { autoCompaction } }: Core, { limits }: Quota): string[] {
  if (autoCompaction.mode === "periodic" || limits.bytes === Infinity) return [];
  const cause =
    autoCompaction.mode === "off" ? "Automatic compaction is off" : "Compaction by revision needs further writes";
  return [
    `${cause}, so a tenant whose history fills its quota stays there, unless a client such as kube-apiserver compacts. Set auto-compaction-mode to periodic and auto-compaction-retention to a duration, with "quoratectl config set".`,
  ];
}

/** The nearest quota around this one that limits bytes. */
function enclosingQuota({ parent }: PrefixNode<Quota>): Quota | undefined {
  return parent === undefined || parent.value.limits.bytes < Infinity ? parent?.value : enclosingQuota(parent);
}

/** Reports the fullest quotas that are near a limit. @throws MvccError "mvcc/corrupt". */
export function findFullQuotas(core: Core, table: QuotaTable): Finding[] {
  const shares = table.all().map((quota) => {
    const { usedBytes, keys } = describeQuota(core, table, quota);
    const [bytesShare, keysShare] = [Number(usedBytes) / quota.limits.bytes, Number(keys) / quota.limits.keys];
    return { quota, usedBytes, keys, isBytes: bytesShare >= keysShare, share: Math.max(bytesShare, keysShare) };
  });
  const fullest = shares.filter(({ share }) => share >= nearShare).sort((a, b) => b.share - a.share);
  return fullest.slice(0, findingsMax).map(({ quota, usedBytes, keys, isBytes, share }) => {
    const { limits } = quota;
    const use = isBytes
      ? `${formatGoBytes(usedBytes)} of ${formatGoBytes(limits.bytes)}, with its history`
      : `${keys} of ${limits.keys} keys`;
    const sentence = `The prefix ${quotedPrefix(quota)} uses ${Math.floor(100 * share)} % of its quota: ${use}. Writes beyond the quota are refused.`;
    // Prefixes may hold any bytes, so they stay out of commands that an operator might paste.
    const advice = `Delete keys that are not needed${isBytes ? " and compact" : ""}, or raise the limit with "quoratectl quota set".`;
    const facts = { prefix: quotedPrefix(quota).slice(1, -1), usedBytes, keys };
    return finding({ severity: Severity.WARNING, kind: "prefix-near-quota", sentence, advice, about: [] }, facts);
  });
}
