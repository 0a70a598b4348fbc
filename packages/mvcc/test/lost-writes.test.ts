import { readFileSync, writeFileSync } from "node:fs";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it } from "vitest";
import { readMeta } from "../src/backend/format/backend-state.js";
import { metaChecksum } from "../src/backend/format/row-checksums.js";
import { checkDatabase, DatabaseReader, isInconsistent, type Mvcc, openMvcc } from "../src/index.js";
import { isCorruptionError } from "../src/backend/failures.js";
import { buildPorts, mustOpen, nextEntry, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, oneKey, put, remove } from "./support/write.js";

afterEach(removeScratch);

const pageBytes = 4096;
const open = (path: string) => mustOpen({ path, compactionSleepMs: 0 });

function change(store: Mvcc, data: DataGenerator, count: number): void {
  for (let i = 0; i < count; i++) {
    const key = `/registry/pods/${data.int(0, 900)}`;
    if (data.chance(0.2)) remove(store, oneKey(key));
    else
      put(store, key, data.token(data.chance(0.02) ? 6000 : 30), data.chance(0.3) ? BigInt(data.int(1, 4)) : undefined);
  }
}

async function edit(path: string, run: (store: Mvcc) => unknown): Promise<Buffer> {
  const store = open(path);
  await run(store);
  await store.close();
  return readFileSync(path);
}

/** The table or index of each page that holds rows. */
function ownersOf(path: string): Map<number, string> {
  const db = new Database(path);
  const pages = db.prepare("SELECT pgoffset, name FROM dbstat").raw().all() as [number, string][];
  db.close();
  return new Map(pages);
}

function failureOf(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return undefined;
}

describe("a page that keeps its earlier content", () => {
  it("is found in every table and index", async () => {
    const found = new Set<string>();
    for (const seed of process.env.QUORATE_TESTS === "quick" ? [1, 2] : [1, 2, 3, 4]) {
      const [path, data] = [`${scratchDirectory()}/db`, new DataGenerator(seed)];
      const before = await edit(path, (store) => change(store, data, 1500));
      const after = await edit(path, async (store) => {
        change(store, data, seed * seed * 4);
        if (seed % 2 === 0) compact(store, store.revision - 5 * seed);
        await store.whenCompacted();
      });
      checkDatabase(path);
      for (const [at, owner] of ownersOf(path)) {
        const earlier = before.subarray(at, at + pageBytes);
        if (at === 0 || earlier.length === 0 || earlier.equals(after.subarray(at, at + pageBytes))) continue;
        writeFileSync(path, Buffer.concat([after.subarray(0, at), earlier, after.subarray(at + pageBytes)]));
        expect(isCorruptionError(failureOf(() => checkDatabase(path))), `seed ${seed}, ${owner} at ${at}`).toBe(true);
        found.add(owner);
      }
    }
    expect([...found].sort()).toEqual(["fences", "history", "latest", "leased", "meta", "slack", "versions"]);
  }, 120_000);

  const key = "CAST('a' AS BLOB)";
  it.each([
    [
      "an overwritten value",
      `DELETE FROM latest WHERE key = ${key}; INSERT INTO latest SELECT * FROM old.latest WHERE key = ${key}`,
    ],
    ["a deleted key in the place of a new one", "DELETE FROM latest; INSERT INTO latest SELECT * FROM old.latest"],
  ])("with %s reaches no copy", async (_, sql) => {
    const path = `${scratchDirectory()}/db`;
    writeFileSync(`${path}.old`, await edit(path, (store) => [put(store, "a", "old"), put(store, "b", "old")]));
    await edit(path, (store) => [put(store, "a", "new"), remove(store, oneKey("b")), put(store, "c", "new")]);
    new Database(path).exec(`ATTACH '${path}.old' AS old; ${sql}`).close();
    await expectNoCopy(path, "the index of keys differs from the history");
  });

  it.each([
    ["lacks a key", 7n, undefined],
    ["has a key too many", undefined, 7n],
    ["has a key under another lease", 7n, 8n],
  ])("in an index of leases that %s reaches no copy", async (_, lease, earlierLease) => {
    const path = `${scratchDirectory()}/db`;
    const before = await edit(path, (store) => put(store, "lock", "holder", earlierLease));
    const after = await edit(path, (store) => put(store, "lock", "holder", lease));
    const [at = 0] = [...ownersOf(path)].find(([, owner]) => owner === "leased") ?? [];
    before.copy(after, at, at, at + pageBytes);
    writeFileSync(path, after);
    await expectNoCopy(path, "the index of leases differs from the keys");
    await edit(path, (store) => expect(store.defragment()).rejects.toThrow("the index of leases"));
  });

  async function expectNoCopy(path: string, reason: string): Promise<void> {
    expect(isInconsistent(failureOf(() => checkDatabase(path)))).toBe(true);
    expect(() => DatabaseReader.open(path, { isFrozen: true })).toThrow(reason);
    await edit(path, (store) => expect(store.backup()).rejects.toThrow(reason));
  }
});

describe("a scrub of an intact database", () => {
  it("reports nothing during writes, a conversion, compactions and defragmentations", async () => {
    const [path, data] = [`${scratchDirectory()}/db`, new DataGenerator(5)];
    const options = { path, format: 1, flushDelayMs: 1, compactionBatchLimit: 20, compactionSleepMs: 2 } as const;
    const store = openMvcc(options, buildPorts({ clock: realClock }));
    change(store, data, 3000);
    let scrubs = 0;
    const scrubbing = (async () => {
      for (; scrubs < 6; scrubs++) await store.scrub();
    })().finally(() => (scrubs = 6));
    const rewrites = [store.upgradeFormat()];
    for (let round = 0; scrubs < 6; round++) {
      change(store, data, 40);
      if (round % 5 === 0) compact(store, store.revision - data.int(0, 30));
      if (round % 20 === 10 && rewrites.length < 4) rewrites.push(store.defragment());
      await store.flush();
    }
    await expect(Promise.all([scrubbing, ...rewrites])).resolves.toBeDefined();
    await store.close();
  }, 120_000);
});

describe.each(["authUsers", "authRoles", "lease"])("a row of the side table %s", (bucket) => {
  const set = (value: string) => (store: Mvcc) => {
    const transaction = store.begin(nextEntry(store));
    transaction.setBucket(bucket, "name", Buffer.from(value));
    transaction.commit();
  };

  /** @returns a function that undoes the last write to the table's page. */
  async function revoke(path: string): Promise<() => void> {
    const before = await edit(path, set("granted"));
    const after = await edit(path, set("revoked"));
    const at = pageBytes * Math.floor(after.indexOf("revoked") / pageBytes);
    before.copy(after, at, at, at + pageBytes);
    return () => writeFileSync(path, after, { flag: "r+" });
  }

  it("that keeps its earlier content is found by a scrub and at the start", async () => {
    const path = `${scratchDirectory()}/db`;
    const loseWrite = await revoke(path);
    const store = openMvcc({ path, storeThread: false }, { ...buildPorts(), clock: realClock });
    loseWrite();
    await expect(store.scrub({})).rejects.toThrow("was lost");
    await store.close();
    expect(() => open(path)).toThrow("was lost");
  });

  it("may be changed by a release that keeps no digest", async () => {
    const path = `${scratchDirectory()}/db`;
    (await revoke(path))();
    const db = new Database(path);
    const meta = readMeta(db).set("applied_index", 3);
    for (const row of [...meta, ["checksum", metaChecksum(meta)]])
      db.prepare("REPLACE INTO meta VALUES (?, ?)").run(row);
    db.close();
    await edit(path, set("changed"));
    checkDatabase(path);
    (await revoke(path))();
    expect(() => checkDatabase(path)).toThrow("was lost");
  });
});
