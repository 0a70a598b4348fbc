import { it } from "vitest";
import { lacksPromtool, testAlertRules } from "./alert-rules.js";

const verified = (member: string) => `quorate_backup_verified_timestamp_seconds{job="j",instance="${member}"}`;
const failed = (member: string) => `quorate_backup_verification_failed{job="j",instance="${member}"}`;

/** @param series one sample every five minutes, of which a day has 288. The time begins at 0. */
const scenario = (hour: number, alerts: readonly string[], series: Record<string, string>) => ({
  interval: "5m",
  input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
  promql_expr_test: [
    {
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${hour}h`,
      exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    },
  ],
});

// Only Prometheus can evaluate its rules.
it.skipIf(lacksPromtool)("a failed or overdue verification of the backup alerts (needs promtool)", () => {
  const tests = [
    // Only the uploader has the values, and the leader changes.
    scenario(60, [], { [verified("a")]: "3600x288 0x432", [verified("b")]: "0x288 86400x288 172800x144" }),
    scenario(1, ["QuorateBackupVerificationFailed"], { [failed("a")]: "0x12", [failed("b")]: "1x12" }),
    scenario(40, [], { [verified("a")]: "3600x480" }),
    scenario(52, ["QuorateBackupNotVerified"], { [verified("a")]: "3600x624" }),
    // An archive that has never been verified.
    scenario(52, ["QuorateBackupNotVerified"], { [verified("a")]: "0x624" }),
  ];
  testAlertRules(tests, "5m");
});
