// pnpm bench hostile-tenant [--seconds 600] [--nodes 50] [--in-flight 100]
//
// A Kubernetes control plane shares three members with a tenant that has a quota. Through each member, the tenant keeps
// --in-flight writes of each kind going: new values of 1 MB, overwrites of 1 MB, and small keys. It deletes its keys
// every 20 seconds, so that each of the API server's compactions lets it fill the quota again.
// Needs openssl and Kubernetes' three servers on the PATH. Exits with 1 if a request of Kubernetes or the operator fails
// during the flood, an alarm is raised, the leader changes, or the tenant exceeds the documented bound.
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Client, createClient, rpcs } from "@quorate/client";
import { makeCertificates, memberBinary, metricTotal, until } from "@quorate/tests-harness";
import { Kubelets } from "./kubelets.ts";
import { startKubernetes, startProbes, startStore } from "./plane.ts";

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({ options: { seconds: given("600"), nodes: given("50"), "in-flight": given("100") } });
const mib = 2 ** 20;
const limits = { bytesLimit: BigInt(200 * mib), keysLimit: 100_000n };
const prefix = Buffer.from("/app/");

await using cleanup = new AsyncDisposableStack();
const directory = mkdtempSync(join(tmpdir(), "quorate-hostile-tenant-"));
cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
const files = makeCertificates(directory, { isRsa: true });
// Three times the sum of the two quotas.
const flags = [`--quota-backend-bytes=${900 * mib}`];
const { members, probeUrls } = await startStore(
  memberBinary(),
  { members: 3, limits: {} },
  { directory, cleanup },
  { flags },
);
const tls = { ca: readFileSync(files.ca), cert: readFileSync(files.cert), key: readFileSync(files.key) };
const connect = (endpoints: string): Client => cleanup.use(createClient({ endpoints, tls, timeoutMs: 60_000 }));
const admin = connect(members[0]?.clientUrl ?? "");
await until("the cluster", () => admin.call(rpcs.quotaSet, { prefix, ...limits }), { withinMs: 120_000 });
await admin.call(rpcs.quotaSet, { prefix: Buffer.from("/registry/"), bytesLimit: BigInt(100 * mib) });
const api = await startKubernetes(members, { directory, cleanup });
startProbes(probeUrls, api.failures, cleanup);
const kubelets = cleanup.use(new Kubelets(api));
await kubelets.start(Number(values.nodes));
kubelets.churn(3);
const leaderChangesSeen = () => metricTotal(probeUrls.slice(0, 1), "etcd_server_leader_changes_seen_total");
const changesBefore = await leaderChangesSeen();
const failuresBefore = api.failures.length;

const endMs = performance.now() + 1000 * Number(values.seconds);
const outcomes = new Map<string, number>();
const large = randomBytes(1_000_000);
let keyCount = 0;
const writes = [
  () => ({ key: Buffer.from(`/app/large/${keyCount++}`), value: large }),
  () => ({ key: Buffer.from("/app/overwritten"), value: large }),
  () => ({ key: Buffer.from(`/app/${keyCount++}`) }),
];
async function flood(client: Client, write: (typeof writes)[number]): Promise<void> {
  while (performance.now() < endMs) {
    const outcome = await client.call(rpcs.put, write()).then(
      () => "written",
      (error: Error) => error.message,
    );
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
  }
}
const floods = members.flatMap(({ clientUrl }) =>
  writes.flatMap((write) => {
    const client = connect(clientUrl);
    return Array.from({ length: Number(values["in-flight"]) }, () => flood(client, write));
  }),
);

const peak = { usedBytes: 0, shownBytes: 0, fileBytes: 0 };
const observers = members.map(({ clientUrl }) => connect(clientUrl));
async function observe(second: number): Promise<void> {
  const lists = await Promise.all(observers.map((client) => client.call(rpcs.quotaList, { prefixes: [prefix] })));
  const uses = lists.map(({ quotas }) => Number(quotas[0]?.usedBytes));
  // A member that is still compacting counts history that the others have removed, beside the writes that they admit.
  peak.usedBytes = Math.max(peak.usedBytes, Math.min(...uses));
  peak.shownBytes = Math.max(peak.shownBytes, ...uses);
  peak.fileBytes = Math.max(peak.fileBytes, Number((await admin.call(rpcs.status, {})).dbSize));
  if (second % 20 === 0) await admin.call(rpcs.deleteRange, { key: prefix, rangeEnd: Buffer.from("/app0") });
}
const adminFailures: string[] = [];
for (let second = 1; performance.now() < endMs; second++) {
  await sleep(1000);
  await observe(second).catch((error: Error) => adminFailures.push(error.message));
}
await Promise.all(floods);
await observe(1); // The last writes may have set the peak.

const { alarms } = await admin.call(rpcs.alarmList, {});
const leaderChanges = (await leaderChangesSeen()) - changesBefore;
const failures = api.failures.slice(failuresBefore);
const fullness = peak.usedBytes / Number(limits.bytesLimit);
for (const [outcome, count] of outcomes) console.log(`tenant: ${count} times: ${outcome}`);
for (const failure of failures.slice(0, 5)) console.log(`Kubernetes: ${failure.trim()}`);
for (const failure of adminFailures.slice(0, 5)) console.log(`operator: ${failure}`);
if (leaderChanges + failures.length > 0)
  for (const { log } of members) console.log(log.match(/^.*(leadership|elect|stalled|short of).*$/gm)?.join("\n"));
if (failuresBefore > 0)
  console.log(`${failuresBefore} requests had failed before the flood, so the machine is too slow`);
console.log(
  `peak: ${(100 * fullness).toFixed(1)}% of the quota, a database of ${Math.round(peak.fileBytes / mib)} MiB`,
);
console.log(
  `while it compacted, a member counted ${((100 * peak.shownBytes) / Number(limits.bytesLimit)).toFixed(1)}%`,
);
console.log(`${failures.length} failed Kubernetes requests, ${alarms.length} alarms, ${leaderChanges} leader changes`);
const faults = failures.length + adminFailures.length + alarms.length + leaderChanges;
process.exitCode = faults > 0 || fullness > 1 + 2 / 32 ? 1 : 0;

await admin.call(rpcs.quotaSet, { prefix: Buffer.from("/registry/configmaps/"), bytesLimit: 1n });
// A member that has listed the quota has applied it.
for (const { clientUrl } of members) await connect(clientUrl).call(rpcs.quotaList, {});
const accepted = await api.call("POST", "/api/v1/namespaces/default/configmaps", { metadata: { name: "refused" } });
const refusal = api.failures.findLast((one) => one.includes("configmaps"));
console.log(`\nAt a quota of its own, Kubernetes responds: ${accepted ?? refusal}`);
if (!refusal?.includes("quota exceeded")) process.exitCode = 1;
