// pnpm bench release --peer CHECKOUT/bin/quorate [--rows put-random,get-hot] [--copies 2] [--json FILE]
//
// CPU time per request with small values, against another build. Members of each build get the same
// number of requests at the same time, so the machine's speed cancels out and a few percent become visible.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { machineFacts } from "../machine.mjs";
import { type BuildCosts, type CpuTime, releaseTable } from "./release-table.ts";
import { smallKeys } from "../requests/rows.mjs";
import { quorateBinary, Server } from "../server.mjs";

const many = { keys: smallKeys, inflight: 400, connections: 4 };
const eight = { keys: smallKeys, inflight: 8, connections: 8 };
/** Random keys from so many that nearly every one is new. */
const fresh = { ...many, keys: 50_000_000 };
const loads = [
  { id: "put-random", name: "put, 400 in flight", members: 1, load: { op: "put", n: 300_000, ...many } },
  { id: "put-8", name: "put, 8 clients", members: 1, load: { op: "put", n: 30_000, ...eight } },
  { id: "get-random", name: "get, 400 in flight", members: 1, load: { op: "get", n: 400_000, ...many } },
  { id: "txn-mixed", name: "mixed transactions", members: 1, load: { op: "txn", span: 1, n: 200_000, ...many } },
  { id: "range-100", name: "range of 100 keys", members: 1, load: { op: "range", span: 100, n: 30_000, ...eight } },
  { id: "put-new", name: "put of a new key", members: 1, load: { op: "put", n: 150_000, ...fresh } },
  {
    id: "create",
    name: "Kubernetes-style create, 2 kB",
    members: 1,
    load: { op: "create", n: 50_000, value: 2000, ...fresh },
  },
  {
    id: "cluster-put",
    name: "three members: put at a follower",
    members: 3,
    load: { op: "put", n: 120_000, ...many, connections: 6 },
  },
];
type Load = (typeof loads)[number];

/** A member keeps writing to its database after a load. */
const settleMs = 700;

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { peer: text, rows: text, copies: text, json: text } });
const ids = values.rows?.split(",") ?? loads.map(({ id }) => id);
const copies = Number(values.copies ?? 2);
if (values.peer === undefined || !(copies >= 1) || ids.some((id) => !loads.some((load) => load.id === id))) {
  const rows = loads.map(({ id }) => id).join(",");
  console.error(`usage: pnpm bench release --peer CHECKOUT/bin/quorate [--rows ${rows}] [--copies N] [--json FILE]`);
  process.exit(2);
}
const peer = values.peer;

function cpuTimeOf(server: Server): CpuTime {
  const threads = server.cpuByThread() as Record<string, number>;
  return { totalUs: Object.values(threads).reduce((sum, us) => sum + us, 0), mainUs: threads.main ?? 0 };
}

/**
 * One member of a cluster takes all its requests. Otherwise two could run 5,000 entries ahead of a third
 * that gets no CPU time, which then refuses writes, as etcd does.
 */
async function followerPortOf({ ports }: Server): Promise<number | undefined> {
  for (const port of ports) {
    const response = await fetch(`http://127.0.0.1:${port}/v3/maintenance/status`, { method: "POST", body: "{}" });
    const { header, leader } = (await response.json()) as { header: { member_id: string }; leader: string };
    if (header.member_id !== leader) return port;
  }
  return ports[0];
}

async function runOnAll(servers: readonly Server[], load: object): Promise<void> {
  const ports = await Promise.all(servers.map(followerPortOf));
  const results = await Promise.all(ports.map((port) => runLoad({ ...load, ports: [port] })));
  const failed = results.flatMap(({ errors }, i) => (errors > 0 ? [`${errors} at ${servers[i]?.binary}`] : []));
  if (failed.length > 0) throw new Error(`requests of ${JSON.stringify(load)} have failed: ${failed.join(", ")}`);
  await sleep(settleMs);
}

async function measure(members: number, chosen: readonly Load[]): Promise<BuildCosts[]> {
  const binaries = Array.from({ length: copies }, () => [quorateBinary, peer]).flat();
  const servers = binaries.map((binary) => new Server(binary, binary, { members }));
  const results = [];
  let seed = 1;
  try {
    for (const server of servers) await server.start();
    // Few in flight: twelve members that share two cores are so slow after their start that 400 requests can time out.
    await runOnAll(servers, { op: "put", n: smallKeys, keys: smallKeys, sequential: true, inflight: 100 });
    for (const { id, name, load } of chosen) {
      // On saturated CPUs, V8 takes about this long to optimize the code.
      await runOnAll(servers, { ...load, seed: seed++ });
      const before = servers.map(cpuTimeOf);
      await runOnAll(servers, { ...load, seed: seed++ });
      const costs = servers.map(cpuTimeOf).map(({ totalUs, mainUs }, i) => {
        const start = before[i] as CpuTime;
        return { totalUs: (totalUs - start.totalUs) / load.n, mainUs: (mainUs - start.mainUs) / load.n };
      });
      results.push({ id, name, own: costs.filter((_, i) => i % 2 === 0), peer: costs.filter((_, i) => i % 2 === 1) });
    }
  } finally {
    for (const server of servers) await server.destroy();
  }
  return results;
}

const machine = machineFacts();
const rows = [];
for (const members of [1, 3]) {
  const chosen = loads.filter((load) => ids.includes(load.id) && load.members === members);
  if (chosen.length > 0) rows.push(...(await measure(members, chosen)));
}
console.log(releaseTable(rows));
if (values.json !== undefined) {
  const build = /quorate-(\S+)/.exec(execFileSync(peer, ["--version"], { encoding: "utf8" }))?.[1] ?? "unknown";
  const totals = (samples: readonly CpuTime[]): number[] =>
    samples.map(({ totalUs }) => Number(totalUs.toPrecision(4)));
  const comparison = rows.map((row) => ({
    name: `cpu-${row.id}`,
    unit: "µs",
    own: totals(row.own),
    previous: totals(row.peer),
  }));
  const run = { date: new Date().toISOString(), machine, peer: build, rows, comparison };
  writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
}
