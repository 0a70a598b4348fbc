import { fromBase64 } from "@quorate/proto/internal/values";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { CommandLine } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { usePolled } from "../../components/polled.js";
import { formatBytes, formatNumber, translate } from "../../language/translate.js";
import { type PrefixQuota, readQuotas } from "../../member/usage.js";
import { UsageTable, WithBar } from "./usage-table.js";

const refreshMs = 5000;
/** A cluster can have thousands of quotas, so only the fullest are shown. */
const rowsMax = 50;
/** The alert uses the same share. */
const warningShare = 0.8;

const share = (used = "0", limit?: string): number => (limit === undefined ? 0 : Number(used) / Number(limit));
const fullness = (quota: PrefixQuota): number =>
  Math.max(share(quota.used_bytes, quota.bytes_limit), share(quota.keys, quota.keys_limit));

/** Shows the quotas of key prefixes with their use, the fullest first. Without quotas it shows nothing. */
export function QuotaPanel() {
  const { connection } = useApp();
  const { value, error } = usePolled((stop) => readQuotas(connection, stop), { everyMs: refreshMs });
  const { quotas = [], warnings = [] } = value ?? {};
  if (quotas.length === 0) return <ErrorAlert error={error} />;
  const shown = quotas.toSorted((a, b) => fullness(b) - fullness(a)).slice(0, rowsMax);
  return (
    <section class="titled-table" aria-label={translate("Quotas")}>
      <h2>{translate("Quotas")}</h2>
      <ErrorAlert error={error} />
      {warnings.map((warning) => (
        <p key={warning} class="problem">
          {warning}
        </p>
      ))}
      <UsageTable
        label={translate("Quotas")}
        header={{
          texts: [translate("Key prefix")],
          figures: [translate("Size"), translate("Keys"), translate("Quota used")],
        }}
        rows={shown.map(rowOf)}
      />
      {shown.length < quotas.length ? (
        <p class="faint">{translate("Quotas that are not shown: {count}", { count: quotas.length - shown.length })}</p>
      ) : undefined}
      <CommandLine command={plainCommand("quota", "list")} />
    </section>
  );
}

function rowOf(quota: PrefixQuota) {
  const use = (format: (count: number) => string, used = "0", limit?: string) =>
    limit === undefined ? (
      format(Number(used))
    ) : (
      <WithBar text={`${format(Number(used))} / ${format(Number(limit))}`} share={Math.min(1, share(used, limit))} />
    );
  const percent = `${quota.measuring === true ? "≈ " : ""}${Math.floor(100 * fullness(quota))} %`;
  return {
    texts: [
      quota.prefix === undefined ? (
        translate("(total)")
      ) : (
        <EscapedBytes key="prefix" bytes={fromBase64(quota.prefix)} />
      ),
    ],
    figures: [
      use(formatBytes, quota.used_bytes, quota.bytes_limit),
      use(formatNumber, quota.keys, quota.keys_limit),
      fullness(quota) < warningShare ? (
        percent
      ) : (
        <strong key="percent" class="problem">
          {percent}
        </strong>
      ),
    ],
  };
}
