import type { LineQueue } from "@quorate/features/audit";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family } from "@quorate/telemetry/internal";

/** The lines of the audit log. Only a member with `--audit-log` has this metric. */
export function collectAudit(metrics: Metrics, totals: LineQueue["totals"]): void {
  const lines = metrics.own("quorate_audit_lines_total", {
    type: "counter",
    help: "Requests whose line in the audit log was written, or was dropped because its disk was slow, full or failing.",
    labels: ["result"],
  }) as Family<CounterCell>;
  const collected = { written: 0, dropped: 0 };
  metrics.onCollect(() => {
    for (const result of ["written", "dropped"] as const) lines.with(result).add(totals[result] - collected[result]);
    Object.assign(collected, totals);
  });
}
