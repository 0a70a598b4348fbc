// pnpm bench scale [--kinds watchers,leases,connections,keys] [--most 100000] [--seconds 2] [--minutes 10] [--json FILE]
//
// What many of a kind cost one member: its memory, how long the puts and gets of one more client take beside them, and how much work they get done. Each kind has
// a member of its own and grows in steps. `--most` leaves out steps above a size. It ends by itself: no step begins when `--minutes` are over, when the member
// has half of the machine's memory, or when the disk has too little room. In FILE, kinds that are not measured now stay as they were.
import { execFile } from "node:child_process";
import { existsSync, readFileSync, statfsSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { askProbe, serverWithProbe } from "../cpu-profile/ask-probe.mjs";
import { machineFacts } from "../machine.mjs";
import { connections } from "./connections.mjs";
import { keys } from "./keys.mjs";
import { leases } from "./leases.mjs";
import { watchers } from "./watchers.mjs";
import { stepsTable } from "./table.mjs";

const kinds = [watchers, leases, connections, keys];
const text = { type: "string" };
const { values } = parseArgs({
  options: { kinds: text, most: text, seconds: text, minutes: text, json: text },
});
const wanted = values.kinds?.split(",") ?? kinds.map(({ id }) => id);
const unknown = wanted.filter((id) => !kinds.some((kind) => kind.id === id));
if (unknown.length > 0) {
  console.error(`no such kind: ${unknown.join(", ")}; there are ${kinds.map(({ id }) => id).join(", ")}`);
  process.exit(2);
}
const most = Number(values.most ?? Number.POSITIVE_INFINITY);
const seconds = Number(values.seconds ?? 2);
const endsAt = performance.now() + Number(values.minutes ?? 10) * 60_000;
/** A step that hangs is given up this long after no other may begin. */
const graceMs = 120_000;
/** What a start leaves for a quiet moment, and what garbage is left of a step, is gone after this long. */
const settleMs = 2000;

/** One client more, in a process of its own: it is to feel what the member does, and not what this generator does. */
async function timesOf(op, port) {
  const words = [join(import.meta.dirname, "../load/main.mjs"), `--op=${op}`, `--port=${port}`, `--seconds=${seconds}`];
  const { stdout } = await promisify(execFile)(process.execPath, [...words, "--inflight=1", "--connections=1"]);
  const { errors, p50us, p99us } = JSON.parse(stdout);
  if (errors > 0) throw new Error(`${errors} requests of one more client were refused`);
  return { p50us, p99us };
}

/** Why the next step is not taken, if it is not. */
function obstacle({ diskBytesEach }, size, server) {
  if (size > most) return `above --most ${most}`;
  if (performance.now() > endsAt) return "the time was over";
  if (server.memory() * 1e6 > totalmem() / 2) return "the member had half of the memory";
  const { bavail, bsize } = statfsSync(server.directory);
  return bavail * bsize < 2 * size * diskBytesEach ? "too little room on the disk" : undefined;
}

/** The member, and what one more client feels. */
async function look(server) {
  await sleep(settleMs);
  const memoryMb = server.memory();
  const put = await timesOf("put", server.port);
  const get = await timesOf("get", server.port);
  // The forced collection stops the member, so it follows the latencies, and its backlog ends before the throughput.
  const { bytes } = await askProbe(server, "live");
  await sleep(2 * settleMs);
  return { memoryMb, liveBytes: bytes, put, get };
}

async function measure(kind) {
  const server = serverWithProbe();
  running = server;
  const steps = [];
  let alone;
  let skipped;
  try {
    await server.start();
    await look(server); // what is new to V8 takes longer
    alone = await look(server);
    const crowd = await kind.open(server);
    for (const size of kind.sizes) {
      skipped = obstacle(kind, size, server);
      if (skipped !== undefined) break;
      const began = performance.now();
      await crowd.growTo(size);
      const growSeconds = (performance.now() - began) / 1000;
      const rest = crowd.idle();
      const seen = await look(server);
      rest.end();
      const bytesEach = Math.max(0, seen.liveBytes - alone.liveBytes) / size;
      steps.push({ size, growSeconds, ...seen, bytesEach, perSecond: await crowd.work(seconds) });
      console.error(`${kind.id} ${size}: ${JSON.stringify(steps.at(-1))}`);
    }
    crowd.close();
  } finally {
    await server.destroy();
  }
  const { id, name, unit } = kind;
  return { id, name, unit, alone, steps, ...(skipped === undefined ? {} : { skipped }) };
}

let running;
const giveUp = async (why) => {
  console.error(why);
  await running?.destroy(); // nothing that was started may outlive us
  process.exit(1);
};
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => giveUp(`ended by ${signal}`));
setTimeout(() => giveUp("a step took too long"), endsAt - performance.now() + graceMs).unref();

const date = new Date().toISOString();
const machine = machineFacts();
const measured = [];
for (const kind of kinds) {
  if (wanted.includes(kind.id)) measured.push({ date, machine, seconds, ...(await measure(kind)) });
}

console.log(stepsTable(measured));
for (const { name, skipped } of measured) {
  if (skipped !== undefined) console.log(`${name}: the next step was left out: ${skipped}`);
}
if (values.json !== undefined) {
  const before = existsSync(values.json) ? JSON.parse(readFileSync(values.json, "utf8")).kinds : [];
  const known = new Map([...before, ...measured].map((kind) => [kind.id, kind]));
  const all = kinds.flatMap(({ id }) => known.get(id) ?? []);
  const rounded = (_, value) => (typeof value === "number" ? Number(value.toPrecision(5)) : value);
  writeFileSync(values.json, `${JSON.stringify({ format: 1, kinds: all }, rounded, 1)}\n`);
}
