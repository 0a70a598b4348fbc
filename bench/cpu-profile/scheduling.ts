// pnpm bench scheduling [--rows put-1,get-hot] [--seconds 3] [--functions] [--json FILE]
//
// The CPU time that fair scheduling and the accounting for `top` add to a request, in rows of `pnpm bench`.
// Both shares come from one profile of the same processes, so the speed of the machine cancels out.
import { writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { parseArgs } from "node:util";
import { askProbe, serverWithProbe } from "./ask-probe.mjs";
import { runLoad } from "../load/unary.mjs";
import { machineFacts, ownVersion } from "../machine.mjs";
import { type SchedulingCost, schedulingTable } from "../report/scheduling.ts";
import { rows, smallKeys } from "../requests/rows.mjs";
import { placeOf, selfTimesOf } from "./frames.ts";

const defaultRows = [
  ...["put-1", "put-8", "put-random", "get-1", "get-hot", "txn-mixed", "range-100"],
  ...["watch-one", "watch-many", "lease-keepalive", "cluster-put", "cluster-get"],
];
/** The files of both features. The clock counts for the file that reads it. */
const counted =
  /\/(core\/schedule\/|core\/propose\/write-|features\/usage\/|connections\/connection-scheduler|listener\/scheduled-input)/;
const shared = /^node:internal\/(perf|process\/per_thread)|\/(real-clock|id-map)\./;

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { rows: text, seconds: text, json: text, functions: { type: "boolean" } } });
const seconds = Number(values.seconds ?? 3);

type Row = Readonly<{ id: string; name: string; stage: string; run(context: object): Promise<unknown> }>;

/** @returns the part of the main threads' busy time that the counted functions take, for each of them. */
function sharesOf(profiles: readonly Profiler.Profile[]): Map<string, number> {
  const times = profiles
    .flatMap((profile) => selfTimesOf(profile, shared))
    .filter(({ callFrame }) => callFrame.functionName !== "(idle)");
  const busyUs = times.reduce((sum, { us }) => sum + us, 0);
  const shares = new Map<string, number>();
  for (const { caller, us } of times) {
    const { url, line } = placeOf(caller);
    const name = `${caller.functionName} ${url.split("/").at(-1)}:${line}`;
    if (counted.test(url)) shares.set(name, (shares.get(name) ?? 0) + us / busyUs);
  }
  if (shares.size === 0) throw new Error("the profile has no sample in the scheduler; have its files moved?");
  return shares;
}

async function measure(members: number, chosen: readonly Row[]): Promise<SchedulingCost[]> {
  const server = serverWithProbe(members);
  const results = [];
  try {
    const processes: Readonly<{ child: { pid: number } }>[] = await server.prepare();
    await server.start();
    await runLoad({ op: "put", port: server.port, n: smallKeys, keys: smallKeys, sequential: true });
    const askAll = (request: string) => Promise.all(processes.map(({ child }) => askProbe(server, request, child.pid)));
    for (const { id, name, run } of chosen) {
      const context = { server, seconds, turn: 0, keys: smallKeys };
      const { cpuUs } = (await run(context).then(() => run(context))) as { cpuUs: { core: number; total: number } };
      await askAll("cpu-start");
      await run(context);
      const shares = sharesOf(await askAll("cpu-stop"));
      const mainShare = [...shares.values()].reduce((sum, share) => sum + share, 0);
      results.push({ id, name, totalUs: cpuUs.total, us: mainShare * cpuUs.core });
      if (values.functions !== true) continue;
      for (const [place, share] of [...shares].sort(([, a], [, b]) => b - a).slice(0, 12))
        console.error(`${id}: ${(100 * share).toFixed(2)}% ${place}`);
    }
  } finally {
    await server.destroy();
  }
  return results;
}

const ids = values.rows?.split(",") ?? defaultRows;
const unknown = ids.filter((id) => !defaultRows.includes(id));
if (unknown.length > 0) {
  console.error(`there is no row ${unknown.join(", ")}; choose from ${defaultRows.join(", ")}`);
  process.exit(2);
}
const results = [];
for (const members of [1, 3]) {
  const chosen = (rows as unknown as Row[]).filter(
    ({ id, stage }) => ids.includes(id) && (stage === "cluster") === members > 1,
  );
  if (chosen.length > 0) results.push(...(await measure(members, chosen)));
}
console.log(schedulingTable(results));
if (values.json !== undefined) {
  const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion };
  writeFileSync(values.json, `${JSON.stringify({ ...about, rows: results }, undefined, 2)}\n`);
}
