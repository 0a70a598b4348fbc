// pnpm bench latency --peer PATH [--members 3] [--seconds 40] [--json FILE]
//
// One client's latency at three distances, beside the peer's. The warm-up and each distance take --seconds.
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { buildGoProgram, isolated, memberBinary } from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { type LatencyRun, latencyTable } from "./report.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { peer: text, members: text, seconds: text, json: text } });
const { peer = "etcd", members = "3", seconds = "40" } = values;
const about = {
  date: new Date().toISOString(),
  machine: machineFacts(),
  version: ownVersion,
  peer: peer && versionOf(peer),
};
const problems = [
  process.getuid?.() !== 0 && "this benchmark needs root, to create network namespaces",
  about.peer === "" && `--peer: "${peer} --version" printed no version`,
  !/^[3-9]$/.test(members) && "--members must be from 3 to 9",
  !(/^[1-9]\d*$/.test(seconds) && Number(seconds) <= 600) && "--seconds must be a whole number from 1 to 600",
].filter((problem) => problem !== false);
if (problems.length > 0) {
  console.error(problems.join("\n"));
  process.exit(2);
}

const directory = mkdtempSync(join(tmpdir(), "quorate-latency-"));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const program = buildGoProgram(directory, "bench/latency/main.go", "bench/gray-failures/go/network.go");

const words = [program, `-members=${members}`, `-each=${seconds}s`, directory, memberBinary(), peer];
const child = spawn("unshare", [...isolated, ...words], { stdio: ["ignore", "pipe", "inherit"] });
process.prependOnceListener("exit", () => child.kill("SIGKILL"));
const output = await readText(child.stdout);
if (output === "") process.exit(1); // The program has printed the cause.
const run: LatencyRun = { ...about, members: Number(members), rows: JSON.parse(output) };
console.log(latencyTable(run));
if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
