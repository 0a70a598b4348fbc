// Outages at their real durations, in the series that three members export. The suite `alerts` causes them for real.
import { it } from "vitest";
import { lacksPromtool, testAlertRules } from "./alert-rules.js";

const members = [1, 2, 3];
const minutes = 40;
/** The members that run in a minute, and the pairs whose link is cut, such as "12". */
type State = Readonly<{ running: readonly number[]; cut?: readonly string[]; learner?: number; leaders?: number }>;
/** What a job scrapes: Quorate with its own metrics, Quorate without the parameter for them, or etcd. */
type Job = "full" | "plain" | "etcd";

function seriesOf(stateAt: (minute: number) => State, job: Job) {
  const series = new Map<string, string[]>();
  for (let minute = 0; minute <= minutes; minute++) {
    const { running, cut = [], learner, leaders = 1 } = stateAt(minute);
    for (const member of members) {
      const isUp = running.includes(member);
      const set = (metric: string, value: number | boolean, more = ""): void => {
        if (job !== "full" && metric.startsWith("quorate_")) return;
        const name = `${metric}{job="j",instance="m${member}"${more}}`;
        series.set(name, [...(series.get(name) ?? []), isUp || metric === "up" ? `${Number(value)}` : "stale"]);
      };
      const peers = members.filter((peer) => peer !== member);
      const reaches = (peer: number) => running.includes(peer) && !cut.includes([member, peer].sort().join(""));
      set("up", isUp);
      set("etcd_server_id", 1, `,server_id="${member}"`);
      set("etcd_server_go_version", 1, `,server_go_version="${job === "etcd" ? "go1.26.0" : "node-26.0.0"}"`);
      set("quorate_event_loop_active_seconds_total", minute);
      set("etcd_server_is_learner", member === learner);
      const hasLeader = member === learner || peers.some((peer) => peer !== learner && reaches(peer));
      set("etcd_server_has_leader", hasLeader);
      set("etcd_server_is_leader", hasLeader && running.indexOf(member) < leaders);
      set("quorate_service_level", peers.some(reaches) ? 0 : 5, ',cause="no-quorum"');
      for (const known of members) set("etcd_network_known_peers", 1, `,Remote="${known}"`);
      for (const peer of peers) {
        set("etcd_network_active_peers", reaches(peer), `,Remote="${peer}"`);
        set("quorate_peer_connected", reaches(peer), `,To="${peer}",name="m${peer}"`);
        set("quorate_peer_link_fault", !reaches(peer), `,To="${peer}",name="m${peer}",fault="cut"`);
      }
    }
  }
  return [...series].map(([name, values]) => ({ series: name, values: values.join(" ") }));
}

/** The fault begins in the fifth minute. `alert` is the only one that it ever raises, and it still fires in the end. */
function scenario(alert: string | undefined, faultAt: (minute: number) => State, job: Job = "full") {
  const names = [...(alert === undefined ? [] : [alert]), ...(job === "plain" ? ["MetricsMissing"] : [])];
  const samples = names.map((name) => ({ labels: `{alertname="Quorate${name}"}`, value: 1 }));
  const firing = 'ALERTS{alertstate="firing"}';
  return {
    interval: "1m",
    input_series: seriesOf((minute) => (minute < 5 ? { running: members } : faultAt(minute - 5)), job),
    promql_expr_test: [firing, `count_over_time(${firing}[1h])`].map((alerts) => ({
      expr: `count by (alertname) (${alerts})`,
      eval_time: `${minutes}m`,
      exp_samples: samples,
    })),
  };
}

// Only Prometheus can evaluate its rules.
it.skipIf(lacksPromtool)("each outage raises one alert, and rebooting the hosts none (needs promtool)", () => {
  const tests = [
    scenario(undefined, (minute) => ({ running: members.filter((member) => member !== 1 + Math.floor(minute / 4)) })),
    scenario("MemberDown", () => ({ running: [1, 2] })),
    scenario("WithoutLeader", () => ({ running: [1] })),
    scenario("WithoutLeader", () => ({ running: [] })),
    // A learner keeps reporting the leader that it has last seen.
    scenario("WithoutLeader", () => ({ running: [1, 3], learner: 3 })),
    scenario("WithoutLeader", () => ({ running: members, cut: ["12"], learner: 3 })),
    scenario("ClustersShareJob", () => ({ running: members, leaders: 2 })),
    // The last member is in a crash loop.
    scenario("WithoutLeader", (minute) => ({ running: minute % 2 === 0 ? [1] : [] })),
    scenario("WithoutLeader", () => ({ running: members, cut: ["12", "13", "23"] })),
    scenario("MemberWithoutLeader", () => ({ running: members, cut: ["13", "23"] })),
    scenario("LinkCut", () => ({ running: members, cut: ["23"] })),
    ...(["plain", "etcd"] as const).flatMap((job) => [
      scenario(undefined, () => ({ running: members }), job),
      scenario(
        undefined,
        (minute) => ({ running: members.filter((member) => member !== 1 + Math.floor(minute / 4)) }),
        job,
      ),
      scenario("MemberDown", () => ({ running: [1, 2] }), job),
      scenario("WithoutLeader", () => ({ running: [1] }), job),
      scenario("MemberWithoutLeader", () => ({ running: members, cut: ["13", "23"] }), job),
    ]),
  ];
  testAlertRules(tests, "1m");
});
