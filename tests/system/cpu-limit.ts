// Writes to three members and saves their snapshots under CPU limits, alone and beside a busy process in the same cgroup.
// A throttled member may be slow, but it fails no write, loses no lease, keeps its leader, refuses nobody, and blames neither its disk nor a client.
// Needs root and the cpu and memory controllers. Arguments select scenarios by the start of their titles, such as "100m".
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { bytesField, numberField } from "@quorate/bench/load/wire.mjs";
import {
  check,
  finishChecks,
  memberBinary,
  metricTotal,
  ProgramProcess,
  rejectionsMetric,
} from "@quorate/tests-harness";
import { Client } from "./large-data/client.ts";
import { LimitedCluster, type Member } from "./limited-cluster.ts";

type Scenario = Readonly<{ millicores: number; mebibytes: number; hasNeighbor: boolean }>;

const scenarios: readonly Scenario[] = [
  { millicores: 100, mebibytes: 128, hasNeighbor: false },
  { millicores: 250, mebibytes: 128, hasNeighbor: true },
  { millicores: 500, mebibytes: 256, hasNeighbor: false },
  { millicores: 500, mebibytes: 256, hasNeighbor: true },
];
/** The quotas that busy processes use up together. A group is throttled only if the machine can give it its quota. */
const busyMillicoresMax = 750;
const seconds = 20;
const writesPerSecond = 100;
const lease = { id: 1, ttlSeconds: 10 };

function startBusyProcess(cluster: LimitedCluster, member: Member): ProgramProcess {
  const busy = new ProgramProcess({
    program: cluster.groupOf(member).launcher("bash", join(member.directory, "busy")),
    words: ["-c", `while ((SECONDS < ${3 * seconds})); do :; done`],
    directory: member.directory,
  });
  busy.start();
  return busy;
}

/** Writes at a fixed rate, however slowly the member responds. @returns the errors. */
async function write(client: Client): Promise<string[]> {
  const errors: string[] = [];
  const writes: Promise<unknown>[] = [];
  const startMs = performance.now();
  for (let i = 0; i < seconds * writesPerSecond; i++) {
    await sleep(Math.max(0, startMs + (1000 * i) / writesPerSecond - performance.now()));
    const value = createHash("shake128", { outputLength: 1000 }).update(String(i)).digest("hex");
    const put = Buffer.concat([bytesField(1, `/pods/${(i * 7919) % 999}`), bytesField(2, value)]);
    writes.push(client.unary("KV/Put", put).catch((error) => errors.push(String(error))));
  }
  await Promise.all(writes);
  return errors;
}

/** A snapshot starts a thread, for which a small member first has to free memory. */
async function saveSnapshot({ clientUrl, directory }: Member): Promise<void> {
  const words = [`--endpoints=${clientUrl}`, "--command-timeout=120s", "snapshot", "save", join(directory, "snapshot")];
  await promisify(execFile)(join(dirname(memberBinary()), "quoratectl"), words);
}

async function checkDiagnosis({ members }: LimitedCluster, { millicores, hasNeighbor }: Scenario): Promise<void> {
  const response = await fetch(`${members[0].clientUrl}/quorate/v1/diagnosis`, { method: "POST", body: "{}" });
  assert.equal(response.status, 200);
  const { findings = [] } = (await response.json()) as { findings?: { kind: string; sentence: string }[] };
  assert.deepEqual(
    findings.filter(({ kind }) => /disk|link|leader/.test(kind)),
    [],
  );
  for (const { log } of members) assert.equal(/^.*disk is stalled.*/m.exec(log)?.[0], undefined);
  // A fast machine may need less than the limit. The busy process always uses it up.
  if (!hasNeighbor) return;
  assert.match(
    findings.find(({ kind }) => kind === "cpu-throttled")?.sentence ?? "",
    new RegExp(`limit of ${millicores}m`),
  );
  assert.deepEqual(
    findings.filter(({ kind }) => kind === "dominant-client"),
    [],
  );
}

async function run(cluster: LimitedCluster, scenario: Scenario): Promise<void> {
  await cluster.start();
  await using cleanup = new AsyncDisposableStack();
  const client = cleanup.adopt(new Client(cluster.members[0].clientPort, 120_000), (one) => one.close());
  const term = async (): Promise<number> => Number((await client.unary("Maintenance/Status")).raftTerm);
  await client.unary("Lease/LeaseGrant", Buffer.concat([numberField(1, lease.ttlSeconds), numberField(2, lease.id)]));
  const renewals = client.open("Lease/LeaseKeepAlive", numberField(1, lease.id), () => {});
  cleanup.use(setInterval(() => renewals.write(numberField(1, lease.id)), (1000 * lease.ttlSeconds) / 3));
  const neighbors = scenario.hasNeighbor ? Math.floor(busyMillicoresMax / scenario.millicores) : 0;
  for (const member of cluster.members.slice(0, neighbors))
    cleanup.adopt(startBusyProcess(cluster, member), async (busy) => void (await busy.stop("SIGKILL")));

  const firstTerm = await term();
  assert.ok(firstTerm > 0);
  const errors = await write(client);
  assert.equal(errors.length, 0, `${errors.length} writes failed: ${errors[0]}`);
  assert.equal(await term(), firstTerm, "the leader has changed");
  await checkDiagnosis(cluster, scenario);
  for (const member of cluster.members) await saveSnapshot(member);
  assert.equal(await term(), firstTerm, "a snapshot has changed the leader");
  await client.unary("Lease/LeaseRevoke", numberField(1, lease.id)); // fails if the lease has expired
  const urls = cluster.members.map(({ clientUrl }) => clientUrl);
  assert.equal(await metricTotal(urls, rejectionsMetric), 0, "a member has refused requests");
}

const wanted = process.argv.slice(2);
for (const scenario of scenarios) {
  const { millicores, mebibytes, hasNeighbor } = scenario;
  const title = `${millicores}m and ${mebibytes} MiB, ${hasNeighbor ? "beside a busy process" : "alone"}`;
  if (wanted.length > 0 && !wanted.some((start) => title.startsWith(start))) continue;
  const limits = { millicores, memoryBytes: mebibytes * 2 ** 20 };
  const cluster = await LimitedCluster.prepare({ limits, environment: { ETCD_ELECTION_TIMEOUT: "1000" } });
  if (!(await check(title, () => cluster.measure(() => run(cluster, scenario)))))
    for (const { name, log } of cluster.members) console.log(`--- ${name}\n${log.slice(-1500)}`);
  await cluster.destroy();
}
await finishChecks();
