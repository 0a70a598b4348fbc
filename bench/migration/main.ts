// A rolling swap of three etcd members for Quorate, against a rolling restart of etcd itself:
// `pnpm bench migration [--peer PATH] [--size 2GB] [--value 4000] [--memory-limit 256MiB] [--json FILE]`.
import { statSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { versionOf } from "../machine.mjs";
import { databaseOf, leaderLast, type Member, parseSize, post, serving, stepMsMax } from "./etcd-members.ts";
import { fillEtcdFiles } from "./fill-etcd.ts";
import { WriteGaps } from "./write-gaps.ts";
import { quorateBinary, Server } from "../server.mjs";

/** Writes go on this long after each step. */
const settleMs = 1000;

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: "etcd" },
    size: { type: "string", default: "2GB" },
    value: { type: "string", default: "4000" },
    "memory-limit": { type: "string", default: "256MiB" },
    json: { type: "string" },
  },
});
const bytes = parseSize(values.size);
const valueBytes = Number(values.value);
if (!Number.isInteger(valueBytes) || valueBytes < 1) throw new Error("--value must be a positive integer");

const server = new Server("migration", values.peer, { members: 3 });
const members = (await server.prepare()) as Member[];
const rounded = (value: number, digits = 0): number => Number(value.toFixed(digits));

/** Stops and starts each member while clients write to the others. */
async function roll<Step>(start: (member: Member, place: number) => Promise<Step>) {
  const steps = [];
  for (const [place, member] of (await leaderLast(members)).entries()) {
    const gaps = new WriteGaps(members.filter((other) => other !== member).map(({ client }) => client));
    try {
      await gaps.begin();
      const beganMs = performance.now();
      await member.stop();
      const step = await start(member, place);
      const downSeconds = rounded((performance.now() - beganMs) / 1000, 1);
      await sleep(settleMs);
      steps.push({ ...step, downSeconds, gapMs: rounded(gaps.longestMs) });
      console.log(`${start.name} ${place + 1}: ${JSON.stringify(steps.at(-1))}`);
    } finally {
      gaps.stop();
    }
  }
  return { longestGapMs: Math.max(...steps.map(({ gapMs }) => gapMs)), steps };
}

async function restart(member: Member): Promise<object> {
  member.spawn(server.initialCluster, {});
  await serving(member);
  return {};
}

/** The first member runs without a memory limit, the others with one. */
async function swap(member: Member, place: number) {
  const memoryLimit = place === 0 || values["memory-limit"] === "" ? undefined : values["memory-limit"];
  member.binary = quorateBinary;
  const limit = memoryLimit === undefined ? {} : { ETCD_MEMORY_LIMIT: memoryLimit };
  member.spawn(server.initialCluster, { ETCD_MIGRATE_FROM_ETCD: "true", ...limit });
  const beganMs = performance.now();
  let conversionSeconds: number | undefined;
  // The ports open when the conversion is over.
  while (conversionSeconds === undefined && !member.hasEnded && performance.now() < beganMs + stepMsMax) {
    const isOpen = await fetch(`${member.client}/version`, { signal: AbortSignal.timeout(100) }).then(
      () => true,
      (error: Error) => error.name === "TimeoutError",
    );
    if (isOpen) conversionSeconds = rounded((performance.now() - beganMs) / 1000, 1);
    else await sleep(100);
  }
  await serving(member);
  const [peakMb, databaseMb] = [rounded(member.memory("VmHWM")), rounded(statSync(databaseOf(member)).size / 1e6)];
  return { memoryLimit, conversionSeconds, peakMb, databaseMb };
}

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    server.destroyNow();
    process.exit(130);
  });
}
try {
  await server.start();
  await post(members[0] as Member, "kv/put", { key: btoa("first") });
  for (const member of members) await serving(member);
  for (const member of await leaderLast(members)) await member.stop();
  const keys = fillEtcdFiles(members.map(databaseOf), { bytes, valueBytes });
  const etcdMb = rounded(statSync(databaseOf(members[0] as Member)).size / 1e6);
  await Promise.all(members.map(restart));
  const [etcdRestart, quorateSwap] = [await roll(restart), await roll(swap)];
  const result = {
    date: new Date().toISOString(),
    peer: versionOf(values.peer),
    keys,
    etcdMb,
    etcdRestart,
    quorateSwap,
  };
  console.log(`${result.peer}, ${keys} keys, ${etcdMb} MB`);
  console.log(
    `longest gap in writes: restart of etcd ${etcdRestart.longestGapMs} ms, swap ${quorateSwap.longestGapMs} ms`,
  );
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(result, undefined, 2)}\n`);
} finally {
  await server.destroy();
}
