// The rows of the benchmark: what each measures, and where. Rows of one stage share a server; the stages are in stages.mjs.
import { setTimeout as sleep } from "node:timers/promises";
import { runLarge } from "../load/large.mjs";
import { runLease } from "../load/lease.mjs";
import { runLoad } from "../load/unary.mjs";
import { runWatch } from "../load/watch.mjs";

/** Keys of the stage "small". */
export const smallKeys = 100_000;
const watchers = 1000;
const streams = 10;

/** Processor time that a server took for each request, in microseconds, by thread. */
function cpuPerRequest(before, after, done) {
  const each = (name) => ((after[name] ?? 0) - (before[name] ?? 0)) / done;
  const total = Object.keys(after).reduce((sum, name) => sum + each(name), 0);
  return { total, core: each("main"), log: each("wal"), store: each("mvcc-store") };
}

/** Runs a load and adds the server's processor time to its answer. */
async function withCpu({ server }, run) {
  let before;
  let after;
  const result = await run({
    onCounting: () => {
      before = server.cpuByThread();
    },
    onCounted: () => {
      after = server.cpuByThread();
    },
  });
  if (result.errors > 0) throw new Error(`${result.errors} requests were refused`);
  const { perSecond: value, p50us, p99us, loadCores, done } = result;
  return { value, p50us, p99us, loadCores, done, cpuUs: cpuPerRequest(before, after, done) };
}

const small = { inflight: 400, connections: 4, keys: smallKeys };
const one = { inflight: 1, connections: 1 };
const eight = { inflight: 8, connections: 8 };
/** Through all members of a cluster. */
const spread = { inflight: 402, connections: 6 };

/**
 * How the seconds of a row's load are split: into bursts of `seconds`, each followed by `settleMs` in which what it leaves to be written comes to an end.
 * Shorter bursts tell more, as they make more pairs.
 */
const reading = { seconds: 0.5, settleMs: 50 };
/** A member writes to its database once or twice within such a burst: a shorter one could leave that out. */
const writing = { seconds: 1, settleMs: 400 };
/**
 * Twice the load comes before these. By then members of a cluster, which share the processors, have compiled what such a request takes, and a member with many
 * keys has gathered what lies all over its database.
 */
const readingLate = { ...reading, warmLoads: 2 };
const fewWriting = { seconds: 0.5, settleMs: 400, warmLoads: 2 };
/** Each burst has several answers. */
const slow = { seconds: 2, settleMs: 50 };

/**
 * A row of single requests. Its `run` is one burst, and `turn` the burst's number, so that none asks for the same keys as the last one.
 * @param load options of runLoad, or a function of the context that gives them.
 */
function row(stage, id, name, bursts, load) {
  const run = (context) =>
    withCpu(context, (hooks) => {
      const { server, seconds, turn } = context;
      const options = typeof load === "function" ? load(context) : load;
      const warmSeconds = seconds * 0.3;
      return runLoad({
        port: server.port,
        ports: server.ports,
        seconds,
        warmSeconds,
        seed: turn + 1,
        tls: server.tls,
        ...options,
        ...hooks,
      });
    });
  return { stage, id, name, unit: "1/s", better: "more", run, bursts };
}

/** The processor time that a load takes of a server, in place of its speed. */
const costRow = (...given) => {
  const { run, ...rest } = row(...given);
  const cost = async (context) => {
    const { done, cpuUs } = await run(context);
    return { value: cpuUs.total, done, cpuUs };
  };
  return { ...rest, unit: "µs", better: "less", run: cost };
};

/** The mean of figures that were taken one after the other for as long as each other. */
function meanOf(results) {
  const mean = (of) => results.reduce((sum, result) => sum + of(result), 0) / results.length;
  const done = results.reduce((sum, result) => sum + result.done, 0);
  const each = (name) => results.reduce((sum, { cpuUs, done: n }) => sum + cpuUs[name] * n, 0) / done;
  return {
    value: mean(({ value }) => value),
    p50us: mean(({ p50us }) => p50us),
    p99us: mean(({ p99us }) => p99us),
    loadCores: mean(({ loadCores }) => loadCores),
    done,
    cpuUs: { total: each("total"), core: each("core"), log: each("log"), store: each("store") },
  };
}

/** Few clients of a cluster, all at one member, at each in turn: one of them leads. */
function eachMemberRow(stage, id, name, bursts, load) {
  const { run, ...rest } = row(stage, id, name, bursts, ({ port }) => ({ ...load, port, ports: [port] }));
  const inTurn = async (context) => {
    const results = [];
    for (const port of context.server.ports) {
      results.push(await run({ ...context, port, seconds: context.seconds / 2 }));
    }
    return meanOf(results);
  };
  return { ...rest, run: inTurn };
}

const fewAtOnce = (op, span) => (context) => ({ op, span, keys: context.keys, inflight: 4, connections: 4 });
const overAll = (op) => (context) => ({ op, keys: context.keys, inflight: 400, connections: 4 });

/** More than a burst can create. */
const createKeys = 10_000_000;

const smallRows = [
  row("small", "put-1", "put, single client", fewWriting, { op: "put", ...small, ...one }),
  row("small", "put-8", "put, 8 clients", fewWriting, { op: "put", ...small, ...eight }),
  row("small", "put-hot", "put to one key, 400 in flight", writing, { op: "put", ...small, keys: 1 }),
  row("small", "put-random", "put, random over 100,000 keys, 400 in flight", writing, { op: "put", ...small }),
  row("small", "put-1000", "put, random over 100,000 keys, 1,000 in flight", writing, {
    op: "put",
    ...small,
    inflight: 1000,
    connections: 100,
  }),
  row("small", "get-1", "linearizable get, single client", reading, { op: "get", ...small, ...one }),
  row("small", "get-hot", "linearizable get of one key, 400 in flight", reading, { op: "get", ...small, keys: 1 }),
  row("small", "getser-hot", "serializable get of one key, 400 in flight", reading, {
    op: "getser",
    ...small,
    keys: 1,
  }),
  row("small", "txn-mixed", "mixed transactions, 400 in flight", writing, {
    op: "txn",
    ...small,
    span: 1,
  }),
  costRow("small", "create", "CPU time per Kubernetes-style create, 2 kB", writing, ({ turn }) => ({
    op: "create",
    ...small,
    first: smallKeys + turn * createKeys,
    keys: createKeys,
    sequential: true,
    value: 2000,
  })),
];

function watchRow(id, name, keys, paceMs) {
  const run = (context) =>
    withCpu(context, (hooks) => {
      const { server, seconds } = context;
      const window = keys === 1 ? 8 : 400;
      const options = { watchers, streams, keys, window, seconds, paceMs, paceSeconds: seconds / 2 };
      return runWatch({ port: server.port, ...options, ...hooks });
    });
  return { stage: "small", id, name, unit: "events/s", better: "more", run, bursts: writing };
}

const streamRows = [
  watchRow("watch-one", "watch, 1,000 watchers on one key", 1, 20),
  watchRow("watch-many", "watch, 1,000 keys with one watcher each", 1000, 2),
  {
    stage: "small",
    id: "lease-keepalive",
    name: "lease keep-alive, 1,000 leases, 400 in flight",
    unit: "1/s",
    better: "more",
    run: (context) =>
      withCpu(context, (hooks) => {
        const { server, seconds } = context;
        return runLease({ port: server.port, leases: 1000, streams, inflight: 400, seconds, ...hooks });
      }),
    bursts: fewWriting,
  },
];

const filledRows = [
  row("filled", "put-filled", "put, random over all keys, 400 in flight", writing, overAll("put")),
  row("filled", "get-filled", "linearizable get, random over all keys, 400 in flight", readingLate, overAll("get")),
  row("filled", "getser-filled", "serializable get, random over all keys, 400 in flight", reading, overAll("getser")),
  row("filled", "range-100", "linearizable range of 100 keys, 4 in flight", reading, fewAtOnce("range", 100)),
  row("filled", "range-1000", "linearizable range of 1,000 keys, 4 in flight", reading, fewAtOnce("range", 1000)),
  row("filled", "rangeser-1000", "serializable range of 1,000 keys, 4 in flight", reading, fewAtOnce("rangeser", 1000)),
  row("filled", "range-10000", "linearizable range of 10,000 keys, 4 in flight", slow, fewAtOnce("range", 10_000)),
  row("filled", "list-100", "list of all keys with limit 100, 4 in flight", slow, fewAtOnce("list", 0)),
];

const secureRows = [
  row("secure", "tls-put-1", "TLS: put, single client", fewWriting, { op: "put", ...small, ...one }),
  row("secure", "tls-put", "TLS: put, random over 100,000 keys, 400 in flight", writing, { op: "put", ...small }),
  row("secure", "tls-get", "TLS: linearizable get, random over 100,000 keys, 400 in flight", reading, {
    op: "get",
    ...small,
  }),
];

const clusterRows = [
  row("cluster", "cluster-put", "three members: put, random over 100,000 keys, 400 in flight", writing, {
    op: "put",
    ...small,
    ...spread,
  }),
  row(
    "cluster",
    "cluster-get",
    "three members: linearizable get, random over 100,000 keys, 400 in flight",
    readingLate,
    { op: "get", ...small, ...spread },
  ),
  eachMemberRow("cluster", "cluster-lone-put", "three members: put, single client", fewWriting, {
    op: "put",
    ...small,
    ...one,
  }),
  eachMemberRow("cluster", "cluster-few-put", "three members: put, 8 clients", fewWriting, {
    op: "put",
    ...small,
    ...eight,
  }),
  eachMemberRow("cluster", "cluster-lone-get", "three members: linearizable get, single client", reading, {
    op: "get",
    ...small,
    ...one,
  }),
  eachMemberRow("spread", "spread-lone-put", "three members, 1 ms apart: put, single client", fewWriting, {
    op: "put",
    ...small,
    ...one,
  }),
  eachMemberRow("spread", "spread-lone-get", "three members, 1 ms apart: linearizable get, single client", reading, {
    op: "get",
    ...small,
    ...one,
  }),
];

/** Writing goes on in the background for a moment after the last answer, and belongs to it. */
const settleMs = 500;

/** A row of large values: how much of a processor each request takes, whatever else the machine does. */
function largeRow(id, name, { perSecond, ...load }) {
  const run = async ({ server, seconds }) => {
    const n = Math.ceil(perSecond * seconds);
    const before = server.cpuByThread();
    await runLarge({ port: server.port, n, ...load });
    await sleep(settleMs);
    const cpuUs = cpuPerRequest(before, server.cpuByThread(), n);
    return { value: cpuUs.total / 1000, done: n, cpuUs };
  };
  return {
    stage: "large",
    id,
    name,
    unit: "ms",
    better: "less",
    run,
    bursts: { seconds: 1, settleMs: 0, warmLoads: 1 },
  };
}

const largeRows = [
  largeRow("large-put", "CPU time per put of 900 kB", { op: "put", value: 900_000, keys: 20, perSecond: 100 }),
  largeRow("large-get", "CPU time per get of 900 kB", { op: "get", keys: 20, perSecond: 1000 }),
  largeRow("large-range", "CPU time per range of 100 values of 900 kB", {
    op: "range",
    keys: 100,
    perSecond: 4,
  }),
];

/** Rows that a stage takes by itself, on the way. */
const noted = (stage, id, name, unit) => ({ stage, id, name, unit, better: "less" });

/** All rows, in the order of the table. */
export const rows = [
  ...smallRows,
  ...streamRows,
  { ...noted("filled", "fill", "put of new keys, 400 in flight", "1/s"), better: "more" },
  ...filledRows,
  ...secureRows,
  ...clusterRows,
  ...largeRows,
  noted("filled", "restart", "restart time, all keys", "s"),
  noted("start", "start-empty", "start time, empty member", "s"),
  noted("start", "start-cpu", "start CPU time, empty member", "ms"),
  noted("small", "memory-empty", "resident memory, empty member", "MB"),
  noted("small", "memory-own", "anonymous memory, empty member", "MB"),
  noted("peak", "memory-peak", "peak anonymous memory under load, 100,000 keys", "MB"),
  noted("filled", "memory-loaded", "resident memory after load, all keys", "MB"),
  noted("filled", "memory-restarted", "resident memory after a restart, all keys", "MB"),
  noted("command", "command-put", "CLI: one put, start to exit", "ms"),
  noted("single-file", "command-single", "CLI as a single executable: one put, start to exit", "ms"),
  noted("allocations", "allocated-put", "main thread allocation per put, 400 in flight", "B"),
  noted("allocations", "allocated-get", "main thread allocation per get, 400 in flight", "B"),
];

/** The main rows of this project's load generator. `pnpm bench --headline` measures only these. */
export const headlineIds = ["put-random", "get-hot", "watch-one", "cluster-put", "cluster-lone-put", "memory-peak"];
