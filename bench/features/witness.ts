// pnpm bench witness [--rounds 12] [--seconds 0.5] [--idle-seconds 300] [--no-goals] [--json FILE]
//
// The cost of a witness in SeaweedFS while both members are well, against two members without one. Needs weed.
// The clusters run side by side and get their bursts in rotating order. A second one without a witness shows the noise.
// Exits with 3 if a median ratio of latency or CPU time is above 1.1 and above the noise.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createClient, rpcs } from "@quorate/client";
import { missedGoalsStatus } from "../../scripts/qualify/regressions.ts";
import { prepareS3Target, until } from "@quorate/tests-harness";
import { runLoad } from "../load/unary.mjs";
import { machineFacts, ownVersion } from "../machine.mjs";
import { quorateBinary, Server } from "../server.mjs";
import { markdownTable, median, shown } from "../table.mjs";

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({
  options: {
    rounds: given("12"),
    seconds: given("0.5"),
    // In a single minute, one full garbage collection changes a cluster's idle CPU time by a tenth.
    "idle-seconds": given("300"),
    goals: { type: "boolean", default: true },
    json: { type: "string" },
  },
  allowNegative: true,
});
const warmUpRounds = 3;
const ratioMax = 1.1;
const loads = [
  { name: "put, one client at each member", load: { op: "put", inflight: 2, connections: 2 } },
  { name: "get, one client at each member", load: { op: "get", inflight: 2, connections: 2 } },
  { name: "put, 100 in flight", load: { op: "put", inflight: 100, connections: 4 } },
];

const cpuUsOf = (server: Server): number =>
  Object.values<number>(server.cpuByThread()).reduce((sum, us) => sum + us, 0);

/** @param samples of each cluster, in the order of the rounds. */
/** `ratio` is that of the cluster with a witness, and `noise` that of a second one without. */
type Cost = Readonly<{ name: string; without: number; ratio: number; noise: number }>;

function costTable(costs: readonly Cost[]): string {
  const lines = costs.map(({ name, without, ratio, noise }) => [
    name,
    shown(without),
    ratio.toFixed(2),
    noise.toFixed(2),
  ]);
  return markdownTable(["both members", "no witness", "ratio with one", "ratio of a copy"], lines);
}

function costOf(name: string, [without = [], again = [], witnessed = []]: readonly number[][]): Cost {
  const ratioOf = (samples: number[]): number => median(samples.map((sample, at) => sample / Number(without[at])));
  return { name, without: median(without), ratio: ratioOf(witnessed), noise: ratioOf(again) };
}

await using stack = new AsyncDisposableStack();
const s3 = stack.use(await prepareS3Target());
await s3.start();
const environment = { ...s3.environment, ETCD_BACKUP_S3_ENDPOINT: s3.endpoint };
const serve = (): Server =>
  stack.adopt(new Server("quorate", quorateBinary, { members: 2, environment }), (server) => server.destroy());
const servers = [serve(), serve(), serve()] as const;
for (const server of servers) await server.start();
const client = stack.use(createClient({ endpoints: `127.0.0.1:${servers[2].port}` }));
await until("the witness to be added", () => client.call(rpcs.witnessAdd, { url: s3.url }));
const status = () => client.call(rpcs.witnessStatus, {});
await until("redundancy", async () => (await status()).redundant);
const firstRecord = (await status()).record?.number;

const costs: Cost[] = [];
for (const { name, load } of loads) {
  const [latencies, cpuTimes] = [servers.map((): number[] => []), servers.map((): number[] => [])];
  for (let round = -warmUpRounds; round < Number(values.rounds); round++) {
    for (const turn of servers.keys()) {
      const at = (turn + round + warmUpRounds) % servers.length;
      const server = servers[at] as Server;
      const before = cpuUsOf(server);
      const result = await runLoad({ ...load, ports: server.ports, seconds: Number(values.seconds), keys: 1000 });
      if (result.errors > 0) throw new Error(`${name}: ${result.errors} requests failed`);
      if (round < 0) continue;
      latencies[at]?.push(result.p50us);
      cpuTimes[at]?.push((cpuUsOf(server) - before) / result.done);
    }
  }
  costs.push(costOf(`${name}: median latency, µs`, latencies), costOf(`${name}: CPU µs per request`, cpuTimes));
}
await sleep(Number(values["idle-seconds"]) * 200); // Members keep writing to their databases after a load.
const before = servers.map(cpuUsOf);
await sleep(Number(values["idle-seconds"]) * 1000);
const millicores = servers.map((server, at) => [
  (cpuUsOf(server) - Number(before[at])) / 1000 / Number(values["idle-seconds"]),
]);
costs.push(costOf("idle: millicores", millicores));
const missed = costs.filter(({ ratio, noise }) => ratio > Math.max(ratioMax, noise, 1 / noise));
costs.push(
  costOf(
    "idle: anonymous MB",
    servers.map((server) => [server.memory("RssAnon")]),
  ),
);
if ((await status()).record?.number !== firstRecord) throw new Error("a member has claimed although both were well");

console.log([costTable(costs), `\nmissed goals: ${missed.length}`, ...missed.map(({ name }) => name)].join("\n"));
if (values.json !== undefined) {
  const run = {
    date: new Date().toISOString(),
    machine: machineFacts(),
    version: ownVersion,
    settings: { ...values, json: undefined },
    costs,
    missedGoals: missed.map(({ name }) => name),
  };
  writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
}
process.exitCode = values.goals && missed.length > 0 ? missedGoalsStatus : 0;
