// The rules for faults that take hours, or that need a slow device. The suite `alerts` causes the others for real.
import { it } from "vitest";
import { lacksPromtool, testAlertRules } from "./alert-rules.js";

const on = (metric: string, instance = "a", more = "") => `${metric}{job="j",instance="${instance}"${more}}`;
const gibibyte = 2 ** 30;

/** @param series one sample a minute. `alerts` are all that fire within two hours. */
const scenario = (alerts: readonly string[], series: Record<string, string>) => ({
  interval: "1m",
  input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
  promql_expr_test: [
    {
      expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))',
      eval_time: "2h",
      exp_samples: alerts.map((name) => ({ labels: `{alertname="Quorate${name}"}`, value: 1 })),
    },
  ],
});

/** A histogram in which `slowPercent` of the observations take between half a second and a second. */
const histogram = (name: string, slowPercent: number, more = "") =>
  Object.fromEntries(
    Object.entries({ "0.001": 100 - slowPercent, "0.5": 100 - slowPercent, "1": 100, "+Inf": 100 }).map(
      ([le, count]) => [on(`${name}_duration_seconds_bucket`, "a", `${more},le="${le}"`), `0+${count}x120`],
    ),
  );
const syncs = (percent: number) => histogram("etcd_disk_wal_fsync", percent);
const commits = (percent: number) => histogram("etcd_disk_backend_commit", percent);
const puts = (percent: number) => histogram("etcd_server_request", percent, ',type="Put"');
const calls = (code: string, service = "KV") =>
  on("grpc_server_handled_total", "a", `,grpc_service="etcdserverpb.${service}",grpc_type="unary",grpc_code="${code}"`);
const quotaRefusals = on("quorate_quota_refusals_total", "a", ',prefix="/app/"');
const refusedByQuota = { [calls("ResourceExhausted")]: "0+50x120", [quotaRefusals]: "0+50x120" };
const database = (values: string) =>
  Object.fromEntries(
    ["a", "b"].flatMap((member) => [
      [on("quorate_mvcc_quota_used_bytes", member), values],
      [on("etcd_server_quota_backend_bytes", member), "2000x120"],
    ]),
  );
const disk = (values: string) => ({
  [on("quorate_disk_free_bytes")]: values,
  [on("quorate_disk_size_bytes")]: `${100 * gibibyte}x120`,
});
const member = (instance: string, changes: string, start: string) => ({
  [on("etcd_server_leader_changes_seen_total", instance)]: changes,
  [on("process_start_time_seconds", instance)]: start,
});
const serving = { [on("etcd_server_id")]: "1x120", [on("etcd_server_has_leader")]: "1x120" };

// Only Prometheus can evaluate its rules.
it.skipIf(lacksPromtool)("each slow fault raises one alert (needs promtool)", () => {
  const tests = [
    scenario([], { ...syncs(0), ...commits(0), ...puts(0), ...database("500x120"), ...disk(`${30 * gibibyte}x120`) }),
    scenario(["SlowDisk"], { ...syncs(5), ...commits(5), ...puts(5) }),
    scenario(["SlowCommits"], { ...syncs(0), ...commits(5), ...puts(5) }),
    scenario(["SlowRequests"], puts(5)),
    scenario(["SomeRequestsFailing"], { [calls("OK")]: "0+98x120", [calls("Unavailable")]: "0+2x120" }),
    scenario([], { [calls("OK")]: "0+50x120", [calls("NotFound")]: "0+50x120" }),
    // A password while authentication is off, a lease that exists, and a learner that cannot be promoted yet.
    ...["Auth", "Lease", "Cluster"].map((service) =>
      scenario([], { [calls("FailedPrecondition", service)]: "0+1x120" }),
    ),
    // Clients have a learner among their endpoints.
    scenario(["SomeRequestsFailing"], { [calls("OK")]: "0+75x120", [calls("FailedPrecondition")]: "0+25x120" }),
    scenario(["RequestsFailing"], { [calls("Unavailable", "Auth")]: "0+1x120" }),
    // A tenant that is at its quota pages nobody, and hides no other failure.
    scenario(["SomeRequestsFailing"], refusedByQuota),
    scenario(["RequestsFailing"], { ...refusedByQuota, [calls("Unavailable")]: "0+50x120" }),
    scenario(["RequestsFailing"], { ...refusedByQuota, [quotaRefusals]: "7+0x120" }),
    scenario(["RequestsFailing"], { ...refusedByQuota, [quotaRefusals]: "0+1x120" }),
    scenario(["ProposalsFailing"], { [on("etcd_server_proposals_failed_total")]: "0+300x120" }),
    scenario(["GrowingFast"], database("100+10x120")),
    scenario(["DiskFilling"], disk(`${39 * gibibyte}-${gibibyte / 8}x120`)),
    scenario(["Fragmented"], {
      [on("etcd_mvcc_db_total_size_in_use_in_bytes")]: `${gibibyte / 4}x120`,
      [on("etcd_mvcc_db_total_size_in_bytes")]: `${gibibyte}x120`,
    }),
    scenario(["ManyElections"], { ...member("a", "0x30 1+1x90", "0x120"), ...member("b", "0x30 1+1x90", "0x120") }),
    scenario(["MemberRestarting"], { ...serving, ...member("a", "0x120", "0+60x120") }),
    // Five pods are replaced in turn, each at a new address and each with an election.
    scenario(
      [],
      Object.assign(
        member("a", "0x30 1+1x4 5x85", "0x120"),
        ...[1, 2, 3, 4, 5].map((n) => member(`new-${n}`, `_x${30 + n} 1x80`, `_x${30 + n} 1800x80`)),
      ),
    ),
    // The other programs of this Prometheus are none of these rules' business.
    scenario([], { [on("up")]: "0x120", [on("process_open_fds")]: "9x120", [on("process_max_fds")]: "10x120" }),
    scenario(["MemberNotScraped"], {
      ...serving,
      [on("etcd_server_id", "b")]: "1x10 stale",
      [on("up", "b")]: "1x10 0x110",
    }),
  ];
  testAlertRules(tests, "1m");
});
