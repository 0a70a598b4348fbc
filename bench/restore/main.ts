// pnpm bench restore --peer PATH [--inputs small,large,kubernetes] [--scale 1] [--turns 3] [--snapshots FOLDER] [--json FILE]
//
// The time from `snapshot restore` of etcd's snapshot until the restored member answers a linearizable read.
// The peer needs etcdctl and etcdutl in its directory. --scale multiplies the number of keys of each input.
// --snapshots keeps the generated snapshots in a folder, from which later runs take them.
// QUORATE_BINARY=PATH measures another build.
import { equal } from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { cpuSecondsOf, ProgramProcess } from "@quorate/tests-harness";
import { post } from "../interfaces/member.ts";
import { peerWithTools } from "../interfaces/side.ts";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary, type Server } from "../server.mjs";
import { inTurns } from "../turns.mjs";
import { inputs, snapshotOf, withServer } from "./inputs.ts";
import { type RestoreRun, restoreText, type Sample } from "./report.ts";

const text = (value: string) => ({ type: "string", default: value }) as const;
const { values } = parseArgs({
  options: {
    peer: text("etcd"),
    inputs: text(inputs.map(({ id }) => id).join()),
    scale: text("1"),
    turns: text("3"),
    snapshots: { type: "string" },
    json: { type: "string" },
  },
});

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

const [scale, turns] = [Number(values.scale), Number(values.turns)];
if (!(scale > 0 && scale <= 100)) refuse("--scale must be above 0 and at most 100");
if (!(Number.isInteger(turns) && turns >= 1)) refuse("--turns must be a whole number from 1");
const chosen = values.inputs.split(",").map((id) => {
  const input = inputs.find((one) => one.id === id) ?? refuse(`--inputs: there is no input "${id}"; see --help`);
  return { ...input, keys: Math.ceil(input.keys * scale) };
});
const peer = peerWithTools(values.peer, refuse);

/** The CPU time of this process's children that have ended. The kernel reports hundredths of a second. */
function childrenCpuSeconds(): number {
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ").at(-1)?.split(" ") ?? [];
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** @returns the peak resident memory in megabytes. */
async function restore(binary: string, words: readonly string[]): Promise<number> {
  const program = join(dirname(binary), "etcdutl");
  const tool = new ProgramProcess({ program, words: ["snapshot", "restore", ...words], directory: tmpdir() });
  let peakKib = 0;
  tool.start();
  const sampling = setInterval(() => {
    const status = tool.isRunning ? readFileSync(`/proc/${tool.pid}/status`, "utf8") : "";
    peakKib = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? peakKib);
  }, 10);
  const { code } = await tool.exit.finally(() => clearInterval(sampling));
  if (code !== 0) throw new Error(`the restore has failed: ${tool.log}`);
  return (peakKib * 1024) / 1e6;
}

async function measure(server: Server, snapshot: string, keys: number): Promise<Sample> {
  const [member] = await server.prepare();
  const identity = [`--name=${member.name}`, `--initial-cluster=${server.initialCluster}`];
  const target = [`--initial-advertise-peer-urls=${member.peer}`, `--data-dir=${member.directory}/data`];
  const [cpuBefore, startMs] = [childrenCpuSeconds(), performance.now()];
  const restoreMb = await restore(server.binary, [snapshot, ...identity, ...target]);
  const restoreSeconds = (performance.now() - startMs) / 1000;
  const totalSeconds = restoreSeconds + (await server.start());
  const cpuSeconds = childrenCpuSeconds() - cpuBefore + cpuSecondsOf(server.pid);
  const { count } = await post(member, "kv/range", { key: btoa("/"), range_end: btoa("0"), count_only: true });
  equal(Number(count), keys, "the restored member lacks keys");
  return { restoreSeconds, totalSeconds, cpuSeconds, restoreMb };
}

const scratch = mkdtempSync(join(tmpdir(), "quorate-restore-"));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => rmSync(scratch, { recursive: true, force: true }));
const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer: versionOf(peer) };
const run: RestoreRun = { ...about, turns, rows: [] };
const sides = [
  { side: "quorate", binary: quorateBinary },
  { side: "peer", binary: peer },
];
for (const input of chosen) {
  const { name, keys } = input;
  const snapshot = await snapshotOf(input, peer, values.snapshots ?? scratch);
  const sample = ({ side, binary }: (typeof sides)[number]) =>
    withServer(side, binary, (server) => measure(server, snapshot, keys));
  run.rows.push({ name, keys, samples: await inTurns(sides, turns, sample) });
}
if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
console.log(restoreText(run));
