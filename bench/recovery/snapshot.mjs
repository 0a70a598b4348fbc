// pnpm bench snapshot [--gigabytes 2] [--value 4000] [--seconds 5]
//
// How long a snapshot of so much takes to be saved and to be restored, how much memory that needs
// on each side, and what it does to the time a put takes meanwhile; the same for `endpoint hashkv`.
// Prints one line of JSON. `usual` is measured before, with nothing else going on.
import { spawn } from "node:child_process";
import { readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { gigabytes: text, value: text, seconds: text } });
const gigabytes = Number(values.gigabytes ?? 2);
const valueBytes = Number(values.value ?? 4000);
const seconds = Number(values.seconds ?? 5);
const chunkSeconds = 0.5;

const rounded = (number, digits = 0) => Number(number.toFixed(digits));

/**
 * Runs a program to its end.
 * @returns its time in seconds and the most memory it had, in megabytes.
 */
async function run(program, words) {
  const startedAt = performance.now();
  const child = spawn(join(quorateBinary, "..", program), words, { stdio: ["ignore", "ignore", "pipe"] });
  let said = "";
  child.stderr.on("data", (chunk) => {
    said = (said + chunk).slice(-2000);
  });
  let memoryMb = 0;
  const watcher = setInterval(() => {
    try {
      const line = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"));
      if (line !== null) memoryMb = Math.max(memoryMb, (Number(line[1]) * 1024) / 1e6);
    } catch {
      // It has ended since.
    }
  }, 50);
  const code = await new Promise((resolve) => child.once("exit", resolve));
  clearInterval(watcher);
  if (code !== 0) throw new Error(`${program} ${words.join(" ")} ended with ${code}: ${said}`);
  return { seconds: rounded((performance.now() - startedAt) / 1000, 1), memoryMb: rounded(memoryMb) };
}

/** One client puts, one request after the other, until it is over. */
async function watchPuts(server, isOver) {
  const times = [];
  let memoryMb = 0;
  while (!isOver()) {
    const load = { op: "put", port: server.port, seconds: chunkSeconds, inflight: 1, connections: 1, keys: 1000 };
    const { errors } = await runLoad({ ...load, value: 256, onTime: (ms) => times.push(ms) });
    if (errors > 0) throw new Error(`${errors} puts were refused`);
    memoryMb = Math.max(memoryMb, server.memory());
  }
  times.sort((a, b) => a - b);
  const at = (share) => rounded((times[Math.floor(times.length * share)] ?? Number.NaN) * 1000);
  return { puts: times.length, p50us: at(0.5), p99us: at(0.99), memoryMb: rounded(memoryMb) };
}

/** @returns the figures of a command, and those of the puts while it runs. */
function besidePuts(server, ...words) {
  let isOver = false;
  const command = run("quoratectl", [`--endpoints=127.0.0.1:${server.port}`, ...words]).finally(() => {
    isOver = true;
  });
  return Promise.all([command, watchPuts(server, () => isOver)]);
}

const server = new Server("snapshot", quorateBinary);
try {
  await server.start();
  const keys = Math.ceil((gigabytes * 1e9) / valueBytes);
  const fill = { op: "put", port: server.port, n: keys, keys, value: valueBytes, sequential: true };
  await runLoad({ ...fill, inflight: 64, connections: 2 });
  // What filling has left in memory is no part of this.
  const [member] = server.processes;
  await member.stop();
  member.spawn(server.initialCluster, {});
  await member.answered();
  await sleep(1000);
  const until = performance.now() + seconds * 1000;
  const usual = await watchPuts(server, () => performance.now() > until);
  const file = join(server.directory, "snapshot.db");
  const [saved, meanwhile] = await besidePuts(server, "snapshot", "save", file);
  const [hashed, whileHashing] = await besidePuts(server, "endpoint", "hashkv", "--command-timeout=10m");
  await member.stop();
  const { size } = statSync(file);
  const restored = await run("quorateutl", ["snapshot", "restore", file, "--data-dir", join(server.directory, "new")]);
  rmSync(file);
  const figures = { keys, usual, meanwhile, saved, whileHashing, hashed, restored };
  console.log(JSON.stringify({ gigabytes: rounded(size / 1e9, 2), ...figures }));
} finally {
  await server.destroy();
}
