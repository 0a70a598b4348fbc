import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LogIndex, Term } from "@quorate/common";
import { type Mvcc, type MvccOptions, type MvccPorts, openMvcc, type StoreCopy } from "@quorate/mvcc";
import { ReadPool } from "@quorate/mvcc/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { etcdCopy } from "../src/etcd-copy.js";

/** They take about twice the memory through which a copy is streamed. */
const changes = 1200;

const begin = (store: Mvcc) => store.begin({ index: (store.applied.index + 1) as LogIndex, term: 1 as Term });

function putMany(store: Mvcc, count: number): void {
  for (let i = 0; i < count; i++) {
    const transaction = begin(store);
    const noise = createHash("shake128", { outputLength: (i * 7919) % 20_000 }).digest();
    const value = i % 2 === 0 ? noise : Buffer.from(noise.toString("hex"));
    const key = Buffer.from(`key-${i % 50}`);
    if (i % 17 === 16) transaction.deleteRange({ kind: "key", key }, { wantPrevious: false });
    else transaction.put({ key, value, lease: undefined });
    transaction.commit();
  }
}

function open(options: Partial<MvccOptions> = {}, ports: Partial<MvccPorts> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-stream-"));
  const store = openMvcc({ path: join(directory, "db"), compactionSleepMs: 0, ...options }, ports);
  onTestFinished(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });
  return { store, directory, copies: () => readdirSync(directory).filter((name) => name.includes("quorate-tmp")) };
}

async function digestOf(copy: StoreCopy) {
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of copy.chunks(32_768)) {
    hash.update(chunk);
    bytes += chunk.length;
  }
  copy.close();
  expect(bytes).toBe(copy.sizeBytes);
  return hash.digest("hex");
}

describe("a snapshot for etcd that is streamed", () => {
  it("has the bytes of the file, in both data formats, and needs none", async () => {
    const digests = new Set<string>();
    for (const format of [1, 2] as const) {
      const { store, copies } = open({ format });
      putMany(store, changes);
      const stream = await store.stream(etcdCopy);
      expect(copies()).toEqual([]);
      digests.add(await digestOf(stream)).add(await digestOf(await store.copy(etcdCopy)));
    }
    expect(digests.size).toBe(1);
  });

  it("holds neither checkpoints nor a compaction back while its reader pauses", async () => {
    const { store, directory, copies } = open({ checkpointBytes: 1_000_000, flushBytes: 500_000 });
    putMany(store, changes);
    const expected = await digestOf(await store.copy(etcdCopy));
    const stream = await store.stream(etcdCopy);
    for (let round = 0; round < 10; round++) {
      putMany(store, 300);
      await store.checkpoint();
    }
    expect(statSync(join(directory, "db-wal")).size).toBeLessThan(15_000_000);
    const compaction = begin(store);
    compaction.compact(store.revision);
    compaction.commit();
    await store.whenCompacted();
    expect(copies().length).toBe(1);
    expect(await digestOf(stream)).toBe(expected);
    await vi.waitUntil(() => copies().length === 0, 20_000);
  });

  it("ends without space for a spill file, once the database has grown too much behind it", async () => {
    const { store, copies } = open({ quotaBytes: 1 }, { measureFreeBytes: async () => 100_000_000 });
    putMany(store, changes);
    const stream = await store.stream(etcdCopy);
    const compaction = begin(store);
    compaction.compact(store.revision);
    compaction.commit();
    await store.hash();
    putMany(store, 300);
    await store.whenCompacted();
    await expect(digestOf(stream)).rejects.toThrow(/reads slowly.* a spill file needs/);
    // Number 0 is the file of a defragmentation, which may have begun since.
    expect(copies().filter((name) => !name.startsWith("db.backup-0."))).toEqual([]);
    await vi.waitUntil(() => copies().length === 0, 20_000);
  });

  it("gives the only thread to a scrub and another copy while its reader pauses, and stays whole", async () => {
    const { store, copies } = open({ copyThreads: 1 });
    putMany(store, changes);
    const stream = await store.stream(etcdCopy);
    const [, copy] = await Promise.all([store.scrub(), store.copy(etcdCopy)]);
    expect(copies().length).toBe(2);
    expect(await digestOf(stream)).toBe(await digestOf(copy));
  });

  it("is cancelled, as a scrub is, when a peer needs the only thread", async () => {
    const { store, copies } = open({ copyThreads: 1 });
    putMany(store, changes);
    const stream = await store.stream(etcdCopy);
    (await store.backup()).close();
    await expect(digestOf(stream)).rejects.toMatchObject({ code: "mvcc/copy-cancelled" });
    const scrubbed = expect(store.scrub()).rejects.toMatchObject({ code: "mvcc/copy-cancelled" });
    const live = await store.liveBackup();
    await Promise.all([scrubbed, expect(live?.verified).resolves.toBeUndefined()]);
    live?.close();
    expect((await store.scrub()).records).toBe(store.revision - 1);
    await vi.waitUntil(() => copies().length === 0, 20_000);
  });

  it.each([1, 2])(
    "makes an eviction end the reader threads only if it has the last of %i threads",
    async (copyThreads) => {
      const { store } = open({ copyThreads });
      putMany(store, changes);
      const stream = await store.stream(etcdCopy);
      const endThreads = vi.spyOn(ReadPool.prototype, "endThreads");
      store.evictCaches();
      expect(endThreads).toHaveBeenCalledTimes(copyThreads === 1 ? 1 : 0);
      await expect(digestOf(stream)).resolves.toHaveLength(64);
    },
  );

  it("is not cancelled for a peer whose copy would not fit", async () => {
    const { store } = open({ copyThreads: 1 }, { measureFreeBytes: async () => 1_000_000 });
    putMany(store, changes);
    const stream = await store.stream(etcdCopy);
    await expect(store.backup()).rejects.toMatchObject({ code: "mvcc/no-space" });
    await expect(digestOf(stream)).resolves.toHaveLength(64);
  });

  it("ends when its reader leaves", async () => {
    const { store } = open();
    putMany(store, changes);
    const stream = await store.stream(etcdCopy);
    stream.close();
    const compaction = begin(store);
    compaction.compact(store.revision);
    compaction.commit();
    await store.whenCompacted();
    await expect(digestOf(stream)).rejects.toThrow("closed");
  });

  it("fails at a corrupt record", async () => {
    const { store, directory } = open();
    putMany(store, changes);
    const transaction = begin(store);
    transaction.put({ key: Buffer.from("last"), value: Buffer.from("as it was written"), lease: undefined });
    transaction.commit();
    await store.close();
    const path = join(directory, "db");
    writeFileSync(path, readFileSync(path, "latin1").replaceAll("as it was written", "as it was Written"), "latin1");
    const again = openMvcc({ path });
    await expect(again.stream(etcdCopy).then(digestOf)).rejects.toMatchObject({
      fault: { code: "mvcc/corrupt", keys: ["last"] },
    });
    await again.close();
  });
});
