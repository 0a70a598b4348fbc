import { chmodSync, cpSync, lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout } from "node:timers/promises";
import { awaitSteps, type LeaseId } from "@quorate/common";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DatabaseFile } from "../src/backend/file/database-file.js";
import { schemaOf } from "../src/backend/format/schema.js";
import { type DataFormat, Mirror, type Mvcc, type MvccOptions, type MvccPorts } from "../src/index.js";
import { contentOf, entriesOf, filesBeside, fragment, putAll, removeAll } from "./support/fragment.js";
import { buildPorts, bytes, mustOpen, nextEntry, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, compactFully, everything, put } from "./support/write.js";

afterEach(removeScratch);

const isQuick = process.env.QUORATE_TESTS === "quick";
const formats: DataFormat[] = isQuick ? [2] : [1, 2];
const small = entriesOf(900, (_, n) => ({ lease: n % 5 === 0 ? ((BigInt(n % 7) + 1n) as LeaseId) : undefined }));
/** More than one slice of each index and of the history. */
const many = entriesOf(14_000, (data, n) => ({ value: data.bytes(20), lease: n % 9 ? undefined : (7n as LeaseId) }));
const isRewriting = (path: string): boolean => filesBeside(path).includes("db.backup-0.quorate-tmp");

async function fragmented(options: Partial<MvccOptions> = {}, ports: Partial<MvccPorts> = {}, entries = small) {
  const path = options.path ?? `${scratchDirectory()}/db`;
  const store = mustOpen({ path, compactionSleepMs: 0, ...options }, buildPorts({ clock: realClock, ...ports }));
  await fragment(store, entries);
  await compactFully(store, store.revision);
  return { path, store };
}

/** A store whose jobs run one in each turn. `between` runs before each, and may return an error for it. */
async function stepped(options: Partial<MvccOptions> = {}, entries = small) {
  const hooks: { between: () => unknown; freeBytes: number } = { between: () => {}, freeBytes: 1e12 };
  const scheduleWrite: MvccPorts["scheduleWrite"] = (run, fail) =>
    setImmediate(() => {
      const error = hooks.between();
      if (error instanceof Error) fail(error);
      else run();
    });
  return { hooks, ...(await fragmented(options, { scheduleWrite, freeBytes: () => hooks.freeBytes }, entries)) };
}

/** Overwrites, deletes and adds keys all over the key space, and changes a side table. */
function churn(store: Mvcc, seed: number): void {
  const data = new DataGenerator(seed);
  const some = () => Array.from({ length: 40 }, () => data.pick(many));
  for (const entry of some()) for (let i = data.int(1, 9); i > 0; i--) putAll(store, [{ ...entry, lease: undefined }]);
  removeAll(store, [...new Set(some())]);
  putAll(store, [...new Set(some())]);
  for (const entry of many.slice(0, 30)) putAll(store, [{ ...entry, lease: BigInt(data.int(1, 9)) as LeaseId }]);
  put(store, `~${seed}`, data.text({ bytesMax: 9000 }), 3n);
  const transaction = store.begin(nextEntry(store));
  transaction.setBucket("side", `${seed % 5}`, seed % 3 ? bytes(`${seed}`) : undefined);
  transaction.commit();
}

/** SQL that fills the index of leases with other rows than its definition says. */
const leaseIndexOf = (rows: string): string =>
  `DROP INDEX leased; CREATE INDEX leased ON latest(lease, key) WHERE ${rows}; PRAGMA writable_schema = ON;
   UPDATE sqlite_schema SET sql = '${schemaOf(2).leased}' WHERE name = 'leased'`;

const defineLeaseIndex = (sql: string): string =>
  `PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = '${sql}' WHERE name = 'leased'; PRAGMA writable_schema = RESET`;
const strayLeaseEntry = `INSERT INTO latest VALUES (x'01', 1, 1, 1, 1, 3, 0); ${defineLeaseIndex(`${schemaOf(2).leased} AND lease < 0`)};
  DELETE FROM latest WHERE key = x'01'; ${defineLeaseIndex(`${schemaOf(2).leased}`)}`;

describe("a defragmentation", () => {
  it.each(formats)("keeps what is written between any two slices (format %i)", async (format) => {
    const { path, store, hooks } = await stepped({ format, flushBytes: 1 }, many);
    const { store: twin } = await fragmented({ format }, {}, many);
    let rounds = 0;
    hooks.between = () => {
      if (!isRewriting(path)) return;
      for (const each of [store, twin]) churn(each, rounds);
      if (++rounds === 3) for (const each of [store, twin]) compact(each, each.revision - 5);
    };
    const { ino } = statSync(path);
    await store.defragment();
    expect([rounds > 8, statSync(path).ino === ino]).toEqual([true, false]);
    await Promise.all([store.whenCompacted(), twin.whenCompacted()]);
    expect(await contentOf(store)).toEqual(await contentOf(twin));
    await Promise.all([store.close(), twin.close()]);
  });

  it("writes each page about once, also when the leases are in another order than their keys", async () => {
    const extremes = [-(2n ** 63n), -5n, 2n ** 53n + 1n, 2n ** 63n - 1n];
    const leased = entriesOf(18_000, (data, n) => ({
      value: bytes(""),
      lease: (n % 10 === 1 ? data.pick(extremes) : BigInt(data.int(1, 1000))) as LeaseId,
    }));
    const { path, store, hooks } = await stepped({}, leased);
    const content = await contentOf(store);
    let [before, changedBytes] = [Buffer.alloc(0), 0];
    hooks.between = () => {
      if (!isRewriting(path)) return;
      const now = readFileSync(`${path}.backup-0.quorate-tmp`);
      for (let at = 0; at < before.length; at += 4096) {
        if (now.compare(before, at, at + 4096, at, at + 4096) !== 0) changedBytes += 4096;
      }
      before = now;
    };
    await store.defragment();
    expect(before.length / statSync(path).size).toBeGreaterThan(0.9);
    expect(changedBytes / before.length).toBeLessThan(0.1);
    expect(await contentOf(store)).toEqual(content);
    await store.close();
  });

  it("leaves a whole database, and no other file, after a kill before any of its jobs", async () => {
    const { path, store, hooks } = await stepped({}, many);
    const content = await contentOf(store);
    const images: string[] = [];
    hooks.between = () => {
      images.push(`${scratchDirectory()}/db`);
      cpSync(dirname(path), dirname(images.at(-1) as string), {
        recursive: true,
        filter: (it) => !it.endsWith("-shm"),
      });
    };
    await store.defragment();
    hooks.between();
    hooks.between = () => {};
    await store.close();
    expect(images.filter(isRewriting).length).toBeGreaterThan(3);
    // The last jobs replace the file. A quick run samples the slices before them.
    for (const image of images.filter((_, n) => !isQuick || n % 4 === 0 || n >= images.length - 4)) {
      const restarted = mustOpen({ path: image });
      expect([await contentOf(restarted), isRewriting(image)]).toEqual([content, false]);
      await restarted.close();
    }
  });

  it("removes its file when any of its jobs meets a full disk, and works the next time", async () => {
    const { path, store, hooks } = await stepped();
    const content = await contentOf(store);
    let failures = 0;
    for (let isDone = false; !isDone;) {
      let left = failures;
      hooks.between = () => (left-- === 0 ? Object.assign(new Error("full"), { code: "SQLITE_FULL" }) : undefined);
      await store.defragment().then(
        () => (isDone = true),
        (error) =>
          expect([error.fault.code, isRewriting(path), ++failures < 20]).toEqual(["mvcc/no-space", false, true]),
      );
    }
    hooks.between = () => {};
    expect([failures > 2, await contentOf(store)]).toEqual([true, content]);
    await store.close();
  });

  it("gives its space up when others take the rest, and lets compactions go on", async () => {
    const { path, store, hooks } = await stepped();
    hooks.between = () => {
      if (isRewriting(path)) hooks.freeBytes = 1000;
    };
    await expect(store.defragment()).rejects.toMatchObject({ fault: { code: "mvcc/no-space", isIncomplete: true } });
    expect(isRewriting(path)).toBe(false);
    await compactFully(store, put(store, "a", "1"));
    await store.close();
  });

  it("fails instead of waiting for a compaction that a full disk has stopped", async () => {
    const { store, hooks } = await stepped({ compactionBatchLimit: 10 });
    putAll(store, small);
    compact(store, store.revision);
    await store.flush();
    let jobs = 0;
    // The first ones take the compaction's hash, which only reads.
    hooks.between = () => (++jobs > 10 ? Object.assign(new Error("full"), { code: "SQLITE_FULL" }) : undefined);
    await expect(store.defragment()).rejects.toMatchObject({ fault: { code: "mvcc/no-space" } });
    hooks.between = () => {};
    await store.defragment();
    await store.close();
  });

  it("is shared by requests, unless one follows a later compaction", async () => {
    const { path, store, hooks } = await stepped();
    const files: number[] = [];
    let later: Promise<void> | undefined;
    put(store, "key", "secret-value");
    hooks.between = () => {
      const { ino } = statSync(path);
      if (files.at(-1) !== ino) files.push(ino);
      if (!isRewriting(path) || later !== undefined) return;
      compact(store, put(store, "key", "other"));
      later = store.defragment();
    };
    await Promise.all([store.defragment(), store.defragment(), store.defragment()]);
    await later;
    hooks.between();
    expect([files.length, readFileSync(path).includes("secret-value")]).toEqual([3, false]);
    await store.close();
  });

  it.each(["close", "install"] as const)("ends at %s, without leaving its file", async (event) => {
    const { path, store, hooks } = await stepped();
    const backup = await store.backup();
    const content = await contentOf(store);
    let ending: Promise<void> | undefined;
    await store.checkpoint();
    hooks.between = () => {
      if (isRewriting(path)) ending ??= event === "close" ? store.close() : store.install(backup.path as string);
    };
    const code = event === "close" ? "mvcc/closed" : "mvcc/replaced";
    await expect(store.defragment()).rejects.toMatchObject({ fault: { code } });
    await ending;
    expect(isRewriting(path)).toBe(false);
    const after = event === "close" ? mustOpen({ path }) : store;
    await after.defragment();
    expect(await contentOf(after)).toEqual(content);
    await after.close();
  });

  it("goes together with a conversion to format 2", async () => {
    const { store } = await stepped({ format: 1 }, many);
    const content = await contentOf(store);
    await store.upgradeFormat();
    await store.defragment();
    expect(store.isConverted).toBe(false);
    await vi.waitUntil(() => store.isConverted, { timeout: 30_000 });
    expect(await contentOf(store)).toEqual(content);
    await store.close();
  });

  it.each([
    ["a record", "UPDATE history SET record = unhex(hex(record) || '00') WHERE seq = 5"],
    ["a revision", "UPDATE history SET main = main + 1 WHERE seq = 5"],
    ["a lease", "UPDATE latest SET lease = 99 WHERE seq = 5"],
    ["a lost key", "DELETE FROM latest WHERE seq = 5"],
    ["a lost record", "DELETE FROM history WHERE seq = 5"],
    ["a key that the index of leases lacks", leaseIndexOf("lease = 1")],
    ["a stray entry in the index of leases", strayLeaseEntry],
    ["a stray signpost", "INSERT INTO versions VALUES (x'01', 1000000, 5)"],
  ])("refuses a corrupt database, and leaves it as it is: %s", async (_, sql) => {
    const { path, store } = await fragmented();
    await store.close();
    new Database(path).unsafeMode(true).exec(sql).close();
    const [reopened, { ino }] = [mustOpen({ path }), statSync(path)];
    await expect(reopened.defragment()).rejects.toMatchObject({ fault: { code: "mvcc/corrupt", path } });
    await expect(reopened.scrub()).rejects.toMatchObject({ fault: { code: "mvcc/corrupt" } });
    expect([statSync(path).ino, isRewriting(path)]).toEqual([ino, false]);
    await reopened.close();
  });

  it("verifies the index of leases slice by slice", async () => {
    const { path, store, hooks } = await stepped({}, many);
    new Database(path).unsafeMode(true).exec(strayLeaseEntry).close();
    let slices = 0;
    hooks.between = () => isRewriting(path) && slices++;
    await expect(store.defragment()).rejects.toThrow("the index of leases");
    expect(slices).toBe(2); // The keys come first.
    await store.close();
  });

  it("keeps a symbolic link and the file's mode", async () => {
    const [link, target] = [`${scratchDirectory()}/db`, `${scratchDirectory()}/db`];
    writeFileSync(target, "");
    chmodSync(target, 0o640);
    symlinkSync(target, link);
    const { store } = await fragmented({ path: link, lock: false } as Partial<MvccOptions>);
    await store.defragment();
    expect([lstatSync(link).isSymbolicLink(), statSync(target).mode & 0o777]).toEqual([true, 0o640]);
    expect(statSync(target).size).toBe(store.size().inUseBytes);
    await store.close();
  });
});

describe("a defragmentation in the store thread", () => {
  it("goes together with views, hashes, copies, scrubs and large writes", async () => {
    const { store } = await fragmented({ storeThread: true, transactionBytes: 10_000 });
    const { store: twin } = await fragmented();
    // The hash of the compaction's own revision would be remembered, and not computed.
    for (const each of [store, twin]) put(each, "later", "1");
    const { revision } = store;
    const { hash } = await twin.hashKv(revision);
    const expected = Buffer.concat(twin.range({ range: everything }).records);
    const cursor = store.openRange({ range: everything });
    const read: Uint8Array[] = [];
    let isOver = false;
    const repeat = async (work: () => Promise<unknown>): Promise<void> => {
      for (; !isOver; await setTimeout(20)) await work();
    };
    let round = 0;
    const others = Promise.all([
      repeat(async () => expect((await store.hashKv(revision)).hash).toBe(hash)),
      repeat(async () => {
        (await store.backup(undefined, { mayWait: true })).close();
        await store.scrub();
      }),
      repeat(async () => {
        const from = (round++ * 200) % small.length;
        const writes = small.slice(from, from + 200).map((entry) => ({ kind: "put", ...entry }) as const);
        for (const each of [store, twin]) await awaitSteps(each.write(nextEntry(each), writes));
        await store.flush();
      }),
    ]);
    for (let i = 0; i < 2; i++) {
      read.push(...cursor.next({ maxRecords: 100, maxBytes: 1e9 }).records.map((record) => Buffer.from(record)));
      await Promise.race([store.defragment(), others]);
      store.evictCaches();
    }
    isOver = true;
    await others;
    for (let done = false; !done;) {
      const chunk = cursor.next({ maxRecords: 100, maxBytes: 1e9 });
      read.push(...chunk.records.map((record) => Buffer.from(record)));
      done = chunk.done;
    }
    cursor.close();
    expect(Buffer.concat(read).equals(expected)).toBe(true);
    expect(await contentOf(store)).toEqual(await contentOf(twin));
    await Promise.all([store.close(), twin.close()]);
  });

  // Only Linux lists the open files.
  it.runIf(process.platform === "linux")("lets writes go on while the old file is freed", async () => {
    const { path, store } = await fragmented({ storeThread: true });
    const holders = () => openFiles().filter((name) => name === `${path} (deleted)`).length;
    const { close } = DatabaseFile.prototype;
    const closing = vi.spyOn(DatabaseFile.prototype, "close").mockImplementationOnce(async function (
      this: DatabaseFile,
    ) {
      for (const value of ["1", "2"]) {
        await setTimeout();
        put(store, "meanwhile", value);
        await store.flush();
      }
      await vi.waitUntil(() => holders() === 1, { timeout: 30_000 });
      await close.call(this);
    });
    onTestFinished(() => closing.mockRestore());
    await store.defragment();
    expect([closing.mock.settledResults[0]?.type, holders()]).toEqual(["fulfilled", 0]);
    await store.close();
  });

  it("makes an idle mirror release the old file, and follow the new one", async () => {
    const { path, store } = await fragmented({ storeThread: true });
    const mirror = new Mirror(store.replicaLocation, { cacheBytes: 1_000_000 }, { clock: realClock });
    const count = (): number => {
      while (!mirror.applyUpdate(Buffer.concat(store.news(mirror.state))));
      const found = mirror.range({ range: everything }).records.length;
      mirror.releaseSnapshot();
      return found;
    };
    const before = count();
    await store.defragment();
    await vi.waitUntil(() => mirror.state.file === -1);
    if (process.platform === "linux") expect(openFiles()).not.toContain(`${path} (deleted)`);
    put(store, "new", "1");
    await store.flush();
    expect(count()).toBe(before + 1);
    mirror.close();
    await store.close();
  });
});

function openFiles(): string[] {
  return readdirSync("/proc/self/fd").flatMap((descriptor) => {
    try {
      return [readlinkSync(`/proc/self/fd/${descriptor}`)];
    } catch {
      return []; // It has been closed since.
    }
  });
}
