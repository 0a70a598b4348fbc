// pnpm bench gray-failures [--peer PATH] [--scenarios a,b] [--runs 1] [--members 3] [--rtt 2ms] [--warm-up 10s] [--fault 30s]
//                          [--clients library,proxied,gateway] [--bin FOLDER[,FOLDER...]] [--logs FOLDER] [--json FILE]
// pnpm bench gray-failures --peer PATH --seeds 1-30     draws faults and clients instead; needs nginx and HAProxy
// pnpm bench gray-failures --witness                    two members and a witness in SeaweedFS; needs weed
//
// What clients experience while one member or link is faulty. Each run has its own network and process namespaces.
// The peer runs each scenario once. Exits with 3 if Quorate misses only timing goals, and with 1 if it misses
// another goal, a drawn client is worse off, or a run does not finish.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { text as readText } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { buildGoProgram, isolated, memberBinary, prepareS3Target } from "@quorate/tests-harness";
import { missedGoalsStatus } from "../../scripts/qualify/regressions.ts";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { markdownTable } from "../table.mjs";
import { goals, isTimingGoal, kinds, medianOf, missesOf, type Result, witnessGoals, witnessMissesOf } from "./goals.ts";
import { compareSeed, describeSeed, type PlanResult, type SeedResult } from "./random.ts";

const bin = dirname(memberBinary());
const text = { type: "string" } as const;
const { values: given } = parseArgs({
  options: {
    peer: text,
    scenarios: text,
    runs: { ...text, default: "1" },
    members: text,
    witness: { type: "boolean", default: false },
    rtt: { ...text, default: "2ms" },
    "warm-up": text,
    fault: text,
    seeds: text,
    clients: text,
    bin: { ...text, default: bin },
    logs: text,
    json: text,
  },
});
const isRandom = given.seeds !== undefined;
const defaults = {
  members: given.witness ? "2" : "3",
  "warm-up": isRandom ? "5s" : "10s",
  fault: isRandom ? "12s" : "30s",
};
const values = { ...defaults, ...given };
const seeds = (values.seeds?.split(",") ?? []).flatMap((range) => {
  const [, first, last = first] = /^(\d{1,6})(?:-(\d{1,6}))?$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  return length > 0 ? Array.from({ length }, (_, step) => Number(first) + step) : [Number.NaN];
});
const clientFlags = new Map([
  ["library", `-library=${join(import.meta.dirname, "library-clients.ts")}`],
  ["proxied", `-proxy=${join(bin, "etcd")}`],
  ["gateway", `-gateway=${join(bin, "etcd")}`],
]);
const durations = ["rtt", "warm-up", "fault"] as const;
const ids = Object.keys(values.witness ? witnessGoals : goals);
const scenarios = values.scenarios?.split(",") ?? ids;
const clients = values.clients?.split(",") ?? [];
const servers = values.bin.split(",").map((folder) => resolve(folder, "etcd"));
const peerVersion = values.peer && versionOf(values.peer);
const problems = [
  process.getuid?.() !== 0 && "this benchmark needs root, to create network namespaces",
  !/^[1-9]\d*$/.test(values.runs) && "--runs must be a whole number above 0",
  !values.witness && !/^([3-9]|1[01])$/.test(values.members) && "--members must be from 3 to 11",
  values.witness && (values.members !== "2" || values.peer !== undefined) && "--witness takes two members and no peer",
  values.witness && spawnSync("weed", ["version"]).status !== 0 && "--witness needs weed",
  ![1, Number(values.members)].includes(servers.length) && "--bin takes one folder, or one for each member",
  peerVersion === "" && `--peer: "${values.peer} --version" printed no version`,
  seeds.includes(Number.NaN) && "--seeds takes numbers and ranges, such as 1-30,45",
  isRandom && values.peer === undefined && "--seeds needs --peer",
  ...(isRandom ? ["nginx", "haproxy"] : []).map(
    (name) => spawnSync(name, ["-v"]).status !== 0 && `--seeds needs ${name}`,
  ),
  ...durations.map((name) => !/^[\d.]+(ms|s|m)$/.test(values[name]) && `--${name} must be a duration, such as 8s`),
  ...servers.map((path) => !existsSync(path) && `--bin: ${path} does not exist`),
  ...clients.map((kind) => !clientFlags.has(kind) && `unknown client "${kind}"; choose from library, proxied, gateway`),
  ...scenarios.map((id) => !ids.includes(id) && `unknown scenario "${id}"; choose from ${ids.join(", ")}`),
].filter((problem) => problem !== false);
if (problems.length > 0) {
  console.error(problems.join("\n"));
  process.exit(2);
}

const directory = mkdtempSync(join(tmpdir(), "quorate-gray-"));
const running = new Set<ChildProcess>();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});
const program = buildGoProgram(directory, "bench/gray-failures/go/*.go");
const shape = (["members", ...durations] as const).map((name) => `-${name}=${values[name]}`);
await using s3 = values.witness ? await prepareS3Target() : undefined;
await s3?.start();
const witness = s3 === undefined ? [] : [`-s3-socket=${s3.socket}`, `-witness=${s3.url}`];
const flags = [...shape, ...witness, ...clients.flatMap((kind) => clientFlags.get(kind) ?? [])];

async function runProgram<Output>(
  name: string,
  options: string[],
  executables: string,
  scenario = "",
): Promise<Output> {
  const work = resolve(values.logs ?? directory, name);
  rmSync(work, { recursive: true, force: true });
  const words = ["timeout", "600", program, ...options, executables, work, scenario];
  const env = { ...process.env, ...s3?.environment };
  const child = spawn("unshare", [...isolated, ...words], { env, stdio: ["ignore", "pipe", "inherit"] });
  running.add(child);
  child.on("error", ({ message }) => console.error(message));
  const output = (await readText(child.stdout)).trim();
  running.delete(child);
  if (output === "") {
    console.error(`${name} did not finish; --logs keeps the members' logs`);
    process.exit(1);
  }
  for (const data of globSync(join(work, "m+([0-9])"))) rmSync(data, { recursive: true, maxRetries: 5 });
  return JSON.parse(output);
}

async function runOnce(name: string, executables: string, scenario: string): Promise<Result> {
  // Other releases do not name faults, and the expected diagnoses are those of three members.
  const diagnosing =
    values.members === "3" && executables === join(bin, "etcd") ? [`-ctl=${join(bin, "quoratectl")}`] : [];
  const result = await runProgram<Result>(name, [...flags, ...diagnosing], executables, scenario);
  console.error(`${name} ${JSON.stringify(result)}`);
  return result;
}

function writeJson(results: object): void {
  if (values.json === undefined) return;
  const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer: peerVersion };
  writeFileSync(values.json, `${JSON.stringify({ ...about, shape, ...results }, undefined, 2)}\n`);
}

if (isRandom) {
  const peer = String(values.peer);
  const helpers = [`-library=${join(import.meta.dirname, "etcd3-client.ts")}`, `-proxy=${peer}`];
  const results: SeedResult[] = [];
  for (const seed of seeds) {
    const result = await compareSeed(seed, Number(values.members), (name, side, plan) => {
      const options = [...shape, ...helpers, `-plan=${JSON.stringify(plan)}`];
      return runProgram<PlanResult>(name, options, side === "peer" ? peer : servers.join());
    });
    results.push(result);
    console.log(describeSeed(result));
    writeJson({ seeds: results });
  }
  const failed = results.filter(({ harms }) => harms.length > 0).length;
  console.log(`${results.length - failed} passed, ${failed} failed`);
  process.exit(failed > 0 ? 1 : 0);
}

const sides = { quorate: servers.join(), ...(values.peer && { peer: values.peer }) };
const rows: { scenario: string; side: string; median: Result; runs: Result[] }[] = [];
for (const scenario of scenarios) {
  for (const [side, executables] of Object.entries(sides)) {
    const runs: Result[] = [];
    while (runs.length < (side === "peer" ? 1 : Number(values.runs)))
      runs.push(await runOnce(`${scenario}-${side}-${runs.length + 1}`, executables, scenario));
    rows.push({ scenario, side, median: medianOf(runs), runs });
  }
}

const headings = ["downtime, s", "failed (reads)", "put / get, ms", "watch lag (plain), s", "lost leases", "elections"];
const lines = rows.flatMap(({ scenario, side, median }) =>
  kinds.flatMap((kind) => {
    const seen = median[kind];
    if (seen === undefined) return [];
    const [failed, latency] = [`${seen.failed} (${seen.failed_reads})`, `${seen.put_ms} / ${seen.get_ms}`];
    const lag = `${seen.watch_lag_s} (${kind === "library" ? "-" : seen.plain_watch_lag_s})`;
    return [[scenario, side, kind, seen.down_s, failed, latency, lag, seen.lost_leases, median.elections]];
  }),
);
console.log(markdownTable(["scenario", "store", "clients", ...headings], lines));
const peerIn = (scenario: string) => rows.find((row) => row.scenario === scenario && row.side === "peer")?.median;
const judge = (scenario: string, result: Result): string[] =>
  values.witness ? witnessMissesOf(scenario, result) : missesOf(scenario, result, peerIn(scenario));
const missed = rows.flatMap(({ scenario, side, median }) =>
  side === "quorate" ? judge(scenario, median).map((miss) => `${scenario}: ${miss}`) : [],
);
console.log([`\nmissed goals: ${missed.length}`, ...missed].join("\n"));
writeJson({ rows, missedGoals: missed });
if (missed.length > 0) process.exitCode = missed.every(isTimingGoal) ? missedGoalsStatus : 1;
