// pnpm bench aging [--peer ETCD] [--compactions 1000] [--objects 500] [--changes 25] [--samples 4]
//
// Whether a store levels off when it is never defragmented or restarted. A steady population of Kubernetes objects gets
// --changes updates and replacements before each compaction, which keeps one round of history, as Kubernetes does.
// A restart, a list and the size after a defragmentation are measured on a copy of the data directory.
// Times are the CPU time of all threads. The run fails if Quorate's file or the error of its size in use keeps growing.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Client, createClient, rpcs } from "@quorate/client";
import { DeleteRangeRequest, PutRequest, type RequestOp } from "@quorate/proto";
import { cpuSecondsOf, memberBinary, MemberProcess, until } from "@quorate/tests-harness";
import { markdownTable } from "../table.mjs";
import { type Change, Population } from "./population.ts";

const { values } = parseArgs({
  options: {
    peer: { type: "string" },
    compactions: { type: "string", default: "1000" },
    objects: { type: "string", default: "500" },
    changes: { type: "string", default: "25" },
    samples: { type: "string", default: "4" },
  },
});
const numbers = [values.compactions, values.objects, values.changes, values.samples].map(Number);
const [compactions = 0, objects = 0, changes = 0, samples = 0] = numbers;
if (
  !numbers.every((n) => Number.isInteger(n) && n > 0) ||
  objects < 100 ||
  samples < 2 ||
  compactions % samples !== 0
) {
  console.error("the numbers must be whole: at least 100 objects and 2 samples, and compactions a multiple of samples");
  process.exit(2);
}

const lists = 10;
const everything = { key: Buffer.from("/"), rangeEnd: Buffer.from("0") };

type Sample = Readonly<{
  file: number;
  inUse: number;
  defragmented: number;
  compactionMs: number;
  listMs: number;
  restartMs: number;
}>;
type Store = {
  name: string;
  binary: string;
  member: MemberProcess;
  client: Client;
  revision: bigint;
  compactionMs: number;
  samples: Sample[];
};

const connect = (member: MemberProcess): Client => createClient({ endpoints: member.clientUrl, timeoutMs: 300_000 });
const cpuMsOf = (member: MemberProcess): number => 1000 * cpuSecondsOf(member.pid);

async function serve(member: MemberProcess): Promise<void> {
  member.start();
  await until(`${member.name} to serve`, async () => (await fetch(`${member.clientUrl}/health`)).ok, {
    withinMs: 300_000,
    everyMs: 100,
  });
}

/** Puts the changes into transactions, none of which may have a key twice. */
function transactionsOf(all: Iterable<Change>): RequestOp[][] {
  const transactions: Map<string, RequestOp>[] = [];
  let bytes = 0;
  for (const { key, value } of all) {
    const last = transactions.at(-1);
    if (last === undefined || last.has(String(key)) || last.size === 50 || bytes > 1e6) {
      transactions.push(new Map());
      bytes = 0;
    }
    const request: RequestOp["request"] = value
      ? { kind: "requestPut", value: PutRequest.create({ key, value }) }
      : { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) };
    transactions.at(-1)?.set(String(key), { request });
    bytes += value?.length ?? 0;
  }
  return transactions.map((operations) => [...operations.values()]);
}

async function write(store: Store, transactions: readonly RequestOp[][]): Promise<void> {
  for (const success of transactions)
    store.revision = (await store.client.call(rpcs.txn, { success })).header?.revision ?? 0n;
}

async function age(store: Store, transactions: readonly RequestOp[][]): Promise<void> {
  const { revision } = store;
  await write(store, transactions);
  const beforeMs = cpuMsOf(store.member);
  await store.client.call(rpcs.compact, { revision, physical: true });
  store.compactionMs += cpuMsOf(store.member) - beforeMs;
}

async function sample(store: Store): Promise<void> {
  const { dbSize, dbSizeInUse } = await store.client.call(rpcs.status, {});
  await using copy = await MemberProcess.prepare({ binary: store.binary });
  process.kill(store.member.pid as number, "SIGSTOP");
  cpSync(join(store.member.directory, "data"), join(copy.directory, "data"), { recursive: true });
  process.kill(store.member.pid as number, "SIGCONT");
  // The first start recovers as after a crash.
  await serve(copy);
  await copy.stop("SIGTERM", 300_000);
  await serve(copy);
  const restartMs = cpuMsOf(copy);
  await using client = connect(copy);
  for (let n = 0; n < lists; n++) assert.equal((await client.call(rpcs.range, everything)).kvs.length, objects);
  const listMs = (cpuMsOf(copy) - restartMs) / lists;
  await client.call(rpcs.defragment, {});
  const defragmented = Number((await client.call(rpcs.status, {})).dbSize);
  const compactionMs = store.compactionMs / (compactions / samples);
  store.samples.push({
    file: Number(dbSize),
    inUse: Number(dbSizeInUse),
    defragmented,
    compactionMs,
    listMs,
    restartMs,
  });
  store.compactionMs = 0;
}

await using cleanup = new AsyncDisposableStack();
const stores: Store[] = [];
for (const [name, binary] of Object.entries({ Quorate: memberBinary(), ...(values.peer && { etcd: values.peer }) })) {
  const member = cleanup.use(await MemberProcess.prepare({ binary }));
  await serve(member);
  stores.push({
    name,
    binary,
    member,
    client: cleanup.use(connect(member)),
    revision: 0n,
    compactionMs: 0,
    samples: [],
  });
}
const population = new Population();
const initial = transactionsOf(population.fill(objects));
for (const store of stores) await write(store, initial);
for (let done = 1; done <= compactions; done++) {
  const transactions = transactionsOf(population.churn(changes));
  await Promise.all(stores.map((store) => age(store, transactions)));
  if (done % (compactions / samples) === 0) for (const store of stores) await sample(store);
}

const errorOf = ({ inUse, defragmented }: Sample): number => inUse / defragmented - 1;
const headings = [
  "store",
  "compactions",
  "file, MB",
  "defragmented, MB",
  "error of the size in use",
  "compaction, CPU ms",
  "list, CPU ms",
  "restart, CPU ms",
];
const lines = stores.flatMap((store) =>
  store.samples.map((one, at) => [
    store.name,
    String(((at + 1) * compactions) / samples),
    ...[one.file, one.defragmented].map((bytes) => (bytes / 1e6).toFixed(1)),
    `${(100 * errorOf(one)).toFixed(1)}%`,
    one.compactionMs.toFixed(1),
    ...[one.listMs, one.restartMs].map((ms) => ms.toFixed(0)),
  ]),
);
console.log(markdownTable(headings, lines));

// The population's own size varies, so the file is judged by its ratio to the defragmented one.
const own = stores[0]?.samples ?? [];
const [earlier, last] = [own.slice(0, Math.ceil(samples / 2)), own.at(-1) as Sample];
const overheadOf = ({ file, defragmented }: Sample): number => file / defragmented;
assert.ok(overheadOf(last) <= 1.1 * Math.max(...earlier.map(overheadOf)), "the file keeps growing");
const errorMax = Math.max(...earlier.map((one) => Math.abs(errorOf(one))));
assert.ok(Math.abs(errorOf(last)) <= errorMax + 0.05, "the error of the size in use keeps growing");
