import { silentLogger } from "@quorate/common";
import { DataGenerator } from "@quorate/tests-data";
import { afterEach, describe, expect, it } from "vitest";
import type { Mvcc } from "../src/index.js";
import { buildPorts, mustOpen, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, everything, oneKey, put, remove, revision } from "./support/write.js";

afterEach(removeScratch);

/** `finished` has the log's fields for each compaction whose rows were removed. */
function open(compactionBacklogBytes: number, path = `${scratchDirectory()}/db`) {
  const finished: Record<string, unknown>[] = [];
  const info = (message: string, fields = {}): void => {
    if (message === "finished scheduled compaction") finished.push(fields);
  };
  const ports = buildPorts({ clock: realClock, logger: { ...silentLogger, info } });
  const options = { path, compactionBacklogBytes, compactionSleepMs: 0, compactionRewriteBytes: 200_000 };
  return { store: mustOpen(options, ports), finished, path };
}

/** Each round writes about 50 kB and compacts. @returns the largest size in use. */
async function writeRounds(store: Mvcc, rounds: number): Promise<number> {
  const data = new DataGenerator(1);
  let bytesMax = 0;
  for (let round = 0; round < rounds; round++) {
    for (let n = 0; n < 50; n++) {
      const key = `k${data.int(0, 40)}`;
      if (data.int(0, 9) === 0) remove(store, oneKey(key));
      else put(store, key, data.value({ bytes: 1000 }).toString("latin1"));
    }
    compact(store, store.revision - data.int(0, 20));
    await store.flush();
    bytesMax = Math.max(bytesMax, store.size().inUseBytes);
  }
  return bytesMax;
}

describe("a store with a backlog of compactions", () => {
  it("removes the rows of many at a time, without hashes, and ends with the same content", async () => {
    const [plain, { store, finished }] = [open(0), open(500_000)];
    await writeRounds(plain.store, 40);
    expect(await writeRounds(store, 40)).toBeLessThan(800_000);
    const hash = await plain.store.hashKv(undefined);
    expect(await store.hashKv(undefined)).toEqual(hash);
    await Promise.all([plain.store.whenCompacted(), store.whenCompacted()]);
    expect(await store.hashKv(undefined)).toEqual(hash);
    const removedBy = (all: typeof finished): number =>
      all.reduce((sum, fields) => sum + Number(fields["number-of-keys-compacted"]), 0);
    expect([plain.finished.length, removedBy(finished)]).toEqual([40, removedBy(plain.finished)]);
    expect(finished.length).toBeLessThanOrEqual(6);
    expect(finished.filter((fields) => fields.hash !== undefined)).toEqual([]);
    await Promise.all([plain.store.close(), store.close()]);
  });

  it.each(["whenCompacted", "defragment"] as const)(
    "rejects old reads at once, and catches up for %s",
    async (call) => {
      const { store, finished } = open(1e9);
      await writeRounds(store, 3);
      expect(() => store.range({ range: everything, revision: revision(2) })).toThrow("compacted");
      expect(finished).toEqual([]);
      await store[call]();
      expect(finished.map((fields) => fields["compact-revision"])).toEqual([store.compactedRevision]);
      await store.close();
    },
  );

  it("catches up when it is opened again", async () => {
    const first = open(1e9);
    await writeRounds(first.store, 3);
    await first.store.close();
    const { store, finished } = open(1e9, first.path);
    expect([first.finished.length, finished.length]).toEqual([0, 1]);
    await store.close();
  });
});
