// pnpm bench caches [--only "recent keys"] [--rounds 5] [--share 1]
//
// Runs the load that each cache of the store exists for, with the cache on and off in turns, each in a process of its own.
// Prints CPU time per operation (all threads), the median ratio of the rounds with its range, and peak anonymous memory.
// `--share` scales the number of keys and operations.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytes } from "../../apps/server/dist/ports/process-memory.js";
import { InFlightRecords } from "../../packages/mvcc/dist/cache/in-flight-records.js";
import { type Mvcc, openMvcc } from "@quorate/mvcc";
import { DataGenerator } from "@quorate/tests-data";
import { markdownTable, median } from "../table.mjs";

const text = { type: "string" } as const;
const options = { only: text, rounds: { ...text, default: "5" }, share: { ...text, default: "1" } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [rounds, share] = [Number(values.rounds), Number(values.share)];

const mebibyte = 2 ** 20;
const keys = Math.ceil(100_000 * share);
const keyOf = (number: number): Buffer => Buffer.from(`/bench/${String(number).padStart(12, "0")}`);
const scattered = (i: number): number => (i * 7919) % keys;
const data = new DataGenerator("caches");
const smallValues = Array.from({ length: 1009 }, () => data.value({ kind: "json", bytes: 256 }));
const held: unknown[] = [];

function put(store: Mvcc, number: number, value = smallValues[number % smallValues.length] as Buffer): void {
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

type Sample = Readonly<{ cpuUs: number; megabytes: number }>;

function compare(directory: string, title: string): string[] {
  const samples = { on: [] as Sample[], off: [] as Sample[] };
  for (let round = 0; round < rounds; round++) {
    for (const side of round % 2 === 0 ? (["on", "off"] as const) : (["off", "on"] as const)) {
      copyFileSync(`${directory}/db`, `${directory}/copy`);
      const words = [import.meta.filename, `--share=${share}`, `${directory}/copy`, title, side];
      const output = execFileSync(process.execPath, ["--max-semi-space-size=8", ...words], { encoding: "utf8" });
      samples[side].push(JSON.parse(output));
    }
  }
  const ratios = samples.off.map(({ cpuUs }, round) => cpuUs / (samples.on[round] as Sample).cpuUs);
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(2));
  const both = (figure: keyof Sample): string[] =>
    [samples.on, samples.off].map((list) => median(list.map((sample) => sample[figure])).toFixed(1));
  return [title, ...both("cpuUs"), `${middle} (${least} to ${most})`, ...both("megabytes")];
}

const [path, name, side] = positionals;
if (path === undefined) {
  const titles = Object.keys(cases).filter((title) => title === (values.only ?? title));
  if (titles.length === 0 || !(Number.isInteger(rounds) && rounds > 0) || !(share >= 0.01)) {
    console.error(`--rounds must be at least 1, --share 0.01, and --only one of: ${Object.keys(cases).join(", ")}`);
    process.exit(2);
  }
  using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-caches-"));
  const store = openMvcc({ path: `${directory.path}/db` });
  await repeat(store, keys, (_, i) => put(store, scattered(i)));
  await repeat(store, 20, (_, i) => put(store, keys + i - 1, data.value({ kind: "json", bytes: 262_144 })));
  await store.close();
  const lines = titles.map((title) => compare(directory.path, title));
  console.log(markdownTable(["cache", "µs with", "µs without", "ratio", "MB with", "MB without"], lines));
} else {
  const { count: fullCount, run, on, off } = cases[name as string] as Case;
  const count = Math.ceil(fullCount * share);
  const sizes = { blockBytes: 32, recentBytes: 32, writerPageBytes: 16, readerPageBytes: 4 };
  const defaults = Object.fromEntries(Object.entries(sizes).map(([cache, size]) => [cache, size * mebibyte]));
  const {
    blockFile = {},
    isLending = true,
    ...caches
  } = { ...defaults, ...on, ...(side === "off" ? off : {}) } as { blockFile?: object; isLending?: boolean };
  if (!isLending) InFlightRecords.prototype.find = () => undefined;
  const store = openMvcc({ path, caches, blockFile, headBytesMax: 32 * mebibyte, flushBytes: 8 * mebibyte });
  const before = process.cpuUsage();
  const peak = await repeat(store, count, run);
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ cpuUs: (user + system) / count, megabytes: peak / 1e6 } satisfies Sample));
  await store.close();
}
