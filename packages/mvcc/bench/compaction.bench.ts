/**
 * What a steady cycle of overwrites and a compaction costs, in place and by a rewrite of the file. Linux only; needs a build.
 * node bench/compaction.bench.ts DIRECTORY [keys] [overwrites per key] [kind of value] [random|same keys]
 * The figures of the disk are those of the directory's whole device, so give it one of its own.
 */
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import type { LogIndex, Term } from "@quorate/common";
import { type MvccOptions, openMvcc, type WriteTransaction } from "@quorate/mvcc";
import { DataGenerator, type ValueKind } from "@quorate/tests-data";

const [root = ".", keys = "10000", overwrites = "0.5", kind = "random", order = "random"] = process.argv.slice(2);
const [warmCycles, cycles, checkpointsPerCycle] = [2, 3, 5];

/** Megabytes written, write operations, CPU milliseconds, and elapsed milliseconds. */
function counters(): number[] {
  const { dev } = statSync(root);
  const stat = readFileSync(`/sys/dev/block/${(dev >> 8) & 0xfff}:${dev & 0xff}/stat`, "utf8")
    .trim()
    .split(/\s+/);
  const { user, system } = process.cpuUsage();
  return [(Number(stat[6]) * 512) / 1e6, Number(stat[4]), (user + system) / 1000, performance.now()];
}

async function measure(name: string, options: Partial<MvccOptions>): Promise<void> {
  const [directory, data] = [mkdtempSync(`${root}/quorate-bench-`), new DataGenerator(1)];
  const values = Array.from({ length: 100 }, () =>
    data.value({ bytes: data.int(2000, 5000), kind: kind as ValueKind }),
  );
  // Timers would make the counts depend on the speed of the machine.
  const store = openMvcc({ path: `${directory}/db`, checkpointIntervalMs: 1e9, compactionSleepMs: 0, ...options });
  const apply = (change: (transaction: WriteTransaction) => void): void => {
    const transaction = store.begin({ index: (store.applied.index + 1) as LogIndex, term: 1 as Term });
    change(transaction);
    transaction.commit();
  };
  const put = (n: number) =>
    apply((one) => one.put({ key: Buffer.from(`/pods/${n}`), value: data.pick(values), lease: undefined }));
  for (let n = 0; n < Number(keys); n++) put(n);
  const sums = { writes: [0, 0, 0, 0], compaction: [0, 0, 0, 0] };
  for (let cycle = -warmCycles; cycle < cycles; cycle++) {
    let [last, next] = [counters(), 0];
    const charge = async (phase: keyof typeof sums): Promise<void> => {
      await store.checkpoint();
      const now = counters();
      if (cycle >= 0) sums[phase] = sums[phase].map((sum, at) => sum + (Number(now[at]) - Number(last[at])) / cycles);
      last = now;
    };
    for (let part = 0; part < checkpointsPerCycle; part++) {
      for (let n = 0; n < (Number(keys) * Number(overwrites)) / checkpointsPerCycle; n++)
        put(order === "same" ? next++ % Number(keys) : data.int(0, Number(keys) - 1));
      await charge("writes");
    }
    apply((one) => one.compact(store.revision));
    await store.whenCompacted();
    put(0);
    await charge("compaction");
  }
  const phases = Object.entries(sums).map(([phase, sum]) => `${phase} ${sum.map(Math.round).join(" / ")}`);
  console.log(`${name}: ${phases.join(", ")} (MB / operations / CPU ms / ms); ${JSON.stringify(store.size())}`);
  await store.close();
  rmSync(directory, { recursive: true });
}

await measure("in place", { compactionRewriteBytes: Number.MAX_SAFE_INTEGER });
await measure("rewrite", { compactionRewriteBytes: 0 });
await measure("as the store chooses", {});
