import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { checkDatabase, type Mvcc, type MvccOptions, openMvcc } from "../src/index.js";
import { buildPorts, nextEntry, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compactFully, everything, oneKey, put, remove } from "./support/write.js";

afterEach(removeScratch);

/** A store whose writing jobs run one at a time, when `step` is called. */
function stepped(options: MvccOptions) {
  const jobs: { run: () => void; fail: (error: Error) => void }[] = [];
  let isStepped = false;
  const scheduleWrite = (run: () => void, fail: (error: Error) => void) =>
    isStepped ? void jobs.push({ run, fail }) : run();
  const store = openMvcc({ storeThread: false, compactionSleepMs: 0, ...options }, buildPorts({ scheduleWrite }));
  return {
    store,
    hold: () => {
      isStepped = true;
    },
    step: () => jobs.shift()?.run(),
    letGo: () => {
      isStepped = false;
      jobs.shift()?.run();
    },
  };
}

async function fill(store: Mvcc, keys: number, valueBytes: number): Promise<void> {
  for (let i = 0; i < 2 * keys; i++)
    put(store, `k${i % keys}`, `${i},`.padEnd(valueBytes, "p"), i % 7 === 0 ? 9n : undefined);
  remove(store, oneKey("k3"));
  const transaction = store.begin(nextEntry(store));
  transaction.setBucket("lease", "9", Buffer.from("ttl"));
  transaction.commit();
  await store.flush();
}

const contentOf = async (store: Mvcc) => ({
  records: store.range({ range: everything }).records.map((record) => Buffer.from(record).toString("latin1")),
  keys: store.range({ range: everything, keysOnly: true }).records.length,
  hash: await store.hash(),
});

describe("the upgrade to format 2", () => {
  it("changes no answer, compresses the old records, and resumes after a restart", async () => {
    const path = `${scratchDirectory()}/db`;
    const { store, hold, step, letGo } = stepped({ path, format: 1 });
    await fill(store, 600, 6000);
    const [before, { inUseBytes }] = [await contentOf(store), store.size()];
    expect(await store.scrub()).toEqual({ records: 1201, uncheckedRecords: 1201 });

    hold();
    const upgraded = store.upgradeFormat();
    step();
    await upgraded;
    expect([store.format, store.isConverted]).toEqual([2, false]);
    step();
    const { uncheckedRecords } = await store.scrub();
    expect(uncheckedRecords).toBeGreaterThan(0);
    expect(uncheckedRecords).toBeLessThan(1201);
    expect(store.range({ range: everything }).records.length).toBe(599);

    // A copy of the half-converted file stands for what a kill leaves behind.
    const crashed = `${scratchDirectory()}/db`;
    const reader = new Database(path, { readonly: true });
    await reader.backup(crashed);
    reader.close();
    const restarted = stepped({ path: crashed }).store;
    expect(restarted.isConverted).toBe(true);
    expect(await contentOf(restarted)).toEqual(before);
    await restarted.close();
    checkDatabase(crashed);

    letGo();
    expect(await store.scrub()).toEqual({ records: 1201, uncheckedRecords: 0 });
    expect(await contentOf(store)).toEqual(before);
    expect(store.size().inUseBytes).toBeLessThan(inUseBytes / 4);
    expect(store.uncompressedBytes()).toBeGreaterThan(1200 * 6000);
    expect(store.chargedBytes()).toBeGreaterThan(1200 * 5000);
    expect(store.chargedBytes()).toBeLessThan(inUseBytes * 1.05);
    remove(store, everything);
    put(store, "last", "");
    await compactFully(store, store.revision);
    expect(store.chargedBytes()).toBe(store.size().totalBytes);
    expect(store.uncompressedBytes()).toBe(store.size().inUseBytes);
    await store.close();
  });

  it("waits while it makes a file larger that is at its limit", async () => {
    const path = `${scratchDirectory()}/db`;
    const { store } = stepped({ path, format: 1, conversionBytesMax: 1 });
    await fill(store, 2000, 30);
    await store.upgradeFormat();
    expect([store.format, store.isConverted]).toEqual([2, false]);
    await store.close();
    const roomy = stepped({ path }).store;
    expect(roomy.isConverted).toBe(true);
    await roomy.close();
  });

  it("runs in the store thread beside writes and a backup", async () => {
    const store = openMvcc({ path: `${scratchDirectory()}/db`, format: 1 }, buildPorts({ clock: realClock }));
    await fill(store, 400, 6000);
    const [backup] = await Promise.all([store.backup(), store.upgradeFormat()]);
    checkDatabase(backup.path as string);
    backup.close();
    put(store, "k1", "new".repeat(2000));
    await vi.waitUntil(() => store.isConverted, 20_000);
    await store.flush();
    expect(await store.scrub()).toEqual({ records: 802, uncheckedRecords: 0 });
    await store.close();
  });
});
