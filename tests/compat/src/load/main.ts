// Loads three members and a gRPC proxy with etcd's Go client, far above usual rates. No request may be refused and no connection closed.
// Arguments: names of scenarios, all when absent. `--seconds` is shared among them, and each runs at least one round.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Background, isInstalled, report, skip } from "@quorate/tests-harness";
import { mustRun, root } from "../clients/drivers.js";
import { LoadCluster } from "./load-cluster.js";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: "string", default: "0" }, target: { type: "string", default: "follower" } },
});
const program = join(root, ".go/load");

if (isInstalled("go")) await runAll();
else skip("go");

async function runAll(): Promise<void> {
  mustRun("go", ["build", "-o", program, "./load"], join(root, "go"));
  const names = positionals.length > 0 ? positionals : String(spawnSync(program).stdout).trim().split("\n");
  await using cluster = await new LoadCluster().launch();
  const endpoint = await cluster.endpointOf(values.target);
  for (const name of names) {
    const startedMs = performance.now();
    const load = new Background([program, endpoint, name, String(Number(values.seconds) / names.length)]);
    const code = await load.ended;
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    report(`${name}: ${load.lines[0]} (${seconds} s)`, ...(code === 0 ? [] : [`exit status ${code}`]));
  }
  const warnings = cluster.programs.flatMap(({ log }) =>
    log.split("\n").filter((line) => line.includes("exceeded a limit")),
  );
  report("nothing was ended because of a limit", ...warnings);
  console.log(`peak memory of members and proxy: ${cluster.programs.map(({ pid }) => peakMemoryOf(pid)).join(", ")}`);
}

function peakMemoryOf(pid: number | undefined): string {
  const path = `/proc/${pid}/status`;
  const kib = existsSync(path) ? /VmHWM:\s*(\d+)/.exec(readFileSync(path, "utf8"))?.[1] : undefined;
  return kib === undefined ? "unknown" : `${Math.round(Number(kib) / 1024)} MiB`;
}
