import { it } from "vitest";
import { lacksPromtool, testAlertRules } from "./alert-rules.js";

// It needs promtool, which .ci/run installs.
it.skipIf(lacksPromtool)("one dropped line of the audit log raises the alert, which ends by itself", () => {
  const series = (result: string, values: string) => ({
    series: `quorate_audit_lines_total{job="quorate",instance="m1",result="${result}"}`,
    values,
  });
  const firing = (time: string, isFiring: boolean) => ({
    expr: 'count(ALERTS{alertname="QuorateAuditLinesDropped",alertstate="firing"})',
    eval_time: time,
    exp_samples: isFiring ? [{ labels: "{}", value: 1 }] : [],
  });
  const input_series = [series("written", "0+100x60"), series("dropped", "0x10 1x50")];
  const promql_expr_test = [firing("10m", false), firing("12m", true), firing("40m", false)];
  testAlertRules([{ interval: "1m", input_series, promql_expr_test }], "1m");
});
