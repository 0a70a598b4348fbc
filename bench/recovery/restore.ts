// Time and peak memory of a base backup and of a restore: `pnpm bench restore [--sizes 200,2000] [--json FILE]`.
// Sizes are megabytes of random values, so nothing is gained by compression. The target is a directory.
import { equal } from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { type ClientOptions, createClient } from "@quorate/client";
import { quorateBinary, Server } from "../server.mjs";

const { values } = parseArgs({ options: { sizes: { type: "string", default: "200,2000" }, json: { type: "string" } } });
const valueBytes = 16_000;
const putsPerTransaction = 64;

/** Samples the resident memory of a process, in megabytes, until the returned function is called. */
function watchMemory(pid: number | undefined): () => number {
  let peak = 0;
  const look = (): void => {
    try {
      peak = Math.max(peak, Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0));
    } catch {
      // It has ended.
    }
  };
  const timer = setInterval(look, 25);
  look();
  return () => {
    clearInterval(timer);
    return Math.round((peak * 1024) / 1e6);
  };
}

/** Runs a command. The memory is its own, or that of the process `pid`. */
async function measure(program: string, words: readonly string[], pid?: number) {
  const beganMs = performance.now();
  const child = spawn(join(dirname(quorateBinary), program), words, { stdio: ["ignore", "pipe", "pipe"] });
  const output = text(child.stdout);
  const peak = watchMemory(pid ?? child.pid);
  let said = "";
  child.stderr.on("data", (chunk) => {
    said = `${said}${chunk}`.slice(-2000);
  });
  const [code] = await once(child, "exit");
  const memoryMb = peak();
  if (code !== 0) throw new Error(`${program} ${words.join(" ")} ended with ${code}: ${said}`);
  const seconds = Math.round((performance.now() - beganMs) / 100) / 10;
  return { figures: { seconds, memoryMb }, output: await output };
}

/** @returns the last revision. */
async function fill(options: ClientOptions, megabytes: number): Promise<number> {
  await using client = createClient(options);
  const { bytes } = client;
  let next = 0;
  const write = async (): Promise<void> => {
    while (next * valueBytes < megabytes * 1e6) {
      const keys = Array.from({ length: putsPerTransaction }, () =>
        Buffer.from(`key/${String(next++).padStart(9, "0")}`),
      );
      await client.transact((view) => keys.map((key) => view.put(bytes, key, randomBytes(valueBytes))));
    }
  };
  await Promise.all([write(), write(), write()]);
  return Number((await client.text.read("any")).header.revision);
}

async function measureSize(megabytes: number) {
  const server = new Server("restore", quorateBinary);
  const url = `file://${server.directory}/archive`;
  const keyFile = join(server.directory, "key");
  const restore = async (revision: number) => {
    const dataDir = join(server.directory, "restored");
    const words = ["backup", "restore", url, `--key-file=${keyFile}`, `--data-dir=${dataDir}`, "-w", "json"];
    const { figures, output } = await measure("quorateutl", words);
    rmSync(dataDir, { recursive: true });
    equal(JSON.parse(output).revision, revision, "the archive lacks acknowledged writes");
    return figures;
  };
  try {
    writeFileSync(keyFile, randomBytes(32));
    const environment = { ETCD_BACKUP_URL: url, ETCD_BACKUP_KEY_FILE: keyFile };
    server.environment = environment;
    await server.start();
    const [member] = await server.prepare();
    const backUp = () => measure("quoratectl", [`--endpoints=127.0.0.1:${server.port}`, "backup", "now"], server.pid);
    await backUp();
    const revision = await fill({ endpoints: [`127.0.0.1:${server.port}`] }, megabytes);
    // The stop uploads the rest of the log, and what filling has left in memory is no part of a backup.
    await server.stop("SIGTERM");
    const restoreFromLog = await restore(revision);
    member?.spawn(server.initialCluster, environment);
    await member?.answered();
    const memoryBeforeMb = Math.round(server.memory());
    const backup = { ...(await backUp()).figures, memoryBeforeMb };
    await server.stop("SIGTERM");
    return { megabytes, backup, restoreFromBase: await restore(revision), restoreFromLog };
  } finally {
    await server.destroy();
  }
}

const results = [];
for (const size of values.sizes.split(",")) {
  if (!(Number(size) > 0)) throw new Error(`--sizes takes megabytes, not ${size}`);
  const { megabytes, ...steps } = await measureSize(Number(size));
  for (const [step, { seconds, memoryMb }] of Object.entries(steps)) {
    console.log(
      `${String(megabytes).padStart(5)} MB  ${step.padEnd(16)} ${seconds.toFixed(1).padStart(6)} s ${String(memoryMb).padStart(5)} MB peak`,
    );
  }
  results.push({ megabytes, ...steps });
}
if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results, undefined, 2)}\n`);
