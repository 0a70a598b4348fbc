// pnpm bench footprint --peer PATH [--seconds 60] [--json FILE]
//
// What a member costs under a moderate load of Kubernetes objects, idle and at a restart, against another build.
// Three members of each build run at the same time, so the machine's speed cancels out and the noise is known.
import { statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createClient } from "@quorate/client";
import { type Figure, figureText } from "../../scripts/qualify/regressions.ts";
import { DataGenerator } from "@quorate/tests-data";
import {
  anonymousBytesOf,
  cpuSecondsOf,
  directoryBytesOf,
  memberBinary,
  MemberProcess,
  writtenBytesOf,
} from "@quorate/tests-harness";

const copies = 3;
const restarts = 3;
const burstMs = 100;
const putsPerBurst = 10;
const keys = 2000;
/** A checkpoint follows the last write within three seconds. */
const settleMs = 5000;
/** The kernel reports user and system time in hundredths of a second each. */
const cpuResolutionSeconds = 0.02;

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { peer: text, seconds: text, json: text } });
const seconds = Number(values.seconds ?? 60);
if (values.peer === undefined || !(seconds >= 1)) {
  console.error("usage: pnpm bench footprint --peer PATH [--seconds N] [--json FILE]");
  process.exit(2);
}
const binaries = [memberBinary(), resolve(values.peer)];
const comparison: Figure[] = [];

/** The samples alternate between this build and the other. */
function note(name: string, unit: string, samples: readonly number[], resolution = 0): void {
  const side = (at: number) => samples.filter((_, i) => i % 2 === at).map((sample) => Number(sample.toPrecision(4)));
  comparison.push({ name, unit, own: side(0), previous: side(1), resolution });
}

/** @returns a function that gives each member's growth from now on, multiplied by a factor. */
function meter(members: readonly MemberProcess[], read: (pid: number | undefined) => number) {
  const before = members.map(({ pid }) => read(pid));
  return (factor: number): number[] => members.map(({ pid }, i) => factor * (read(pid) - (before[i] as number)));
}

async function measureLoad(members: readonly MemberProcess[]): Promise<void> {
  await using open = new AsyncDisposableStack();
  const clients = members.map(({ clientUrl }) => open.use(createClient({ endpoints: clientUrl, timeoutMs: 60_000 })));
  const data = new DataGenerator("footprint");
  const [cpu, written] = [meter(members, cpuSecondsOf), meter(members, writtenBytesOf)];
  let peaks: number[] = [];
  open.use(
    setInterval(() => {
      peaks = members.map(({ pid }, i) => Math.max(peaks[i] ?? 0, anonymousBytesOf(pid) / 1e6));
    }, burstMs),
  );
  const bursts = Math.ceil((1000 * seconds) / burstMs);
  for (let burst = 0; burst < bursts; burst++) {
    const requests = Array.from({ length: putsPerBurst }, () => {
      const key = Buffer.from(`/registry/pods/default/pod-${data.int(1, keys)}`);
      const value = data.value({ kind: "kubernetes", bytes: data.int(500, 14_000) });
      return clients.map(({ bytes }) => bytes.put(key, value));
    });
    await Promise.all([...requests.flat(), sleep(burstMs)]);
  }
  await sleep(settleMs);
  note("cpu-put-object", "µs", cpu(1e6 / (bursts * putsPerBurst)));
  note("bytes-written", "MB", written(1e-6));
  note("peak-memory", "MB", peaks);
}

async function measureRestarts(members: readonly MemberProcess[]): Promise<void> {
  const times = [];
  for (let round = 0; round < restarts; round++) {
    for (const member of members) {
      const beganMs = performance.now();
      member.start();
      await member.waitForLog("ready to serve client requests", round + 2);
      times.push(performance.now() - beganMs);
      await member.stop();
    }
  }
  note("start-time", "ms", times, 10);
}

await using cleanup = new AsyncDisposableStack();
const members = [];
for (let i = 0; i < 2 * copies; i++) members.push(cleanup.use(await MemberProcess.launch({ binary: binaries[i % 2] })));
await sleep(settleMs);
await measureLoad(members);
await sleep(500 * seconds); // V8 collects the load's garbage a while later.
const idle = meter(members, cpuSecondsOf);
await sleep(1000 * seconds);
note("idle-cpu", "millicores", idle(1000 / seconds), (1000 * cpuResolutionSeconds) / seconds);
for (const member of members) await member.stop();
note(
  "file-size",
  "MB",
  members.map(({ directory }) => directoryBytesOf(join(directory, "data/member/snap")) / 1e6),
);
await measureRestarts(members);
note(
  "executable-size",
  "MB",
  binaries.map((binary) => statSync(binary).size / 1e6),
);

console.log(comparison.map(figureText).join("\n"));
if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify({ seconds, comparison }, undefined, 2)}\n`);
