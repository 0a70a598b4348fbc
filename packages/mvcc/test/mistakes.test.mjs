// In JavaScript, because a compiler would refuse these calls.
import { spawnSync } from "node:child_process";
import { symlinkSync, writeFileSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { openKeyValueStore, openMvcc, prefixRange, readKey, readRange } from "../src/index.js";
import { bytes, mustOpen, nextEntry, removeScratch, scratchDirectory } from "./support/open.js";

afterEach(removeScratch);
const key = bytes("a");
const put = { kind: "put", key, value: key, lease: undefined };

function runScript(program) {
  return spawnSync(process.execPath, ["-e", program], { cwd: import.meta.dirname, encoding: "utf8" });
}

it("refuses wrong arguments, and stores nothing of them", async () => {
  const store = mustOpen();
  expect(() => store.begin()).toThrow("entry must be an object");
  expect(() => store.begin({ index: 1 })).toThrow("entry.term must be an integer");
  expect(() => store.write(nextEntry(store), [put, { ...put, value: "text" }])).toThrow("value must be a Uint8Array");
  expect(() => store.write(nextEntry(store), [{ key }])).toThrow("write.kind must be one of");
  const txn = store.begin(nextEntry(store));
  expect(() => txn.put({ ...put, key: "a" })).toThrow("key must be a Uint8Array, but is a string");
  expect(() => txn.put({ ...put, value: "hello" })).toThrow("value must be a Uint8Array, but is a string");
  expect(() => txn.put({ ...put, lease: 7 })).toThrow("lease must be a bigint");
  expect(() => txn.put({ ...put, lease: 2n ** 63n })).toThrow("signed 64-bit");
  expect(() => txn.deleteRange({ start: key }, {})).toThrow("range must be a KeyRange");
  expect(() => txn.setBucket("b", "€", key)).toThrow("Latin-1");
  expect(() => txn.compact("1")).toThrow("revision must be an integer");
  expect(txn.commit()).toEqual({ revision: 1, changes: [] });
  expect(() => txn.setBucket("b", "k", key)).toThrow("after its commit or abort");
  expect(() => readKey(store, "a")).toThrow("query.range.key must be a Uint8Array");
  expect(() => store.range({ range: prefixRange("a"), limit: "1" })).toThrow("query.limit must be a number");
  expect(() => store.range({ range: prefixRange("a"), sort: { order: "desc" } })).toThrow("query.sort.order must be");
  expect(() => store.history(1)).toThrow("limits must be an object");
  const [cursor, snapshot] = [store.openRange({ range: prefixRange("") }), store.openSnapshot()];
  expect(() => cursor.next({})).toThrow("limits.maxRecords must be a number");
  expect(() => snapshot.get("a")).toThrow("key must be a Uint8Array");
  await expect(store.hashKv(1n)).rejects.toThrow("revision must be an integer");
  await store.close();
});

it("refuses use after close, also of what was begun before", async () => {
  const store = mustOpen();
  const steps = store.write(nextEntry(store), [put]);
  const txn = store.begin(nextEntry(store));
  txn.put(put);
  await store.close();
  for (const use of [
    () => txn.commit(),
    () => steps.next(),
    () => store.begin(nextEntry(store)),
    () => readKey(store, key),
  ]) {
    expect(use).toThrow("mvcc/closed");
  }
  await expect(store.checkpoint()).rejects.toThrow("mvcc/closed");
});

it("refuses a second owner until the first has closed the store", async () => {
  const path = `${scratchDirectory()}/db`;
  const store = openMvcc({ path });
  expect(() => openMvcc({ path })).toThrow("the store is already open");
  const other = runScript(`require("@quorate/mvcc").openMvcc({ path: ${JSON.stringify(path)} })`);
  expect(other.stderr).toContain("mvcc/locked");
  void store.close();
  await store.close();
  await openMvcc({ path }).close();
});

it("says why it cannot open a store, and keeps no lock then", async () => {
  const directory = scratchDirectory();
  const path = `${directory}/db`;
  expect(() => openMvcc(path)).toThrow("options must be an object, but is a string");
  expect(() => openMvcc({ path: ":memory:" })).toThrow("must name a file");
  expect(() => openMvcc({ path, cacheBytes: "1GB" })).toThrow("options.cacheBytes must be a number");
  expect(() => openMvcc({ path: `${directory}/none/db` })).toThrow(`the directory ${directory}/none does not exist`);
  writeFileSync(path, "not a database".repeat(100));
  expect(() => openMvcc({ path })).toThrow("mvcc/foreign-file");
  writeFileSync(path, "");
  await openMvcc({ path }).close();
});

it("refuses to load on a Node that is too old", () => {
  const { stderr } = runScript(`
    Object.defineProperty(process.versions, "node", { value: "26.14.0" });
    require("@quorate/mvcc");`);
  expect(stderr).toContain("@quorate/mvcc needs Node 26.15 or later; this is v26.14.0");
});

it("prefixRange selects exactly the keys with the prefix", async () => {
  const store = mustOpen();
  const txn = store.begin(nextEntry(store));
  for (const name of ["a", "a\xff", "a\xff\xff", "b", "\xff", "\xff\x01"]) txn.put({ ...put, key: bytes(name) });
  txn.commit();
  const counts = ["", "a", "a\xff", "\xff"].map(
    (prefix) => readRange(store, { range: prefixRange(bytes(prefix)) }).count,
  );
  expect(counts).toEqual([6, 3, 2, 2]);
  await store.close();
});

it("refuses the options of another method", async () => {
  await using store = openKeyValueStore(`${scratchDirectory()}/db`, { storeThread: false });
  expect(() => store.watch("", { revision: 1 })).toThrow('"revision" must be one of "startRevision", "signal"');
  expect(() => store.get("a", { startRevision: 1 })).toThrow('"startRevision" must be one of "revision"');
  expect(() => store.list("", { max: 1 })).toThrow('"max" must be one of "revision", "limit"');
});

it("opens and locks the target of a symbolic link", async () => {
  const directory = scratchDirectory();
  symlinkSync("db", `${directory}/link`);
  expect(() => openKeyValueStore(`${directory}/link`)).toThrow("mvcc/cannot-open");
  {
    await using store = openKeyValueStore(`${directory}/db`, { storeThread: false });
    await store.put("a", "1");
    expect(() => openKeyValueStore(`${directory}/link`)).toThrow("mvcc/locked");
  }
  await using linked = openKeyValueStore(`${directory}/link`);
  expect([await linked.put("b", "2"), linked.get("a")]).toEqual([3, "1"]);
});

it("keeps a relative path after the working directory has changed", () => {
  const { stdout, stderr } = runScript(`
    const { openKeyValueStore } = await import("../dist/index.js");
    process.chdir(${JSON.stringify(scratchDirectory())});
    const store = openKeyValueStore("data/db");
    process.chdir("data");
    console.log(await store.put("a", "1"));
    await store.close();`);
  expect([stdout, stderr]).toEqual(["2\n", ""]);
});
