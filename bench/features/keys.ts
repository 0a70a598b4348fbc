// pnpm bench keys [--keys 1000000] [--mirrored 50000] [--server PROGRAM] [--no-goals]
//
// `quoratectl load`, `dump` and `ls` on a thousand keys, a tenth of --keys and --keys, each in 100 folders, and `load`
// beside `make-mirror` on --mirrored keys. --server names an etcd or another build. Takes about a minute.
// Exits with 3 if `load` is not twice as fast as `make-mirror`, or if a command's memory or the requests of `ls` grow by
// more than a fifth from the second size to the third. The first size is too short for the runtime to reach its level.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createClient, rpcs } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess } from "@quorate/tests-harness";
import { missedGoalsStatus } from "../../scripts/qualify/regressions.ts";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    mirrored: { type: "string", default: "50000" },
    server: { type: "string" },
    goals: { type: "boolean", default: true },
  },
  allowNegative: true,
});
const folders = 100;
const quoratectl = join(import.meta.dirname, "../../bin/quoratectl");
await using member = await MemberProcess.launch({ binary: values.server });
await using client = createClient({ endpoints: [member.clientUrl], timeoutMs: 60_000 });
const [input, output] = [join(member.directory, "input"), join(member.directory, "output")];

function writeInput(prefix: string, keys: number): void {
  const random = new DataGenerator(keys);
  const lineOf = (at: number): string => {
    const folder = String(Math.floor((at * folders) / keys)).padStart(2, "0");
    return `${JSON.stringify({ key: `${prefix}${folder}/${String(at).padStart(8, "0")}`, value: random.token(100) })}\n`;
  };
  writeFileSync(input, "");
  for (let start = 0; start < keys; start += 10_000)
    appendFileSync(
      input,
      Array.from({ length: Math.min(10_000, keys - start) }, (_, at) => lineOf(start + at)).join(""),
    );
}

/** Runs a command to its end, or until `isDone`. The memory is the peak of its resident set. */
async function measure(words: readonly string[], isDone?: () => Promise<boolean>) {
  const file = openSync(output, "w");
  const startMs = performance.now();
  const child = spawn(quoratectl, [`--endpoints=${member.clientUrl}`, ...words], {
    stdio: ["ignore", file, "inherit"],
  });
  const exit = once(child, "exit");
  let mebibytes = 0;
  while (child.exitCode === null && child.signalCode === null) {
    const peak = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1];
    mebibytes = Math.max(mebibytes, Number(peak ?? 0) / 1024);
    if (await isDone?.()) child.kill();
    await Promise.race([exit, setTimeout(isDone === undefined ? 5 : 20)]);
  }
  closeSync(file);
  assert.equal(child.exitCode ?? child.signalCode, isDone === undefined ? 0 : "SIGTERM");
  return { seconds: (performance.now() - startMs) / 1000, mebibytes };
}

async function transactions(): Promise<number> {
  const page = await (await fetch(`${member.clientUrl}/metrics`)).text();
  return Number(/^grpc_server_started_total\{grpc_method="Txn".* (\S+)$/m.exec(page)?.[1]);
}

async function measureSize(keys: number) {
  const prefix = `size-${keys}/`;
  writeInput(prefix, keys);
  const load = await measure(["load", input]);
  const dump = await measure(["dump", prefix]);
  assert.ok(readFileSync(output).equals(readFileSync(input)), "the dump differs from the file that was loaded");
  const before = await transactions();
  const ls = await measure(["ls", prefix]);
  assert.equal(readFileSync(output, "utf8").trimEnd().split("\n").length, folders);
  return { keys, load, dump, ls, requests: (await transactions()) - before };
}

async function measureMirror(keys: number): Promise<number> {
  writeInput("from/", keys);
  const load = await measure(["load", input]);
  const revision = async () => (await client.call(rpcs.range, { key: Buffer.from("none") })).header?.revision ?? 0n;
  // `make-mirror` does not end, and gives each key a revision.
  const last = (await revision()) + BigInt(keys);
  const words = ["make-mirror", "--prefix=from/", "--dest-prefix=to/", member.clientUrl];
  const mirror = await measure(words, async () => (await revision()) >= last);
  const ratio = mirror.seconds / load.seconds;
  const times = `load ${load.seconds.toFixed(2)} s, make-mirror ${mirror.seconds.toFixed(2)} s`;
  console.log(`${keys} keys: ${times}; load is ${ratio.toFixed(1)} times as fast`);
  return ratio;
}

const ratio = await measureMirror(Number(values.mirrored));
const small = await measureSize(1000);
const medium = await measureSize(Number(values.keys) / 10);
const large = await measureSize(Number(values.keys));
const commands = ["load", "dump", "ls"] as const;
console.log("\n| keys | load | dump | ls | requests of ls |\n| --- | --- | --- | --- | --- |");
for (const row of [small, medium, large]) {
  const cells = commands.map((name) => `${row[name].seconds.toFixed(2)} s, ${row[name].mebibytes.toFixed(0)} MiB`);
  console.log(`| ${row.keys} | ${cells.join(" | ")} | ${row.requests} |`);
}
const growths = [
  large.requests / medium.requests,
  ...commands.map((name) => large[name].mebibytes / medium[name].mebibytes),
];
if (values.goals && !(ratio >= 2 && growths.every((growth) => growth <= 1.2))) process.exitCode = missedGoalsStatus;
