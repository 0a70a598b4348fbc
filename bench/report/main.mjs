// pnpm bench:report [--check]
//
// Makes docs/performance.md, the charts, bench/RESULTS.md and the tables in both READMEs from the JSON in bench/results. `--check` changes nothing and ends
// with 1 when they are not what it would make.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scenarios } from "../control-plane/scenarios.ts";
import { makeChart } from "./chart.ts";
import { makeDowntimeChart } from "./downtime-chart.ts";
import { earlierScenarios } from "./earlier-planes.ts";
import { makeFullResults, workloadsTable } from "./full-results.mjs";
import { makeManual } from "./manual.ts";
import { fillReadme, replaceBetween } from "./readme.ts";
import { currentResults } from "./runs.ts";

const root = join(import.meta.dirname, "../..");
const read = (path) => readFileSync(join(root, path), "utf8");
const results = (name) => JSON.parse(read(`bench/results/${name}.json`));

/** The files, as the committed results make them. */
export function makeReport() {
  const optional = (name) => (existsSync(join(root, `bench/results/${name}.json`)) ? results(name) : undefined);
  const [full, goClient] = [results("bench"), optional("go-client")];
  const data = {
    bench: currentResults(full, optional("headline")),
    goClient: goClient?.date > full.date ? goClient : full,
    planes: Object.keys(scenarios).map((name) => results(`control-plane-${name}`)),
    light: optional("control-plane-light"),
    release: results("release"),
    connections: results("connections"),
    churn: results("connection-churn"),
    failover: results("failover"),
    latency: optional("latency"),
    interfaces: optional("interfaces"),
    grayFailures: results("gray-failures"),
    grayClients: results("gray-clients"),
    witness: ["witness-faults", "witness-cost"].map(results),
    diagnosis: results("diagnosis"),
    besideEtcd: ["beside-oldest-etcd", "beside-etcd"].map(results),
    pods: ["pods", "pods-random"].map(results),
    podsOnVolume: ["pods-volume", "pods-volume-random"].map(results),
    podsVariants: ["pods-3kb", "pods-three"].map(results),
    podsGoals: results("pods-goals-random"),
    podsLargest: ["pods-largest", "pods-largest-join"].map(results),
    planesEarlier: earlierScenarios.map((name) => results(`control-plane-earlier-${name}`)),
    podsLarge: optional("pods-large"),
    podsEarlier: ["pods-earlier", "pods-earlier-random"].map(optional),
    podsEarlierDefrag: optional("pods-earlier-defrag"),
    neighbors: optional("neighbors"),
    clientLibrary: optional("client-library"),
    leaks: optional("leaks"),
    flood: results("flood"),
    scheduling: results("scheduling"),
    micro: results("micro"),
    scale: results("scale"),
    kubernetes: results("kubernetes"),
  };
  return {
    "docs/performance.md": makeManual(data),
    "docs/performance.svg": makeChart(data.goClient),
    "docs/downtime.svg": makeDowntimeChart(data.grayFailures),
    "bench/README.md": replaceBetween(read("bench/README.md"), "workloads", `${workloadsTable(data.bench)}\n`),
    "bench/RESULTS.md": makeFullResults(data),
    "README.md": fillReadme(read("README.md"), { ...data, plane: results("control-plane-three") }),
  };
}

if (import.meta.main) {
  for (const [path, text] of Object.entries(makeReport())) {
    if (!process.argv.includes("--check")) writeFileSync(join(root, path), text);
    else if (read(path) !== text) {
      console.error(`${path} is not what bench/results make; run: pnpm bench:report`);
      process.exitCode = 1;
    }
  }
}
