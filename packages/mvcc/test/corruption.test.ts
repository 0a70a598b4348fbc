import { readFileSync, writeFileSync } from "node:fs";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it } from "vitest";
import { checkDatabase, type Mvcc, MvccError, openMvcc } from "../src/index.js";
import { isCorruptionError } from "../src/backend/failures.js";
import { buildPorts, nextEntry, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { everything, oneKey, put, remove, revision } from "./support/write.js";

afterEach(removeScratch);

const keys = Array.from({ length: 40 }, (_, i) => `key-${i}`);
const open = (path: string) => openMvcc({ path, storeThread: false }, buildPorts());

async function build(): Promise<string> {
  const path = `${scratchDirectory()}/db`;
  const store = open(path);
  for (let i = 0; i < 360; i++) {
    const value = `value-${i}-`.padEnd(i % 9 === 0 ? 5000 : 20, "v");
    put(store, keys[i % keys.length] as string, value, i % 5 === 0 ? 77n : undefined);
  }
  remove(store, oneKey("key-7"));
  const transaction = store.begin(nextEntry(store));
  transaction.setBucket("authUsers", "root", Buffer.from("password hash"));
  transaction.commit();
  await store.close();
  return path;
}

function flip(path: string, text: string): void {
  const file = readFileSync(path);
  for (let at = file.indexOf(text); at >= 0; at = file.indexOf(text, at + 1))
    file[at + 2] = (file[at + 2] as number) ^ 1;
  writeFileSync(path, file);
}

const redefine = (from: string, to: string): string =>
  `PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '${from}', '${to}'); PRAGMA writable_schema = RESET`;

async function everyResponse(store: Mvcc): Promise<string> {
  const lines = (records: readonly Uint8Array[]) => records.map((record) => Buffer.from(record).toString("latin1"));
  const { changes } = store.history(revision(1), { revisionsMax: 1e6, bytesMax: 1e9 });
  return JSON.stringify([
    [store.revision, store.applied, store.compactedRevision, [...store.attachments()].length],
    keys.map((key) => lines(store.range({ range: oneKey(key) }).records)),
    [undefined, revision(100), revision(330)].map((at) =>
      lines(store.range({ range: everything, revision: at }).records),
    ),
    lines(store.range({ range: everything, keysOnly: true }).records),
    changes.map((change) => [change.kind, change.revision, change.sub, lines([change.record])]),
    await store.hash(),
  ]);
}

it("reports a page that SQLite rejects as mvcc/corrupt, in every kind of read", async () => {
  const path = await build();
  const original = readFileSync(path);
  const reads = {
    key: (store: Mvcc) => keys.map((key) => store.range({ range: oneKey(key) })),
    range: (store: Mvcc) => store.range({ range: everything }),
    earlier: (store: Mvcc) => store.range({ range: everything, revision: revision(100) }),
    history: (store: Mvcc) => store.history(revision(1), { revisionsMax: 1e6, bytesMax: 1e9 }),
  };
  const rejected = new Set<string>();
  for (let at = 4096; at < original.length; at += 4096) {
    writeFileSync(path, Buffer.from(original).fill(0, at, at + 4096));
    for (const [name, read] of Object.entries(reads)) {
      let store: Mvcc | undefined;
      try {
        store = open(path);
        read(store);
      } catch (error) {
        if (store === undefined) break;
        expect(error).toMatchObject({ fault: { code: "mvcc/corrupt", path } });
        if (String(error).includes("malformed")) rejected.add(name);
      } finally {
        await store?.close();
      }
    }
  }
  expect([...rejected].sort()).toEqual(Object.keys(reads).sort());
});

describe("a flipped bit", () => {
  it("in a value is refused by every read, and the error names the key", async () => {
    const path = await build();
    flip(path, "value-359-");
    const store = open(path);
    const fault = { code: "mvcc/corrupt", path, keys: ["key-39"] };
    const rejection = expect.objectContaining({ fault: expect.objectContaining(fault) });
    expect(() => store.range({ range: oneKey("key-39") })).toThrow(rejection);
    expect(() => store.range({ range: everything })).toThrow(rejection);
    expect(() => store.history(revision(350), { revisionsMax: 99, bytesMax: 1e9 })).toThrow(rejection);
    expect(store.range({ range: oneKey("key-38") }).count).toBe(1);
    await store.close();

    const threaded = openMvcc({ path }, buildPorts({ clock: realClock }));
    await expect(threaded.scrub()).rejects.toMatchObject({ fault });
    await expect(threaded.backup()).rejects.toMatchObject({ fault });
    await threaded.close();
  });

  it("in a side table keeps the store from opening", async () => {
    const path = await build();
    flip(path, "password hash");
    expect(() => open(path)).toThrow("authUsers");
  });

  it.each([
    ["rows of a side table", "DELETE FROM bucket", (store: Mvcc) => store.bucket("authUsers")],
    [
      "the target of an old version",
      "UPDATE versions SET seq = seq - 80 WHERE seq > 80",
      (store: Mvcc) => store.range({ range: oneKey("key-1"), revision: revision(270) }),
    ],
    [
      "the key of an index entry",
      "UPDATE latest SET key = CAST('a' AS BLOB) WHERE key = CAST('key-0' AS BLOB)",
      (store: Mvcc) => store.range({ range: { kind: "span", start: Buffer.from("a"), end: Buffer.from("b") } }),
    ],
    [
      "rows of the history",
      "DELETE FROM history WHERE seq = 20",
      (store: Mvcc) => store.history(revision(10), { revisionsMax: 99, bytesMax: 1e9 }),
    ],
    [
      "the type of a record",
      `${redefine("record BLOB", "record ANY")};
       UPDATE history SET record = CAST(record AS TEXT) WHERE seq IN (SELECT seq FROM versions) AND length(record) < 99;
       ${redefine("record ANY", "record BLOB")}`,
      (store: Mvcc) => store.scrub(),
    ],
    ["entries for old versions", "DELETE FROM versions WHERE seq > 300", (store: Mvcc) => store.backup()],
  ])("that changes %s is refused", async (_, sql, read) => {
    const path = await build();
    new Database(path).unsafeMode(true).exec(sql).close();
    let store: Mvcc | undefined;
    await expect(async () => {
      store = open(path);
      await read(store);
    }).rejects.toThrow("mvcc/corrupt");
    await store?.close();
  });

  it("in a finished backup is found when that is read", async () => {
    const store = openMvcc({ path: await build() }, buildPorts({ clock: realClock }));
    const backup = await store.backup();
    const read = async (fromByte: number) => {
      const chunks = [];
      for await (const chunk of backup.chunks(5000, fromByte)) chunks.push(chunk);
      return Buffer.concat(chunks);
    };
    expect((await read(777)).equals(readFileSync(backup.path as string).subarray(777))).toBe(true);
    flip(backup.path as string, "value-359-");
    await expect(read(0)).rejects.toThrow("corrupted on disk");
    backup.close();
    await store.close();
  });

  it("anywhere is found by a check of the file, or changes no answer", async () => {
    const path = await build();
    const original = readFileSync(path);
    const responsesOf = async (): Promise<string> => {
      const store = open(path);
      try {
        return await everyResponse(store);
      } finally {
        await store.close();
      }
    };
    const expected = await responsesOf();
    let state = Number(process.env.SEED ?? 1);
    const counts = { found: 0, harmless: 0 };
    const runs = Number(process.env.RUNS ?? (process.env.QUORATE_TESTS === "quick" ? 40 : 250));
    for (let run = 0; run < runs; run++) {
      state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
      const bit = Math.floor((state / 2 ** 32) * original.length * 8);
      const flipped = Buffer.from(original);
      flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7));
      writeFileSync(path, flipped);
      try {
        checkDatabase(path);
      } catch (error) {
        // The first hundred bytes say whose file this is, and of which format.
        expect(bit < 800 ? error instanceof MvccError : isCorruptionError(error), `bit ${bit}: ${error}`).toBe(true);
        counts.found++;
        continue;
      }
      expect((await responsesOf()) === expected, `bit ${bit}`).toBe(true);
      counts.harmless++;
    }
    expect(Math.min(counts.found, counts.harmless)).toBeGreaterThan(runs * 0.08);
  }, 600_000);
});
