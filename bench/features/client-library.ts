// pnpm bench client-library [--keys 100000] [--rounds 7] [--seconds 0.5] [--no-goals] [--json FILE]
//
// `@quorate/client` beside the npm package `etcd3`, against one member: loading a view, watching, puts and gets.
// Takes about a minute. Exits with 3 if a view loads more slowly than `etcd3` lists its keys.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { createClient, prefix } from "@quorate/client";
import { MemberProcess } from "@quorate/tests-harness";
import { Etcd3 } from "etcd3";
import etcd3Package from "etcd3/package.json" with { type: "json" };
import { missedGoalsStatus } from "../../scripts/qualify/regressions.ts";
import { machineFacts, ownVersion } from "../machine.mjs";
import { type LibraryRow, libraryTable, medianOf, type Sample } from "../report/client-library.ts";

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({
  options: {
    keys: given("100000"),
    rounds: given("7"),
    seconds: given("0.5"),
    goals: { type: "boolean", default: true },
    json: { type: "string" },
  },
  allowNegative: true,
});
const keys = Number(values.keys);
const keyOf = (index: number): string => `keys/${String(index % keys).padStart(8, "0")}`;
const newValue = (): string => randomBytes(75).toString("base64");

/** Does some work, and returns the number of keys, requests or events. */
type Burst = () => Promise<number>;

async function measure(burst: Burst): Promise<Sample> {
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  const count = await burst();
  const { user, system } = process.cpuUsage(startCpu);
  return { perSecond: (1000 * count) / (performance.now() - startMs), cpuUs: (user + system) / count };
}

async function compare(name: string, bursts: Readonly<{ own: Burst; etcd3: Burst }>): Promise<LibraryRow> {
  const row = { name, own: [] as Sample[], etcd3: [] as Sample[] };
  // Round -1 warms up.
  for (let round = -1; round < Number(values.rounds); round += 1) {
    for (const side of round % 2 === 0 ? (["own", "etcd3"] as const) : (["etcd3", "own"] as const)) {
      const sample = await measure(bursts[side]);
      if (round >= 0) row[side].push(sample);
    }
  }
  return row;
}

function repeated(inFlight: number, request: (index: number) => PromiseLike<unknown>): Burst {
  return async () => {
    const endMs = performance.now() + 1000 * Number(values.seconds);
    let count = 0;
    const work = async () => {
      while (performance.now() < endMs) await request(count++);
    };
    await Promise.all(Array.from({ length: inFlight }, work));
    return count;
  };
}

await using stack = new AsyncDisposableStack();
const member = stack.use(await MemberProcess.launch());
const own = stack.use(createClient({ endpoints: member.clientUrl }));
const grpcOptions = { "grpc.max_receive_message_length": -1 };
const etcd3 = stack.adopt(new Etcd3({ hosts: member.clientUrl, grpcOptions }), (client) => client.close());
for (let first = 0; first < keys; first += 100) {
  const length = Math.min(100, keys - first);
  await own.txn({ success: Array.from({ length }, (_, index) => own.text.op.put(keyOf(first + index), newValue())) });
}

function allKeys(count: number): number {
  assert.equal(count, keys);
  return count;
}

const load = await compare(`load ${keys.toLocaleString("en")} keys`, {
  async own() {
    await using view = await own.text.view(prefix("keys/"));
    return allKeys(view.size);
  },
  etcd3: async () => allKeys(Object.keys(await etcd3.getAll().prefix("keys/").strings()).length),
});
const watch = await compare("watch their history: events", {
  async own() {
    let count = 0;
    for await (const _event of own.text.watch(prefix("keys/"), { startRevision: 1n })) if (++count === keys) break;
    return allKeys(count);
  },
  async etcd3() {
    const watcher = etcd3.watch().prefix("keys/").startRevision("1").watcher();
    let count = 0;
    await new Promise<void>((resolve, reject) => {
      watcher.on("error", reject).on("put", ({ key, value }) => {
        // Our watch decodes both too.
        if (key.toString() !== "" && value.toString() !== "" && ++count === keys) resolve();
      });
    });
    await watcher.cancel();
    return allKeys(count);
  },
});
const rows = [load, watch];
for (const inFlight of [1, 64]) {
  rows.push(
    await compare(`get, ${inFlight} in flight`, {
      own: repeated(inFlight, (index) => own.text.get(keyOf(index))),
      etcd3: repeated(inFlight, (index) => etcd3.get(keyOf(index)).string()),
    }),
    await compare(`put, ${inFlight} in flight`, {
      own: repeated(inFlight, (index) => own.text.put(keyOf(index), newValue())),
      etcd3: repeated(inFlight, (index) => etcd3.put(keyOf(index)).value(newValue()).exec()),
    }),
  );
}

const missedGoals = medianOf(load.own, "perSecond") < medianOf(load.etcd3, "perSecond") ? [load.name] : [];
console.log([libraryTable(rows), `\nmissed goals: ${missedGoals.length}`, ...missedGoals].join("\n"));
if (values.json !== undefined) {
  const date = new Date().toISOString();
  const run = { date, machine: machineFacts(), version: ownVersion, etcd3: etcd3Package.version, rows, missedGoals };
  writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
}
process.exitCode = values.goals && missedGoals.length > 0 ? missedGoalsStatus : 0;
