// pnpm bench soak --previous PATH [--minutes 45] [--nodes 30] [--json FILE]
//
// A cluster of the previous release grows from one member. Under a real control plane it is upgraded, rolled back and upgraded again,
// and loses leaders, links and a member. It then runs undisturbed for two thirds of the time, because a restart would hide a leak.
// Needs root, openssl and Kubernetes' three servers on the PATH.
import assert from "node:assert/strict";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  anonymousBytesOf,
  directoryBytesOf,
  makeCertificates,
  memberBinary,
  runSoak,
  type SoakStep,
  soakOptions,
  until,
} from "@quorate/tests-harness";
import type { Api } from "../control-plane/api.ts";
import { Kubelets } from "../control-plane/kubelets.ts";
import { startKubernetes } from "../control-plane/plane.ts";
import { Ledger } from "./ledger.ts";
import { levelOf } from "./levels.ts";
import { type NetworkFault, networkFaults } from "./network-faults.ts";
import { limits, SoakCluster } from "./soak-cluster.ts";

const mebibyte = 2 ** 20;
const minutesPerKill = 5;
/** Even in a short run, a network fault outlasts an election. */
const faultMsMin = 5000;
const checkEverySeconds = 30;
/** Twice the default of --backup-max-lag. */
const backupLagMs = 10_000;

const { minutes, nodes, ...paths } = soakOptions({ minutes: 45, nodes: 30, previous: "", json: "" });
if (paths.previous === "" || !(minutes > 0 && nodes >= 1)) {
  console.error("usage: pnpm bench soak --previous PATH [--minutes N] [--nodes N] [--json FILE]");
  process.exit(2);
}
const previous = resolve(paths.previous);
const summary: string[] = [];

function report(line: string): void {
  summary.push(line);
  console.log(`${new Date().toISOString()} ${line}`);
}

function fail(problem: string): void {
  report(`FAILED: ${problem}`);
  process.exitCode = 1;
}

async function check(cluster: SoakCluster, ledger: Ledger): Promise<void> {
  const before = ledger.acknowledged;
  await until("an acknowledged write", () => ledger.acknowledged > before);
  for (const member of cluster.members) {
    member.checkIncidents();
    await using reader = cluster.connect([member]);
    await ledger.verify(reader, member.name);
  }
  await cluster.compareHashes();
  await ledger.trim();
}

/** A new pod runs only if the API server, the controller manager and the scheduler all work. */
async function awaitNewPod(api: Api): Promise<void> {
  const running = async (): Promise<string[]> => {
    const page = await api.call("GET", "/api/v1/namespaces/default/pods?fieldSelector=status.phase%3DRunning");
    return JSON.parse(page ?? "").items.map(({ metadata }: { metadata: { uid: string } }) => metadata.uid);
  };
  const known = new Set(await until("the API server", running, { everyMs: 1000 }));
  await until("a new running pod", async () => (await running()).some((uid) => !known.has(uid)), { everyMs: 1000 });
}

async function disturb(cluster: SoakCluster, ledger: Ledger, api: Api, seconds: number): Promise<void> {
  const rolls = { upgraded: memberBinary(), "rolled back": previous, "upgraded again": memberBinary() };
  const pauses = 2 * cluster.members.length * Object.keys(rolls).length + Object.keys(networkFaults).length + 1;
  const pauseMs = (1000 * seconds) / pauses;
  const pause = async (): Promise<void> => {
    await sleep(pauseMs);
    await check(cluster, ledger);
  };
  let kills = 0;
  const afterRestart = async (): Promise<void> => {
    await pause();
    if (kills >= minutes / minutesPerKill) return;
    kills++;
    await cluster.killLeader();
    await pause();
  };
  const cut = async (name: string, fault: NetworkFault): Promise<void> => {
    const { failed } = ledger;
    await cluster.cutLinks(fault, () => sleep(Math.max(pauseMs, faultMsMin)));
    await check(cluster, ledger);
    report(`recovered from ${name}; failed writes: ${ledger.failed - failed}`);
  };
  const steps: SoakStep[] = [
    ...Object.entries(rolls).map(([name, binary]): SoakStep => [name, () => cluster.roll(binary, afterRestart)]),
    ...Object.entries(networkFaults).map(([name, fault]): SoakStep => [name, () => cut(name, fault)]),
    ["replaced a member", () => cluster.replaceLeader().then(pause)],
  ];
  const failure = await runSoak(steps, { verify: () => awaitNewPod(api) });
  assert.ok(failure === undefined, `the step "${failure}"`);
  report(`${Object.keys(rolls).join(", ")}, killed ${kills} leaders and replaced a member`);
}

async function watchLevels(cluster: SoakCluster, ledger: Ledger, seconds: number): Promise<void> {
  const gauge = (name: string, stepBytes: number, read: () => number) => ({
    name,
    stepBytes,
    read,
    samples: [] as number[],
  });
  const gauges = [
    ...cluster.members.flatMap(({ name, pid, directory }) => [
      gauge(`memory of ${name}`, 12 * mebibyte, () => anonymousBytesOf(pid)),
      gauge(`database of ${name}`, 8 * mebibyte, () => directoryBytesOf(join(directory, "data/member/snap"))),
      // One segment, and the entry that ends it.
      gauge(`WAL of ${name}`, limits.memoryBytes / 16 + mebibyte, () =>
        directoryBytesOf(join(directory, "data/member/wal")),
      ),
    ]),
    gauge("archive", 16 * mebibyte, () => directoryBytesOf(cluster.archive)),
  ];
  const { failed } = ledger;
  const sample = async (): Promise<void> => {
    for (let second = 0; second < checkEverySeconds; second++) {
      await sleep(1000);
      for (const { samples, read } of gauges) samples.push(read());
    }
    console.log(`MiB: ${gauges.map(({ read }) => Math.round(read() / mebibyte)).join(" ")}`);
  };
  const verify = (): Promise<void> => check(cluster, ledger);
  const failure = await runSoak([["undisturbed", sample]], { minutes: seconds / 60, verify });
  assert.ok(failure === undefined, "a check of the undisturbed cluster");
  const levels = gauges.map(({ name, samples, stepBytes }) => ({ name, ...levelOf(samples, stepBytes) }));
  for (const { name, early, late } of levels)
    report(`${name}: ${(early / mebibyte).toFixed(1)} MiB, later ${(late / mebibyte).toFixed(1)}`);
  const growing = levels.filter(({ isLevel }) => !isLevel).map(({ name }) => name);
  if (growing.length > 0) fail(`still growing: ${growing.join(", ")}`);
  if (ledger.failed > failed) fail(`${ledger.failed - failed} writes have failed in the undisturbed cluster`);
}

async function runLoad(cluster: SoakCluster, directory: string): Promise<Ledger> {
  await using cleanup = new AsyncDisposableStack();
  // Events would otherwise pile up for an hour.
  const api = await startKubernetes(cluster.members, { directory, cleanup }, ["--event-ttl=2m"]);
  const kubelets = cleanup.use(new Kubelets(api));
  await kubelets.start(nodes);
  kubelets.churn(1);
  const ledger = cleanup.use(new Ledger(cleanup.use(cluster.connect())));
  await disturb(cluster, ledger, api, 20 * minutes);
  await watchLevels(cluster, ledger, 40 * minutes);
  await awaitNewPod(api);
  await check(cluster, ledger);
  report(
    `${minutes} minutes with ${nodes} nodes: no loss among ${ledger.acknowledged} checked writes, and the hashes agree`,
  );
  report(`failed requests: ${ledger.failed} writes, ${api.failures.length} to the API server`);
  return ledger;
}

await using cleanup = new AsyncDisposableStack();
const directory = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "quorate-soak-"))).path;
makeCertificates(directory, { isRsa: true });
const cluster = new SoakCluster(previous, directory, cleanup);
try {
  await cluster.start();
  const ledger = await runLoad(cluster, directory);
  const { hash, revision } = await cluster.compareHashes();
  await sleep(backupLagMs);
  const restored = await cluster.restore(cleanup);
  await ledger.verify(restored, "the backup");
  assert.equal((await restored.maintenance.hashKv(revision)).hash, hash, "the backup's hash differs");
  report(`the backup restores revision ${revision} with the cluster's hash`);
} catch (error) {
  console.error(cluster.logs, error);
  fail((error as Error).message.slice(0, 500));
}
if (paths.json !== "") writeFileSync(paths.json, JSON.stringify({ summary: summary.join("\n") }));
