// The stages of a round: each starts what it needs on every side, runs the rows that are wanted of it, and takes everything away again. All sides run
// at the same time, but only one of them works.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { runLarge } from "../load/large.mjs";
import { runLoad } from "../load/unary.mjs";
import { askProbe, serverWithProbe } from "../cpu-profile/ask-probe.mjs";
import { goStages } from "../go-client/stages.ts";
import { smallKeys } from "./rows.mjs";
import { Server, Skipped } from "../server.mjs";
import { inTurns, oneByOne, runInBursts } from "../turns.mjs";

/** Until then memory is given back that nobody needs in a quiet time. A quick run does not wait for all of it. */
const rest = ({ isQuick }) => sleep(isQuick ? 5000 : 20_000);

/** What a filling leaves to be written comes to an end by then: it is no part of the rows. */
const settleMs = 2000;

/** Puts each key once. */
async function fill({ server, keys }) {
  const options = {
    op: "put",
    port: server.port,
    ports: server.ports,
    n: keys,
    keys,
    sequential: true,
    tls: server.tls,
  };
  const result = await runLoad(options);
  if (result.errors > 0) throw new Error(`${result.errors} errors while filling`);
  await sleep(settleMs);
  return result;
}

const fillSmall = ({ server, keys }) => fill({ server, keys: Math.min(smallKeys, keys) });

/** Hands each side's samples to it. */
function noteAll(sides, id, samples) {
  for (const [i, { note }] of sides.entries()) note(id, ...samples[i]);
}

async function runRows(sides, { rows, seconds }) {
  for (const row of rows) {
    if (row.run !== undefined) noteAll(sides, row.id, await runInBursts(row, sides, seconds));
  }
}

const wants = ({ rows }, ...ids) => rows.some(({ id }) => ids.includes(id));

/** A start takes a moment only, and each is different: there are several, in a new directory each. */
async function starts(sides, { isQuick }) {
  const startOnce = async (context) => {
    const { server } = context;
    const seconds = await server.start();
    await sleep(1000); // what a start leaves for a quiet moment belongs to it
    const cpuUs = Object.values(server.cpuByThread()).reduce((sum, time) => sum + time, 0);
    await context.renew();
    return { seconds, cpuUs };
  };
  const samples = await inTurns(sides, isQuick ? 1 : 5, startOnce);
  for (const [i, { note }] of sides.entries()) {
    note("start-empty", ...samples[i].map(({ seconds }) => ({ value: seconds })));
    note("start-cpu", ...samples[i].map(({ cpuUs }) => ({ value: cpuUs / 1000 })));
  }
}

async function small(sides, given) {
  if (wants(given, "memory-empty", "memory-own")) {
    await rest(given);
    for (const { server, note } of sides) {
      note("memory-empty", { value: server.memory() });
      note("memory-own", { value: server.memory("RssAnon") });
    }
  }
  if (!given.rows.some(({ run }) => run !== undefined)) return;
  await oneByOne(sides, fillSmall);
  await runRows(sides, given);
}

async function startFilled(context) {
  await context.server.start();
  const { perSecond, p50us, p99us, loadCores } = await fill(context);
  context.note("fill", { value: perSecond, p50us, p99us, loadCores });
}

async function filled(sides, given) {
  await runRows(sides, given);
  if (!wants(given, "memory-loaded", "restart", "memory-restarted")) return;
  await rest(given);
  for (const { server, note } of sides) note("memory-loaded", { value: server.memory() });
  await oneByOne(sides, async ({ server, note }) => {
    await server.stop();
    note("restart", { value: await server.start() });
    note("memory-restarted", { value: server.memory() });
  });
}

const peakSampleMs = 20;

/**
 * The highest RssAnon of a fresh member during a fixed workload. It is a number of requests, not a duration: otherwise the faster side would store more
 * revisions. The kernel keeps no high-water mark for RssAnon, so it is sampled.
 */
async function peakMemory({ server, note, keys: allKeys }) {
  const keys = Math.min(smallKeys, allKeys);
  const loads = [
    { op: "put", n: keys, sequential: true },
    { op: "put", n: keys },
    { op: "get", n: keys },
    { op: "range", n: Math.ceil(keys / 200), span: 1000, inflight: 4 },
  ];
  let peak = 0;
  const sample = () => {
    if (!server.processes[0].hasEnded) peak = Math.max(peak, server.memory("RssAnon"));
  };
  await server.start();
  const timer = setInterval(sample, peakSampleMs);
  try {
    for (const load of loads) {
      const { errors } = await runLoad({ port: server.port, keys, ...load });
      if (errors > 0) throw new Error(`${errors} ${load.op} requests failed`);
    }
    await sleep(settleMs);
  } finally {
    clearInterval(timer);
  }
  note("memory-peak", { value: peak });
}

async function startSmall(context) {
  await context.server.start();
  await fillSmall(context);
}

/** A version that cannot be one of three says so when it starts; then its rows are left out, with its words. */
async function startCluster(context) {
  try {
    await context.server.start();
  } catch (error) {
    throw new Skipped(`three members do not start: ${error.message.slice(0, 300)}`);
  }
  await fillSmall(context);
}

/** Small keys first, as a member that is in use has them: a hundred large requests are not enough for V8 to compile what both take. */
async function startLarge(context) {
  await startSmall(context);
  const { server } = context;
  await runLarge({ port: server.port, op: "put", value: 900_000, keys: 100, n: 100 });
}

/** A command line lies beside its daemon, or on the path. */
function commandOf(binary) {
  const name = basename(binary) === "quorate" ? "quoratectl" : "etcdctl";
  const beside = join(dirname(binary), name);
  if (existsSync(beside)) return beside;
  if (name === "etcdctl" && spawnSync(name, ["version"]).status === 0) return name;
  throw new Skipped(`no ${name} beside ${binary}`);
}

/**
 * One put, from the start of the program to its end. A shell starts it and takes the time: this process needs 5 ms
 * for each 100 MB of its own memory to start any program.
 */
function putByCommand({ program, server }) {
  const words = [`--endpoints=127.0.0.1:${server.port}`, "put", "key", "value"];
  const { status, stderr } = spawnSync("bash", ["-c", 'time "$0" "$@"', program, ...words], {
    env: { ...process.env, ETCDCTL_API: "3", TIMEFORMAT: "%3R", LC_ALL: "C" },
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`${program} ended with ${status}: ${stderr}`);
  return { value: Number(stderr.trim().split("\n").at(-1)) * 1000 };
}

/** The command line as a single file: made of this checkout, as users get it. A peer's is one anyway. */
function singleFileOf({ side, binary, server: { directory } }) {
  if (side !== "quorate") return commandOf(binary);
  const script = join(import.meta.dirname, "../../scripts/release/command-line.sh");
  const made = spawnSync("sh", [script, directory], { encoding: "utf8" });
  if (made.status !== 0) throw new Skipped(`it cannot be made: ${made.stderr.trim().split("\n").at(-1)}`);
  const unpacked = spawnSync("tar", ["-xzf", made.stdout.trim(), "--strip-components=1", "-C", directory]);
  if (unpacked.status !== 0) throw new Error(`it cannot be unpacked: ${unpacked.stderr}`);
  return join(directory, "quoratectl");
}

/** The stage of a row that runs a command line again and again. `programOf` finds or makes it for a side. */
function commandStage(name, id, programOf) {
  return {
    name,
    open: plain,
    async prepare(context) {
      context.program = programOf(context);
      await context.server.start();
      putByCommand(context); // the first one may still compile, and read its file from the disk
    },
    async run(sides, { isQuick }) {
      noteAll(sides, id, await inTurns(sides, isQuick ? 5 : 21, putByCommand));
    },
  };
}

async function allocations([{ server, note, keys }], { seconds }) {
  const options = { port: server.port, keys: Math.min(smallKeys, keys) };
  for (const op of ["put", "get"]) {
    await runLoad({ ...options, op, seconds: seconds / 4 });
    await askProbe(server, "gc-start");
    const { done } = await runLoad({ ...options, op, n: Math.round(20_000 * seconds) });
    const { heapBytes, externalBytes, collections, pauseUs } = await askProbe(server, "gc-stop");
    const each = { heapBytes: heapBytes / done, externalBytes: externalBytes / done, pauseUs: pauseUs / done };
    note(`allocated-${op}`, { value: each.heapBytes + each.externalBytes, ...each, done, collections });
  }
}

/** What a stage knows of one side. */
class Side {
  constructor({ side, binary }, given) {
    Object.assign(this, { side, binary, ...given });
    this.server = this.open(this);
  }

  /** Puts a fresh server in the place of this one, which ends. */
  async renew() {
    await this.server.destroy();
    this.server = this.open(this);
  }
}

const plain = ({ side, binary }) => new Server(side, binary);
const start = ({ server }) => server.start();

/** `open` makes the server of a side, `prepare` starts and fills it, one side after the other; `run` measures all sides. */
const stages = [
  { name: "start", open: plain, prepare: () => {}, run: starts },
  { name: "small", open: plain, prepare: start, run: small },
  { name: "peak", open: plain, prepare: () => {}, run: (sides) => oneByOne(sides, peakMemory) },
  { name: "filled", open: plain, prepare: startFilled, run: filled },
  {
    name: "secure",
    open: ({ side, binary }) => new Server(side, binary, { tls: true }),
    prepare: startSmall,
    run: runRows,
  },
  {
    name: "cluster",
    open: ({ side, binary }) => new Server(side, binary, { members: 3 }),
    prepare: startCluster,
    run: runRows,
  },
  {
    name: "spread",
    open: ({ side, binary }) => new Server(side, binary, { members: 3, isSpread: true }),
    prepare: startCluster,
    run: runRows,
  },
  { name: "large", open: plain, prepare: startLarge, run: runRows },
  commandStage("command", "command-put", ({ binary }) => commandOf(binary)),
  commandStage("single-file", "command-single", singleFileOf),
  { name: "allocations", isOwn: true, open: () => serverWithProbe(), prepare: startSmall, run: allocations },
  ...goStages,
];

let running = [];
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    for (const { server } of running) server.destroyNow(); // nothing that was started may outlive us
    process.exit(1);
  });
}

async function runStage(stage, rows, { sides, keys, note, skip, ...given }) {
  const ready = [];
  const prepare = async (side) => {
    try {
      await stage.prepare(side);
      ready.push(side);
    } catch (error) {
      if (!(error instanceof Skipped)) throw error;
      skip(side.side, stage.name, error.message);
      await side.server.destroy(); // the other side is measured without it
    }
  };
  try {
    for (const one of sides) {
      if (stage.isOwn && one.side !== "quorate") continue;
      running.push(new Side(one, { keys, open: stage.open, note: (id, ...samples) => note(one.side, id, samples) }));
    }
    await oneByOne(running, prepare);
    if (ready.length > 0) await stage.run(ready, { rows, ...given });
  } catch (error) {
    throw new Error(`${stage.name}, ${error.message}`, { cause: error });
  } finally {
    await Promise.all(running.map(({ server }) => server.destroy()));
    running = [];
  }
}

/**
 * One round.
 * @param given `sides`, each with `side` and `binary`, in the order in which they start; `keys`; `seconds` of each row's load on each side;
 *   `wanted(stage)` gives the rows to run, `note(side, id, samples)` takes figures, `skip(side, stage, reason)` takes what could not be measured.
 */
export async function runStages({ wanted, ...given }) {
  for (const stage of stages) {
    const rows = wanted(stage.name);
    if (rows.length > 0) await runStage(stage, rows, given);
  }
}
