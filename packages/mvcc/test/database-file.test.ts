import { copyFileSync, renameSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { failureKindOf, withSystemCause } from "../src/backend/failures.js";
import { openMvcc } from "../src/index.js";
import { buildPorts, ManualClock, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { put } from "./support/write.js";

afterEach(removeScratch);

/** The number of keys in a copy of the database file without its companions. */
async function keysInCopy(path: string): Promise<number> {
  const copy = `${scratchDirectory()}/db`;
  copyFileSync(path, copy);
  const store = openMvcc({ path: copy, storeThread: false }, buildPorts());
  const keys = store.keyCount();
  await store.close();
  return keys;
}

describe("the database file by itself", () => {
  it("has a single write soon after it", async () => {
    const clock = new ManualClock();
    const path = `${scratchDirectory()}/db`;
    const store = mustOpen({ path, checkpointIntervalMs: 3000 }, buildPorts({ clock }));
    put(store, "a", "1");
    clock.advance(100);
    expect(await keysInCopy(path)).toBe(1);
    await store.close();
  });

  it("is at most one interval behind continuous writes, with one checkpoint in each", async () => {
    const clock = new ManualClock();
    const path = `${scratchDirectory()}/db`;
    const store = mustOpen({ path, checkpointIntervalMs: 3000, flushDelayMs: 4000 }, buildPorts({ clock }));
    const durable = new Set<number>();
    for (let count = 1; count <= 240; count++) {
      put(store, `key${count}`, "1");
      clock.advance(50);
      durable.add(store.durable.index);
      expect(count - store.durable.index).toBeLessThanOrEqual(60);
    }
    expect(durable.size).toBe(5);
    expect(await keysInCopy(path)).toBe(store.durable.index);
    await store.close();
  });

  it("is as current under light writes, with one flush for each checkpoint", async () => {
    const clock = new ManualClock();
    const store = mustOpen({ checkpointIntervalMs: 3000, flushDelayMs: 4000 }, buildPorts({ clock }));
    let flushes = 0;
    for (let count = 1; count <= 60; count++) {
      put(store, `key${count}`, "1");
      clock.advance(500);
      if (store.writeBufferBytes() === 0) flushes++;
      expect(count - store.durable.index).toBeLessThanOrEqual(6);
    }
    expect(flushes).toBe(10);
    await store.close();
  });

  it("is kept up to date by default when there is a store thread", async () => {
    const clock = new ManualClock();
    const store = mustOpen({ storeThread: true }, buildPorts({ clock }));
    put(store, "a", "1");
    await store.flush();
    clock.advance(3000);
    await expect.poll(() => store.durable.index, { timeout: 20_000 }).toBe(1);
    await store.close();
  });
});

const removals: Record<string, (path: string) => void> = {
  "it is removed": (path) => rmSync(path),
  "its SQLite log is removed": (path) => rmSync(`${path}-wal`),
  "its directory is removed": (path) => rmSync(dirname(path), { recursive: true }),
  "it is renamed": (path) => renameSync(path, `${path}.old`),
  "it is replaced": (path) => {
    copyFileSync(path, `${path}.new`);
    renameSync(`${path}.new`, path);
  },
};

describe("a database that is taken away", () => {
  const open = (storeThread: boolean) => {
    const path = `${scratchDirectory()}/db`;
    const failure = Promise.withResolvers<Error>();
    const store = mustOpen({ path, storeThread }, buildPorts({ fatal: failure.resolve }));
    put(store, "a", "1");
    return { path, store, failed: failure.promise };
  };

  it.each(Object.entries(removals))("ends the store before more counts as durable: %s", async (_, remove) => {
    const { path, store, failed } = open(false);
    await store.checkpoint();
    remove(path);
    put(store, "b", "2");
    await expect(store.checkpoint()).rejects.toBe(await failed);
    expect((await failed).message).toContain("was removed, renamed, replaced or unmounted");
    expect(store.durable.index).toBe(1);
    await store.close();
  });

  it("can still be closed", async () => {
    const path = `${scratchDirectory()}/db`;
    const store = mustOpen({ path });
    put(store, "a", "1");
    rmSync(path);
    await expect(store.close()).resolves.toBeUndefined();
  });

  it("is noticed by an idle store thread", async () => {
    const { path, store, failed } = open(true);
    await store.flush();
    rmSync(`${path}-wal`);
    expect((await failed).message).toContain(`${path}-wal or its directory was removed`);
    await store.close();
  });
});

describe("withSystemCause", () => {
  const failure = (code: string): Error => Object.assign(new Error(code), { code });

  it.each([
    { reported: "SQLITE_IOERR_WRITE", probed: "EDQUOT", kind: "no-space" },
    { reported: "SQLITE_CANTOPEN", probed: "ENOSPC", kind: "no-space" },
    { reported: "SQLITE_IOERR_WRITE", probed: "EIO", kind: "other" },
    { reported: "SQLITE_IOERR_WRITE", probed: undefined, kind: "other" },
    { reported: "SQLITE_IOERR_FSYNC", probed: "ENOSPC", kind: "other" },
  ])("counts $reported as $kind when a test write gives $probed", ({ reported, probed, kind }) => {
    const probe = (): void => {
      if (probed !== undefined) throw failure(probed);
    };
    expect(failureKindOf(withSystemCause("/db", failure(reported), probe))).toBe(kind);
  });
});
