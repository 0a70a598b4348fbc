// node bench/caches.ts [--only "recent keys"] [--rounds N]
// Runs the load that each cache of the store exists for, with the cache on and off, each in a process of its own.
// Prints CPU time per operation (all threads) and peak anonymous memory.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytes } from "../apps/server/dist/ports/process-memory.js";
import { LentRecords } from "../packages/mvcc/dist/cache/lent-records.js";
import { type Mvcc, openMvcc } from "@quorate/mvcc";

const mebibyte = 2 ** 20;
const keys = 100_000;
const keyOf = (number: number): Buffer => Buffer.from(`/bench/${String(number).padStart(12, "0")}`);
const scattered = (i: number): number => (i * 7919) % keys;
const [small, large] = [Buffer.alloc(256), Buffer.alloc(262_144)];
const held: unknown[] = [];

function put(store: Mvcc, number: number, value = small): void {
  const txn = store.begin({ index: store.applied.index + 1, term: 1 } as Mvcc["applied"]);
  txn.put({ key: keyOf(number), value, lease: undefined });
  txn.commit();
}
const get = (store: Mvcc, number: number) => store.range({ range: { kind: "key", key: keyOf(number) } });
const range = (store: Mvcc, from: number, count: number) =>
  store.range({ range: { kind: "span", start: keyOf(from), end: keyOf(from + count) } });
const ranges = (store: Mvcc, i: number) => range(store, scattered(i) % (keys - 100), 100);

type Case = { count: number; run(store: Mvcc, i: number): unknown; on?: object; off: object };
const noFile = { blockFile: { bytesMax: 0 } };
const cases: Record<string, Case> = {
  "recent keys": { count: 100_000, run: (store, i) => put(store, scattered(i % 10_000)), off: { recentBytes: 0 } },
  blocks: { count: 5000, run: ranges, on: noFile, off: { blockBytes: 0 } },
  "block file": { count: 5000, run: ranges, on: { blockBytes: 8 * mebibyte }, off: noFile },
  "large records": { count: 3000, run: (store, i) => get(store, keys + (i % 20)), off: { blockBytes: 0 } },
  "lent records": { count: 50, run: (store) => held.push(range(store, keys, 20)), off: { isLending: false } },
  "writer pages": { count: 100_000, run: (store, i) => put(store, scattered(i)), off: { writerPageBytes: 0 } },
  "reader pages": {
    count: 50_000,
    run: (store, i) => get(store, scattered(i)),
    on: { blockBytes: 0, ...noFile },
    off: { readerPageBytes: 0 },
  },
};

async function repeat(store: Mvcc, count: number, run: Case["run"]): Promise<number> {
  let peak = 0;
  for (let i = 1; i <= count; i++) {
    run(store, i);
    if (i % 50 === 0) await turn();
    if (i % 1000 === 0 || i === count) peak = Math.max(peak, anonymousBytes());
    if (store.isHeadFull()) await store.flush();
  }
  await store.flush();
  return peak;
}

const options = { only: { type: "string" }, rounds: { type: "string", default: "1" } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [path, name, side] = positionals;
if (path === undefined) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-caches-"));
  try {
    const store = openMvcc({ path: `${directory}/db` });
    await repeat(store, keys, (_, i) => put(store, scattered(i)));
    await repeat(store, 20, (_, i) => put(store, keys + i - 1, large));
    await store.close();
    const titles = Object.keys(cases).filter((title) => title === (values.only ?? title));
    for (const title of titles.flatMap((one) => Array<string>(Number(values.rounds)).fill(one))) {
      const cells = ["on", "off"].map((state) => {
        copyFileSync(`${directory}/db`, `${directory}/copy`);
        return execFileSync(process.execPath, [
          "--max-semi-space-size=8",
          import.meta.filename,
          `${directory}/copy`,
          title,
          state,
        ]);
      });
      console.log(`${title}: on ${cells[0]}, off ${cells[1]}`);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
} else {
  const { count, run, on, off } = cases[name as string] as Case;
  const sizes = { blockBytes: 32, recentBytes: 32, writerPageBytes: 16, readerPageBytes: 4 };
  const defaults = Object.fromEntries(Object.entries(sizes).map(([cache, size]) => [cache, size * mebibyte]));
  const {
    blockFile = {},
    isLending = true,
    ...caches
  } = { ...defaults, ...on, ...(side === "off" ? off : {}) } as { blockFile?: object; isLending?: boolean };
  if (!isLending) LentRecords.prototype.find = () => undefined;
  const store = openMvcc({ path, caches, blockFile, headBytesMax: 32 * mebibyte, flushBytes: 8 * mebibyte });
  const before = process.cpuUsage();
  const peak = await repeat(store, count, run);
  const { user, system } = process.cpuUsage(before);
  process.stdout.write(`${((user + system) / count).toFixed(1)} µs, ${Math.round(peak / 1e6)} MB`);
  await store.close();
}
