import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { type KeyValueTransaction, openKeyValueStore } from "../src/index.js";
import { removeScratch, scratchDirectory } from "./support/open.js";

afterEach(removeScratch);
const open = (options = {}) => openKeyValueStore(`${scratchDirectory()}/db`, { storeThread: false, ...options });

describe("openKeyValueStore", () => {
  it("reads, lists, deletes and compacts", async () => {
    await using store = open();
    const writes = ["a/2", "a/1", "a0", "a/\u{10ffff}"].map((key) => store.put(key, `\ufeff${key}`));
    expect(store.get("a/1")).toBe("\ufeffa/1");
    expect(await Promise.all(writes)).toEqual([2, 3, 4, 5]);
    expect(store.list("a/").map(({ key }) => key)).toEqual(["a/1", "a/2", "a/\u{10ffff}"]);
    expect(store.list("", { limit: 1 })).toEqual([
      { key: "a/1", value: "\ufeffa/1", createRevision: 3, modRevision: 3, version: 1 },
    ]);
    expect([await store.delete("none"), await store.deletePrefix("a/"), await store.put("a0", "keep")]).toEqual([
      5, 6, 7,
    ]);
    expect(store.list().map(({ value }) => value)).toEqual(["keep"]);
    expect(store.list("a/", { revision: 3 })).toHaveLength(2);
    for (const revision of [6, 6, 5, -1]) expect(await store.compact(revision)).toBe(store.revision);
    expect(() => store.get("a/1", { revision: 5 })).toThrow("mvcc/compacted");
    await expect(store.compact(99)).rejects.toThrow("mvcc/future-revision");
  });

  it.each([1, 2, 5, 9])("pages through one revision, %i keys at a time, while keys change", async (limit) => {
    await using store = open();
    const keys = ["a/", "a/\0", "a/1", "a/\uffff", "a/\u{10000}"];
    await Promise.all(["a", ...keys, "a0"].map((key) => store.put(key, key)));
    const { revision } = store;
    const seen: string[] = [];
    for (;;) {
      const page = store.list("a/", { revision, limit, after: seen.at(-1) });
      if (page.length === 0) break;
      expect(page.length).toBe(Math.min(limit, keys.length - seen.length));
      seen.push(...page.map(({ key }) => key));
      await Promise.all([store.delete("a/1"), store.put("a/2", "new")]);
    }
    expect(seen).toEqual(keys);
    expect(["", "a/15", "b"].map((after) => store.list("a/", { after }).length)).toEqual([5, 3, 0]);
    expect(store.list("", { after: "a/\u{10000}" })).toMatchObject([{ key: "a0" }]);
    expect(() => store.list("", { after: 1 as never })).toThrow("options.after must be a string");
  });

  it("applies a transaction wholly or not at all", async () => {
    await using store = open();
    const revision = await store.transaction((txn) => {
      txn.put("a", "1");
      txn.put("b", `${txn.get("a")}2`);
      expect([txn.delete("a"), txn.delete("a"), store.get("b")]).toEqual([true, false, undefined]);
    });
    const mistakes = {
      "value must be a string": (txn: KeyValueTransaction) => txn.put("c", 3 as never),
      "write through its argument": () => void store.put("c", "3"),
      "must be synchronous": async (txn: KeyValueTransaction) => txn.put("c", await "3"),
    };
    for (const [message, mistake] of Object.entries(mistakes)) {
      const failed = store.transaction((txn) => {
        txn.put("b", "changed");
        return mistake(txn);
      });
      await expect(failed).rejects.toThrow(message);
    }
    expect([revision, store.revision, store.list().map(({ value }) => value)]).toEqual([2, 2, ["12"]]);
  });

  it("keeps an acknowledged write, and gives up its lock, when the process is killed", async () => {
    const path = `${scratchDirectory()}/new/directory/db`;
    const program = `require("@quorate/mvcc").openKeyValueStore(${JSON.stringify(path)})
      .put("a", "1").then(() => process.kill(process.pid, "SIGKILL"))`;
    expect(spawnSync(process.execPath, ["-e", program], { cwd: import.meta.dirname }).signal).toBe("SIGKILL");
    await using store = openKeyValueStore(path, { storeThread: false });
    expect([store.get("a"), await store.put("b", "2")]).toEqual(["1", 3]);
  });

  it("copies byte values, and refuses values of the other kind", async () => {
    await using store = openKeyValueStore(`${scratchDirectory()}/db`, { values: "bytes" });
    const value = Buffer.alloc(100_000, 0xff);
    const written = store.put("a", value);
    value.fill(0);
    await written;
    expect(store.get("a")?.every((byte) => byte === 0xff)).toBe(true);
    await expect(store.put("a", "text" as never)).rejects.toThrow("value must be a Uint8Array");
  });

  it("refuses wrong arguments, and use after close", async () => {
    const store = open();
    await expect(store.put("", "1")).rejects.toThrow("key must not be empty");
    await expect(store.put("\ud800", "1")).rejects.toThrow("key has a lone surrogate");
    await expect(store.deletePrefix(undefined as never)).rejects.toThrow("prefix must be a string, but is undefined");
    expect(() => store.get("a", 2 as never)).toThrow("options must be an object");
    expect(() => store.list("", { limit: 0 })).toThrow("options.limit must be at least 1");
    expect(() => store.watch("", (() => {}) as never)).toThrow("options must be an object");
    expect(() => openKeyValueStore({ path: "db" } as never)).toThrow("path must be a path");
    await store.close();
    await expect(store.put("a", "1")).rejects.toThrow("mvcc/closed");
    expect(() => store.get("a")).toThrow("mvcc/closed");
    expect(() => store.watch()).toThrow("mvcc/closed");
  });

  it("refuses writes while the write buffer is full", async () => {
    await using store = open({ storeThread: true, headBytesMax: 1000 });
    const first = store.put("a", "x".repeat(2000));
    await expect(store.put("b", "1")).rejects.toThrow("mvcc/too-much-pending");
    await first;
    expect(await store.put("b", "2")).toBe(3);
  });

  it("rejects after a storage failure, without ending the process", async () => {
    const path = `${scratchDirectory()}/db`;
    await using store = openKeyValueStore(path);
    await store.put("a", "1");
    const watched = expect(store.watch("b").next()).rejects.toThrow("was removed");
    rmSync(path);
    await expect(store.put("a", "2")).rejects.toThrow("was removed");
    expect(() => store.get("a")).toThrow("was removed");
    await watched;
  });
});

describe("watch", () => {
  it("reports changes from the moment of the call, until the store is closed", async () => {
    const store = open();
    await store.put("a/1", "old");
    const watch = store.watch("a/");
    await Promise.all([store.put("a/1", "new"), store.put("b", "other")]);
    expect((await watch.next()).value).toEqual({ kind: "put", key: "a/1", revision: 3, value: "new", previous: "old" });
    const waiting = watch.next();
    await store.delete("a/1");
    expect((await waiting).value).toEqual({
      kind: "delete",
      key: "a/1",
      revision: 5,
      value: undefined,
      previous: "new",
    });
    const last = watch.next();
    await store.close();
    expect((await last).done).toBe(true);
  });

  it("replays more than one batch, ends on abort, and reports a compaction", async () => {
    await using store = open({ storeThread: true });
    const revisions = await Promise.all(Array.from({ length: 1100 }, (_, at) => store.put("a", `${at}`)));
    const abort = new AbortController();
    const seen: number[] = [];
    for await (const { revision } of store.watch("a", { startRevision: 1, signal: abort.signal })) {
      if (seen.push(revision) === revisions.length) setImmediate(() => abort.abort());
    }
    expect(seen).toEqual(revisions);
    await store.compact(10);
    await expect(store.watch("a", { startRevision: 2 }).next()).rejects.toThrow("mvcc/compacted");
  });
});
