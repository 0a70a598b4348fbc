import { DatabaseSync } from "node:sqlite";
import { DataGenerator } from "@quorate/tests-data";
import { expect, it, vi } from "vitest";
import { openScratchDatabase } from "../src/replay.js";
import { TestState } from "./support/test-state.js";

const writes = 40;

function countRows(path: string): unknown {
  const db = new DatabaseSync(path, { readOnly: true });
  const row = db.prepare("SELECT count(*) AS rows FROM history").get();
  db.close();
  return row?.rows;
}

/** Replays 400 kB of updates to one key and a compaction of all of them. Nothing has waited for the compaction. */
async function replayCompaction(freeBytes: number) {
  const [source, base, data] = [new TestState(), new TestState(), new DataGenerator(1)];
  for (let n = 0; n < writes; n++)
    await source.mustApply({ put: { key: Buffer.from("a"), value: data.value({ bytes: 10_000 }) } });
  const { mvcc } = source.state;
  await source.mustApply({ compaction: { revision: BigInt(mvcc.revision) } });
  await base.state.mvcc.close();
  const replica = openScratchDatabase(base.path, { minLeaseTtlSeconds: 2, freeBytes });
  for (const entry of source.log) replica.apply(entry, undefined);
  expect((await replica.hashKv(replica.revision))?.hash).toBe((await mvcc.hashKv(undefined)).hash);
  return { replica, path: base.path };
}

it("keeps compacted rows until the replay settles", async () => {
  const { replica, path } = await replayCompaction(1e9);
  expect(countRows(path)).toBe(writes);
  await replica.settle();
  await replica.close();
  expect(countRows(path)).toBe(1);
});

it("removes compacted rows early on a small volume", async () => {
  const { replica, path } = await replayCompaction(500_000);
  await vi.waitFor(() => expect(countRows(path)).toBe(1), { timeout: 20_000 });
  await replica.close();
});
