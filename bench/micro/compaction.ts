// pnpm bench compaction [--megabytes 50,500] [--updates 10000] [--value-bytes 3500] [--cycles 3]
//
// What a routine compaction costs in stores of different sizes: the CPU time of all threads, and the bytes that pass
// through read and write calls, with the checkpoint that follows. Values are incompressible, and random keys are updated.
// The first compaction after a start, which reads the whole store, has its own row.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { LogIndex, Term } from "@quorate/common";
import { openMvcc, type WriteTransaction } from "@quorate/mvcc";
import { DataGenerator } from "@quorate/tests-data";
import { markdownTable } from "../table.mjs";

const { values } = parseArgs({
  options: {
    megabytes: { type: "string", default: "50,500" },
    updates: { type: "string", default: "10000" },
    "value-bytes": { type: "string", default: "3500" },
    cycles: { type: "string", default: "3" },
  },
});
const sizes = values.megabytes.split(",").map(Number);
const [updates, valueBytes, cycles] = [Number(values.updates), Number(values["value-bytes"]), Number(values.cycles)];
if (!sizes.every((size) => size > 0) || ![updates, valueBytes, cycles].every((n) => Number.isInteger(n) && n > 0)) {
  console.error("--megabytes must be numbers above 0, and --updates, --value-bytes and --cycles whole numbers above 0");
  process.exit(2);
}

/** CPU milliseconds, megabytes read and megabytes written. */
type Cost = readonly number[];

function counters(): Cost {
  const io = readFileSync("/proc/self/io", "utf8");
  const megabytes = (name: string): number => Number(new RegExp(`^${name}: (\\d+)`, "m").exec(io)?.[1]) / 1e6;
  const { user, system } = process.cpuUsage();
  return [(user + system) / 1000, megabytes("rchar"), megabytes("wchar")];
}

async function measure(megabytes: number, path: string): Promise<Readonly<{ first: Cost; routine: Cost }>> {
  const data = new DataGenerator(1);
  const [keys, pool] = [Math.ceil((megabytes * 1e6) / valueBytes), data.bytes(1e6 + 2 * valueBytes)];
  // Timers would make the counts depend on the speed of the machine. The page cache is a member's.
  const store = openMvcc({ path, checkpointIntervalMs: 1e9, compactionSleepMs: 0, caches: { writerPageBytes: 4e6 } });
  const apply = (change: (transaction: WriteTransaction) => void): void => {
    const transaction = store.begin({ index: (store.applied.index + 1) as LogIndex, term: 1 as Term });
    change(transaction);
    transaction.commit();
  };
  const put = async (key: number): Promise<void> => {
    const start = data.int(0, 1e6);
    const value = pool.subarray(start, start + data.int(Math.ceil(valueBytes / 2), Math.floor(1.5 * valueBytes)));
    apply((transaction) => transaction.put({ key: Buffer.from(`/secrets/${key}`), value, lease: undefined }));
    if (store.isHeadFull()) await store.flush();
  };
  const cycle = async (): Promise<Cost> => {
    for (let n = 0; n < updates; n++) await put(data.int(0, keys - 1));
    await store.checkpoint();
    const before = counters();
    apply((transaction) => transaction.compact(store.revision));
    await store.whenCompacted();
    await store.checkpoint();
    return counters().map((now, at) => now - Number(before[at]));
  };
  for (let key = 0; key < keys; key++) await put(key);
  const first = await cycle();
  let routine: Cost = [0, 0, 0];
  for (let n = 0; n < cycles; n++) routine = (await cycle()).map((cost, at) => Number(routine[at]) + cost / cycles);
  await store.close();
  return { first, routine };
}

const directory = mkdtempSync(join(tmpdir(), "quorate-compaction-"));
process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
process.once("SIGINT", () => process.exit(130)).once("SIGTERM", () => process.exit(143));
const lines: string[][] = [];
let smallest: Awaited<ReturnType<typeof measure>> | undefined;
for (const megabytes of sizes) {
  const path = join(directory, `db-${lines.length}`);
  const costs = await measure(megabytes, path);
  rmSync(path);
  smallest ??= costs;
  for (const kind of ["first", "routine"] as const) {
    const base = smallest[kind];
    const cells = costs[kind].map((cost, at) => `${cost.toFixed(0)} (${(cost / Number(base[at])).toFixed(2)})`);
    lines.push([String(megabytes), kind, ...cells]);
  }
}
console.log(markdownTable(["MB of values", "compaction", "CPU ms (ratio)", "MB read", "MB written"], lines));
