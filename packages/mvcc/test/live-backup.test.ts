import { closeSync, openSync, readdirSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { checkDatabase, type LiveBackup, type Mvcc, type MvccOptions } from "../src/index.js";
import type { MemberStore } from "../src/internal.js";
import { buildPorts, ManualClock, mustOpen, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, compactFully, everything, put, remove } from "./support/write.js";

const stores: Mvcc[] = [];
afterEach(async () => {
  for (const store of stores.splice(0)) await store.close();
  removeScratch();
});

function fill(store: Mvcc, keys: number, round: string): Promise<void> {
  for (let i = 0; i < keys; i++) put(store, `k${i}`, `<${round} ${i}>`.padEnd(1900, `${i},`));
  return store.flush();
}

/** A store of a little over two pieces. */
async function filled(options: Partial<MvccOptions>, ports = buildPorts({ clock: realClock })) {
  const store = mustOpen({ compactionSleepMs: 0, ...options }, ports);
  stores.push(store);
  await fill(store, 1200, "first");
  return store;
}

const mustHold = async (store: Mvcc) => (await store.liveBackup()) ?? expect.fail("there is no live backup");

async function readInto(chunks: Uint8Array[], backup: LiveBackup, fromByte = 0): Promise<void> {
  for await (const chunk of backup.chunks(100_000, fromByte)) chunks.push(chunk);
}

function alterValue({ replicaLocation: { path } }: Mvcc): void {
  const file = openSync(path, "r+");
  writeSync(file, "?", readFileSync(path).indexOf("<first 300>"));
  closeSync(file);
}

describe.each([true, false])("a live backup (with threads: %s)", (storeThread) => {
  it("keeps its state without a second file while the store goes on, and can be resumed", async () => {
    const store = await filled({ storeThread });
    const [hash, { applied }] = [await store.hash(), store];
    const backup = await mustHold(store);
    await fill(store, 600, "second");
    compact(store, store.revision);
    const delayed = Promise.all([store.checkpoint(), store.whenCompacted(), store.defragment()]);
    expect(await store.liveBackup()).toBeUndefined();
    const chunks = [(await backup.chunks(12_345)[Symbol.asyncIterator]().next()).value];
    await readInto(chunks, backup, 12_345);
    expect(readdirSync(dirname(store.replicaLocation.path)).filter((name) => name.includes("backup"))).toEqual([]);
    backup.close();
    await delayed;

    const directory = scratchDirectory();
    writeFileSync(`${directory}/received`, Buffer.concat(chunks));
    checkDatabase(`${directory}/received`);
    expect(readdirSync(directory)).toEqual(["received"]);
    await store.install(`${directory}/received`);
    expect([await store.hash(), store.applied, backup.applied]).toEqual([hash, applied, applied]);
  });

  it.each(["before", "after"])("withholds its end when a value is altered %s the verification", async (when) => {
    const store = await filled({ storeThread });
    await store.checkpoint();
    if (when === "before") alterValue(store);
    const backup = await mustHold(store);
    if (when === "after") await backup.verified.then(() => alterValue(store));
    const chunks: Uint8Array[] = [];
    await expect(readInto(chunks, backup)).rejects.toThrow(when === "before" ? "checksum" : "has changed on disk");
    expect(Buffer.concat(chunks).length).toBeLessThan(backup.sizeBytes);
  });

  it("reports a corrupt map of pages, which a copy would not read", async () => {
    const corrupt = vi.fn();
    const store = await filled({ storeThread }, buildPorts({ clock: realClock, damaged: corrupt }));
    await store.checkpoint();
    const { path } = store.replicaLocation;
    writeFileSync(path, readFileSync(path).fill(2, 4096 + 500, 4096 + 501));
    await (await mustHold(store)).released;
    expect(corrupt.mock.calls).toMatchObject([[{ fault: { code: "mvcc/corrupt", path } }]]);
  });

  it("withholds its end when the history has lost a row that no index names", async () => {
    const store = await filled({ storeThread });
    await fill(store, 10, "second");
    const db = new Database(store.replicaLocation.path);
    db.exec("DELETE FROM history WHERE seq = 5");
    db.close();
    await expect(readInto([], await mustHold(store))).rejects.toThrow("1209 changes, and 1210 are counted");
  });

  it("withholds its end when the receiver would refuse its header", async () => {
    const store = await filled({ storeThread });
    const db = new Database(store.replicaLocation.path);
    db.pragma("application_id = 1");
    db.close();
    await expect(readInto([], await mustHold(store))).rejects.toThrow("mvcc/foreign-file");
  });

  it("ends when its store closes", async () => {
    const store = await filled({ storeThread });
    const backup = await mustHold(store);
    put(store, "k", "needs a checkpoint");
    await store.close();
    await expect(readInto([], backup)).rejects.toThrow("mvcc/closed");
  });
});

describe("a live backup", () => {
  it("gives way when SQLite's log outgrows its bound", async () => {
    const store = await filled({ checkpointBytes: 200_000 });
    const backup = await mustHold(store);
    await fill(store, 200, "second");
    await store.checkpoint();
    await expect(readInto([], backup)).rejects.toThrow("too much was written");
  });

  it("gives way when its reader is too slow", async () => {
    const clock = new ManualClock();
    const store = await filled({}, buildPorts({ clock }));
    const backup = await mustHold(store);
    put(store, "k", "needs a checkpoint");
    clock.advance(31_000);
    await store.checkpoint();
    await expect(readInto([], backup)).rejects.toThrow("for too long");
  });

  it("is not offered of a file that is mostly unused", async () => {
    const store = await filled({});
    remove(store, everything);
    await compactFully(store, store.revision);
    expect(store.size().totalBytes).toBeGreaterThan(2_000_000);
    expect(await store.liveBackup()).toBeUndefined();
  });
});

describe("a copy for a peer", () => {
  const ask = (store: MemberStore, isVerifiedFirst = false) =>
    store.backupForPeer(new AbortController().signal, { isVerifiedFirst });

  it("is the file itself, except after an unfinished transfer or a failed verification", async () => {
    const store = await filled({ storeThread: false });
    const areLive: boolean[] = [];
    for (const isRead of [false, false, true, true]) {
      const copy = (await ask(store)) as LiveBackup;
      areLive.push("verified" in copy);
      if (isRead) await readInto([], copy);
      copy.close();
      await copy.released;
    }
    expect(areLive).toEqual([true, false, true, true]);
    alterValue(store);
    const copying = vi.spyOn(store.owner, "acquire");
    await expect(ask(store, true)).rejects.toMatchObject({ code: "mvcc/corrupt" });
    expect(copying.mock.calls.map(([{ kind }]) => kind)).toEqual(["live", "copy"]);
  });

  it("lets go of the file before its member stops", async () => {
    const store = await filled({ storeThread: false });
    const live = (await ask(store)) as LiveBackup;
    await readInto([], live);
    store.releaseFile();
    await live.released;
    expect(await ask(store)).not.toHaveProperty("verified");
  });
});
