import { quoteGoBytes } from "@quorate/common/internal";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family, GaugeCell } from "@quorate/telemetry/internal";
import type { Member } from "../member/member.js";

type Core = Pick<Member["core"], "quotaUses">;
/** Undefined for a limit that is not set. */
type Read = (use: ReturnType<Core["quotaUses"]>[number]) => number | bigint | undefined;

const families: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  quorate_quota_used_bytes: ["Bytes that count against the quota of a prefix.", ({ usedBytes }) => usedBytes],
  quorate_quota_limit_bytes: ["The limit on the bytes of a prefix.", ({ bytesLimit }) => bytesLimit || undefined],
  quorate_quota_used_keys: ["Keys of a prefix that has a quota.", ({ keys }) => keys],
  quorate_quota_limit_keys: ["The limit on the keys of a prefix.", ({ keysLimit }) => keysLimit || undefined],
  quorate_quota_refusals_total: ["Writes that this member has refused for a quota.", ({ refusals }) => refusals],
};

/** Each quota has its own series, whose label is the prefix with Go's escapes. */
export function collectQuotas(metrics: Metrics, core: Core): void {
  const all = Object.entries(families).map(([name, [help, read]]) => {
    const type = name.endsWith("_total") ? "counter" : "gauge";
    return { family: metrics.own(name, { type, help, labels: ["prefix"] }) as Family<GaugeCell | CounterCell>, read };
  });
  metrics.onCollect(() => {
    for (const { family } of all) family.reset();
    for (const use of core.quotaUses()) {
      const prefix = quoteGoBytes(use.prefix).slice(1, -1);
      for (const { family, read } of all) {
        const value = read(use);
        if (value === undefined) continue;
        const cell = family.with(prefix);
        if ("set" in cell) cell.set(Number(value));
        else cell.add(Number(value));
      }
    }
  });
}
