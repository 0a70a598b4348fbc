// Takes one control plane through its start, an idle phase and a phase of pod churn.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { anonymousBytesOf, cpuSecondsOf, metricTotal, rejectionsMetric, writtenBytesOf } from "@quorate/tests-harness";
import { Kubelets } from "./kubelets.ts";
import { type Plane, startPlane } from "./plane.ts";
import type { Phase, Result, Scenario } from "./scenarios.ts";

export async function measure(binary: string, scenario: Scenario, seconds: number): Promise<Result> {
  await using cleanup = new AsyncDisposableStack();
  const plane = await startPlane(binary, scenario, cleanup);
  const startCpuSeconds = Math.max(...plane.members.map(({ pid }) => cpuSecondsOf(pid)));
  await plane.alignLeader();
  const leaderChangesSeen = () => metricTotal(plane.probeUrls.slice(0, 1), "etcd_server_leader_changes_seen_total");
  const changesBefore = await leaderChangesSeen();
  const kubelets = cleanup.use(new Kubelets(plane.api));
  await kubelets.start(scenario.nodes);
  await sleep(1000 * (seconds + 10)); // At the default length, two compactions remove the history of the set-up.
  const idle = await measurePhase(plane, seconds);
  kubelets.churn(scenario.churn);
  const churn = await measurePhase(plane, seconds);
  for (const failure of plane.api.failures.slice(0, 5)) console.error(`${binary}: ${failure}`);
  const rejections = await metricTotal(plane.probeUrls, rejectionsMetric);
  const leaderChanges = (await leaderChangesSeen()) - changesBefore;
  const logLines = leaderChanges > 0 ? plane.members.flatMap(({ log }) => log.split("\n")) : [];
  for (const line of logLines.filter((one) => /leadership|campaign/.test(one))) console.error(`${binary}: ${line}`);
  return { startCpuSeconds, idle, churn, failures: plane.api.failures.length, refusals: rejections, leaderChanges };
}

async function readCounters({ api, members }: Plane) {
  const page = await api.call("GET", "/metrics");
  assert.ok(page !== undefined, "the API server gives no metrics");
  const total = (suffix: string): number =>
    [...page.matchAll(new RegExp(`^etcd_request_duration_seconds_${suffix}\\{.*\\} (\\S+)$`, "gm"))].reduce(
      (sum, [, value]) => sum + Number(value),
      0,
    );
  return {
    seconds: performance.now() / 1000,
    cpuSeconds: members.map(({ pid }) => cpuSecondsOf(pid)),
    writtenBytes: members.map(({ pid }) => writtenBytesOf(pid)),
    requests: total("count"),
    waitedSeconds: total("sum"),
  };
}

async function measurePhase(plane: Plane, seconds: number): Promise<Phase> {
  const before = await readCounters(plane);
  let anonymousBytes = 0;
  for (let second = 0; second < seconds; second++) {
    await sleep(1000);
    anonymousBytes = Math.max(anonymousBytes, ...plane.members.map(({ pid }) => anonymousBytesOf(pid)));
  }
  const after = await readCounters(plane);
  const [elapsed, requests] = [after.seconds - before.seconds, after.requests - before.requests];
  const highestRate = (name: "cpuSeconds" | "writtenBytes"): number =>
    Math.max(...after[name].map((value, at) => value - (before[name][at] as number))) / elapsed;
  return {
    requestsPerSecond: requests / elapsed,
    millicores: 1000 * highestRate("cpuSeconds"),
    anonymousMiB: anonymousBytes / 2 ** 20,
    writtenKBPerSecond: highestRate("writtenBytes") / 1000,
    meanMs: (1000 * (after.waitedSeconds - before.waitedSeconds)) / requests,
  };
}
