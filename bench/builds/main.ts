// pnpm bench builds [--members 1] [--loads single,pool] [--turns 7] FIRST OTHER...
//
// Compares builds with the first one through the official Go client, such as a build without one rule or V8 flag.
// Name the first build twice to see the noise.
import { execFile, execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { goRows } from "../go-client/rows.ts";
import { type Burst, samplesOf } from "../go-client/stages.ts";
import type { Noise } from "../neighbors/outcome.ts";
import { Server } from "../server.mjs";
import { markdownTable, median, shown } from "../table.mjs";
import { inTurns } from "../turns.mjs";

type Figures = Readonly<{ perSecond: number; p99Ms: number; cpuUs: number; megabytes: number }>;

const loads: Record<string, Record<string, string | number>> = {
  ...Object.fromEntries(goRows.flatMap(({ load }) => (load ? [[load.id, { ...load.flags, total: load.writes }]] : []))),
  huge: { clients: 8, value: 500_000, total: 120 },
  sustained: { clients: 1000, connections: 100, value: 2048, total: 60_000 },
  pool: { clients: 8, connections: 8, total: 2000 },
  gets: { role: "noise", request: "get", clients: 400, connections: 4, total: 10_000 },
};
const settleMs = 200;

const { values, positionals: binaries } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "1" },
    loads: { type: "string" },
    turns: { type: "string", default: "7" },
  },
});
const [members, turns] = [Number(values.members), Number(values.turns)];
const ids = values.loads?.split(",") ?? Object.keys(loads);
if (binaries.length < 2 || !(members >= 1 && turns >= 1) || ids.some((id) => !(id in loads))) {
  console.error(`usage: pnpm bench builds [--members N] [--loads ${Object.keys(loads)}] [--turns N] FIRST OTHER...`);
  process.exit(2);
}

for (const binary of binaries) execFileSync(resolve(binary), ["--version"]); // A wrong path fails before anything runs.
const servers = binaries.map((binary) => new Server(binary, resolve(binary), { members }));
const program = join((servers[0] as Server).directory, "go-bench");
const cpuUsOf = (server: Server): number => Object.values<number>(server.cpuByThread()).reduce((sum, us) => sum + us);

async function runBurst(server: Server, id: string, seed: number): Promise<Figures> {
  const endpoints = server.ports.map((port: number) => `http://127.0.0.1:${port}`);
  const flags = Object.entries({ ...loads[id], endpoints, seed }).map(([name, value]) => `-${name}=${value}`);
  const beforeUs = cpuUsOf(server);
  let megabytes = 0;
  using _sampler = setInterval(() => {
    megabytes = Math.max(megabytes, server.memory("RssAnon") / members);
  }, 20);
  const { stdout } = await promisify(execFile)(program, flags, { maxBuffer: 2 ** 28 });
  await sleep(settleMs);
  const result = JSON.parse(stdout) as Burst | Noise;
  if ("requests" in result && result.requests.failed > 0) throw new Error(result.requests.lastError);
  const { count, p99Ms } =
    "requests" in result
      ? result.requests
      : { count: result.latenciesUs.length, p99Ms: Number(samplesOf([result])[0]?.p99us) / 1000 };
  return { perSecond: count / result.seconds, p99Ms, megabytes, cpuUs: (cpuUsOf(server) - beforeUs) / count };
}

try {
  execFileSync("go", ["build", "-o", program, "./bench"], { cwd: join(import.meta.dirname, "../../tests/compat/go") });
  for (const server of servers) await server.start();
  for (const id of ids) {
    const samples: Figures[][] = await inTurns(servers, turns, (server: Server, turn: number) =>
      runBurst(server, id, turn),
    );
    const lines = samples.map((bursts, at) => [
      binaries[at],
      ...(["perSecond", "p99Ms", "cpuUs", "megabytes"] as const).map((name) => {
        const figures = bursts.map((burst, turn) => burst[name] / (at === 0 ? 1 : Number(samples[0]?.[turn]?.[name])));
        return `${at === 0 ? "" : "× "}${shown(median(figures))}`;
      }),
    ]);
    console.log(`${markdownTable([id, "requests/s", "p99, ms", "CPU µs a request", "peak anonymous MB"], lines)}\n`);
  }
} finally {
  for (const server of servers) await server.destroy();
}
