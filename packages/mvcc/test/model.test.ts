import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { MvccOptions } from "../src/index.js";
import { HistoryRun } from "./model/history-run.js";
import { histories, type Operation, starts } from "./model/operations.js";
import { type Path, ReachedPaths } from "./model/reached-paths.js";
import { removeScratch, scratchDirectory } from "./support/open.js";

afterEach(() => vi.restoreAllMocks());

/** A store splits its index of keys at 512 keys, so this many give it about five fences. */
const manyKeys = 1500;
const fillAll: Operation = {
  kind: "write",
  writes: [{ kind: "fill", span: { kind: "all" }, every: 1, value: { seed: 1, bytesMax: 130 }, lease: 1 }],
};
const extraRoundsMax = 20;

type Variant = { title: string; runs: number; keys: number; options: Partial<MvccOptions>; paths: Path[] };

const variants: Variant[] = [
  {
    title: "with a few keys",
    runs: 100,
    keys: 24,
    options: { storeThread: false },
    paths: [
      "compressed record with a lease",
      "large record",
      "large write",
      "install",
      "compaction by rewrite",
      "piece",
      "live backup",
      "format upgrade",
      "mirror read",
      "snapshot read across a compaction",
    ],
  },
  {
    title: "with many keys",
    runs: 20,
    keys: manyKeys,
    options: { storeThread: false, compactionBatchLimit: 200 },
    paths: ["fence split", "fence join", "block renewal", "count from the history", "large record", "large write"],
  },
  {
    title: "behind its thread, flushed at every change",
    runs: 5,
    keys: 24,
    options: { storeThread: true, flushBytes: 1 },
    paths: ["large write", "mirror read", "piece"],
  },
  {
    title: "behind its thread, with more keys than its cache holds",
    runs: 5,
    keys: manyKeys,
    options: { storeThread: true, compactionBatchLimit: 200, caches: { blockBytes: 100_000, recentBytes: 2000 } },
    paths: ["fence split", "range in a queued block", "lookup in a queued block"],
  },
];
/** A history behind the store's thread takes seconds, most of them to start threads. */
const chosen = variants.filter(({ options }) => process.env.QUORATE_TESTS !== "quick" || !options.storeThread);

describe.each(chosen)("a store $title", ({ runs, keys, options, paths }) => {
  it("does what the model does", async () => {
    const reached = new ReachedPaths();
    const property = fc.property(starts, histories, async (start, operations) => {
      const run = new HistoryRun(start, keys, { ...options, path: `${scratchDirectory()}/db` }, reached);
      try {
        if (keys === manyKeys) for (const operation of [fillAll, { kind: "flush" } as const]) await run.run(operation);
        for (const operation of operations) await run.run(operation);
        await run.checkAll();
      } finally {
        await run.close().catch(() => {});
        reached.collect();
        removeScratch();
      }
    });
    const missing = () => paths.filter((path) => !reached.has(path));
    const { seed = 1 } = fc.readConfigureGlobal();
    const parameters = { plugins: [fc.unbiased()], endOnFailure: process.env.SHRINK === undefined };
    await fc.assert(property, { ...parameters, numRuns: Number(process.env.RUNS ?? runs) });
    // A few histories of an unlucky seed can miss a path.
    for (let round = 1; round <= extraRoundsMax && missing().length > 0; round++) {
      await fc.assert(property, { ...parameters, numRuns: 1, seed: seed + 1000 * round });
    }
    expect(missing()).toEqual([]);
  });
});
