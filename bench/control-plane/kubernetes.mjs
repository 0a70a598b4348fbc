// pnpm bench kubernetes --peer PATH [--seconds 4] [--objects 1000] [--value 1000] [--inflight 32] [--no-watch-cache] [--json FILE]
//
// What does a store give to Kubernetes, and what does it take for that? Starts a member of each side with a `kube-apiserver` in front of it, which has to be on
// the path, and makes, changes and lists objects through both in turns. The API server takes much more processor time than any store, so that the rates
// say little beside the time that the store took for each request. `--no-watch-cache` has the store answer lists, which the API server does by itself.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ApiServer } from "@quorate/tests-programs/api-server";
import { ConfigMaps } from "@quorate/tests-programs/collection";
import { makeIdentity } from "@quorate/tests-harness";
import { machineFacts, versionOf } from "../machine.mjs";
import { kubernetesTable } from "../report/kubernetes.mjs";
import { quorateBinary, Server } from "../server.mjs";
import { oneByOne, runInBursts } from "../turns.mjs";

const text = { type: "string" };
const { values } = parseArgs({
  allowNegative: true,
  options: {
    peer: text,
    seconds: text,
    objects: text,
    value: text,
    inflight: text,
    json: text,
    "watch-cache": { type: "boolean" },
  },
});
if (values.peer === undefined) throw new Error("--peer has to name the binary of an etcd");
const seconds = Number(values.seconds ?? 4);
const objects = Number(values.objects ?? 1000);
const valueBytes = Number(values.value ?? 1000);
const data = "x".repeat(valueBytes);
const inflight = Number(values.inflight ?? 32);
/** A member that has just been started compiles its code while it serves. For so many seconds that takes as much time as the requests. */
const warmSeconds = 8;
const bursts = { seconds: 1, settleMs: 500, warmLoads: 1 };

const patch = { type: "application/merge-patch+json" };
let made = 0;
const operations = {
  create: ({ maps }) => maps.create(`made-${made++}`, data),
  update: ({ maps }, number) =>
    maps.client.ask("PATCH", `${maps.path}/kept-${number % objects}`, {
      ...patch,
      body: { data: { number: `${number}` } },
    }),
  "list of 500": ({ maps }) => maps.list("limit=500&labelSelector=kept"),
};

/** Does something again and again, several at once. @returns how often, and after how many seconds the last one was done. */
async function repeat(run, until) {
  const startMs = performance.now();
  let count = 0;
  const worker = async () => {
    while (until(count, performance.now() - startMs)) await run(count++);
  };
  await Promise.all(Array.from({ length: inflight }, worker));
  return { count, seconds: (performance.now() - startMs) / 1000 };
}

/** Processor time of the store so far, in microseconds. */
const storeTime = (server) => Object.values(server.cpuByThread()).reduce((sum, time) => sum + time, 0);

async function burst(operation, side) {
  const before = storeTime(side.server);
  const done = await repeat(
    (number) => operation(side, number),
    (_, ms) => ms < side.seconds * 1000,
  );
  return { value: done.count / done.seconds, cost: (storeTime(side.server) - before) / done.count };
}

const date = new Date().toISOString();
const machine = machineFacts();
const directory = mkdtempSync(join(tmpdir(), "quorate-bench-kubernetes-"));
const certificate = (name) => join(import.meta.dirname, "../../packages/transport/test/fixtures", name);
const identity = makeIdentity(directory, {
  ca: certificate("ca.crt"),
  cert: certificate("server.crt"),
  key: certificate("server.key"),
});
const sides = [
  { side: "quorate", server: new Server("quorate", quorateBinary) },
  { side: "peer", server: new Server("peer", values.peer) },
];
try {
  await oneByOne(sides, async (side) => {
    await side.server.start();
    const flags = values["watch-cache"] === false ? ["--watch-cache=false"] : [];
    side.api = await ApiServer.launch(identity, { urls: [`http://127.0.0.1:${side.server.port}`] }, flags);
    side.maps = await ConfigMaps.make(side.api.client, "bench");
    await repeat(
      (number) => side.maps.create(`kept-${number}`, data, { kept: "" }),
      (count) => count < objects,
    );
  });
  for (const operation of Object.values(operations)) {
    await oneByOne(sides, (side) => burst(operation, { ...side, seconds: warmSeconds }));
  }
  const rows = [];
  for (const [name, operation] of Object.entries(operations)) {
    const run = (side) => burst(operation, side);
    const [quorate, peer] = await runInBursts({ run, bursts }, sides, seconds);
    const row = (what, unit, key) => {
      const samplesOf = (samples) => samples.map((sample) => ({ value: sample[key] }));
      rows.push({ name: what, unit, quorate: samplesOf(quorate), peer: samplesOf(peer) });
    };
    row(name, "1/s", "value");
    row(`${name}: CPU time of the store`, "µs", "cost");
  }
  const settings = { seconds, objects, valueBytes, inflight };
  const results = { format: 1, date, machine, peer: versionOf(values.peer), settings, rows };
  console.log(kubernetesTable(results));
  const rounded = (_, value) => (typeof value === "number" ? Number(value.toPrecision(5)) : value);
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results, rounded, 1)}\n`);
} finally {
  for (const { server, api } of sides) {
    await api?.kill();
    await server.destroy();
  }
  rmSync(directory, { recursive: true, force: true });
}
process.exit(); // connections that were kept open would hold it for a while
