import { it } from "vitest";
import { lacksPromtool, testAlertRules } from "./alert-rules.js";

const link = (name: string, fault: string) => `quorate_peer_link_fault{instance="a",name="${name}",fault="${fault}"}`;
const level = 'quorate_service_level{instance="a",cause="no-quorum"}';

/** @param series one sample every 15 seconds. */
const scenario = (alerts: number, series: Record<string, string>) => ({
  interval: "15s",
  input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
  promql_expr_test: [
    {
      expr: 'count(max_over_time(ALERTS{alertname="QuorateFaultMasked",alertstate="firing"}[15m])) or vector(0)',
      eval_time: "10m",
      exp_samples: [{ labels: "{}", value: alerts }],
    },
  ],
});

// Only Prometheus can evaluate its rules.
it.skipIf(lacksPromtool)("a masked fault alerts, and a restart does not (needs promtool)", () => {
  const tests = [
    scenario(0, { [link("b", "cut")]: "0x40", [level]: "0x40" }),
    // The hosts reboot in turn, for three minutes each.
    scenario(0, {
      [link("b", "cut")]: "1x12 0x28",
      [link("c", "cut")]: "0x12 1x12 0x16",
      'quorate_peer_connected{instance="a",name="b"}': "0x12 1x28",
      'quorate_peer_connected{instance="a",name="c"}': "1x12 0x12 1x16",
      [level]: "0x24 _x12 2 0x3",
    }),
    scenario(1, { [link("b", "cut")]: "1x40" }),
    scenario(1, {
      [link("b", "lossy")]: "1 0 0 0 ".repeat(10).trim(),
      [link("b", "slow")]: "0 0 1 0 ".repeat(10).trim(),
    }),
    scenario(1, { [level]: "5x40" }),
  ];
  testAlertRules(tests, "15s");
});
