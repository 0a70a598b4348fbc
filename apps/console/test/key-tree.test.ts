import { createHash } from "node:crypto";
import { type ByteString, noBytes } from "@quorate/proto/internal/values";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { allKeys, type KeyRange, openEnd } from "../src/bytes/key-range.js";
import { KeyTree, type Row } from "../src/keys/key-tree.js";

/** A store that answers as etcd does, and counts how often it is asked. */
function storeOf(names: readonly string[]) {
  const sorted = [...names].sort((one, other) => (one < other ? -1 : 1));
  const store = {
    reads: 0,
    sent: 0,
    read: async ({ from, to }: KeyRange, limit: number) => {
      store.reads += 1;
      const start = firstFrom(sorted, from);
      const end = to === openEnd ? sorted.length : firstFrom(sorted, to);
      const keys = sorted.slice(start, Math.min(end, start + limit)) as ByteString[];
      store.sent += keys.length;
      return { keys, count: Math.max(0, end - start) };
    },
  };
  return store;
}

function firstFrom(sorted: readonly string[], key: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] ?? "") < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

const treeOf = (read: ReturnType<typeof storeOf>["read"], onRoundTrip = () => {}) =>
  new KeyTree(
    (reads) => {
      onRoundTrip();
      return Promise.all(reads.map(({ range, limit }) => read(range, limit)));
    },
    { separator: "/" as ByteString, prefix: noBytes, range: allKeys },
  );

const shown = (rows: readonly Row[]) =>
  rows.map((row) => `${"  ".repeat(row.level - 1)}${row.kind === "item" ? row.item.key : "…"}`);

async function fillAll(tree: KeyTree, first: number, count: number): Promise<void> {
  for (let turns = 0; turns < 50 && (await tree.fill(first, count)); turns += 1);
}

describe("KeyTree", () => {
  it("lists folders and keys, and what is in an open folder", async () => {
    const tree = treeOf(storeOf(["a", "a/1", "a/2/x", "a/2/y", "b", "c/1"]).read);
    expect(shown(tree.rows(0, 10))).toEqual(["…"]);
    await fillAll(tree, 0, 10);
    expect(shown(tree.rows(0, 10))).toEqual(["a", "a/", "b", "c/"]);
    tree.toggle("a/" as ByteString);
    await fillAll(tree, 0, 10);
    tree.toggle("a/2/" as ByteString);
    await fillAll(tree, 0, 10);
    expect(shown(tree.rows(0, 10))).toEqual(["a", "a/", "  a/1", "  a/2/", "    a/2/x", "    a/2/y", "b", "c/"]);
    expect(shown(tree.rows(3, 2))).toEqual(["  a/2/", "    a/2/x"]);
    expect([tree.indexOf("a/2/y" as ByteString), tree.indexOf("b" as ByteString)]).toEqual([5, 6]);
    expect(tree.openFolders()).toEqual(["a/", "a/2/"]);
    tree.toggle("a/" as ByteString);
    expect(shown(tree.rows(0, 10))).toEqual(["a", "a/", "b", "c/"]);
  });

  it("reads a few keys of each folder, however large it is", async () => {
    const names = ["a", "b", "c"].flatMap((folder) => Array.from({ length: 20_000 }, (_, at) => `${folder}/${at}`));
    const store = storeOf(names);
    const tree = treeOf(store.read);
    await fillAll(tree, 0, 30);
    expect(shown(tree.rows(0, 30))).toEqual(["a/", "b/", "c/"]);
    expect(store.sent).toBeLessThan(1000);
  });

  // At 50 ms each, twenty round trips take a second.
  it.each([
    ["numbered", (at: number) => `team-${String(at).padStart(3, "0")}`],
    ["random", (at: number) => createHash("md5").update(String(at)).digest("hex")],
  ])("draws the first of 300 %s folders after one round trip, and a screenful within ten", async (_, nameOf) => {
    const folders = Array.from({ length: 300 }, (_, at) => `${nameOf(at)}/`).sort();
    const store = storeOf(folders.flatMap((folder) => Array.from({ length: 500 }, (_, at) => `${folder}${at}`)));
    let roundTrips = 0;
    const tree = treeOf(store.read, () => (roundTrips += 1));
    const drawn: { roundTrips: number; rows: number }[] = [];
    await tree.fill(0, 40, () => {
      drawn.push({ roundTrips, rows: tree.rows(0, 40).filter(({ kind }) => kind === "item").length });
    });
    expect(drawn[0]).toEqual({ roundTrips: 1, rows: 1 });
    expect(drawn.find(({ rows }) => rows === 40)?.roundTrips).toBeLessThanOrEqual(10);
    expect(roundTrips).toBeLessThan(20);
    expect(shown(tree.rows(0, 400))).toEqual(folders);
  });

  it("keeps a folder open that was expanded while its page was still arriving", async () => {
    const names = ["a", "b", "c"].flatMap((folder) => Array.from({ length: 500 }, (_, at) => `${folder}/${at}`));
    const tree = treeOf(storeOf(names).read);
    await tree.fill(0, 30, () => {
      if (tree.indexOf("b/" as ByteString) === undefined) tree.toggle("a/" as ByteString);
    });
    expect(shown(tree.rows(0, 30))).toEqual(["a/", "  …", "b/", "c/"]);
  });

  it("has a row for each of a million keys, and reads those that are looked at", async () => {
    const store = storeOf(Array.from({ length: 1_000_000 }, (_, at) => `user:${String(at).padStart(7, "0")}`));
    const tree = treeOf(store.read);
    await fillAll(tree, 0, 30);
    expect(tree.rowCount).toBe(1_000_000);
    for (const first of [500_000, 999_970, 123_456, 123_100, 7]) {
      await fillAll(tree, first, 30);
      expect(shown(tree.rows(first, 1))).toEqual([`user:${String(first).padStart(7, "0")}`]);
      expect(tree.rows(first, 30).every(({ kind }) => kind === "item")).toBe(true);
    }
    expect(tree.rowCount).toBe(1_000_000);
    expect(store.reads).toBeLessThan(60);
    expect(store.sent).toBeLessThan(5000);
  });

  it("forgets what is far away, and reads it again", async () => {
    const store = storeOf(Array.from({ length: 200_000 }, (_, at) => String(at).padStart(6, "0")));
    const tree = treeOf(store.read);
    for (let first = 0; first < 60_000; first += 350) await fillAll(tree, first, 30);
    expect(shown(tree.rows(0, 1))).toEqual(["…"]);
    await fillAll(tree, 0, 30);
    expect(shown(tree.rows(0, 1))).toEqual(["000000"]);
    expect(tree.rowCount).toBe(200_000);
  });

  it("finds folders in the middle of what looked like plain keys", async () => {
    const names = Array.from({ length: 5000 }, (_, at) => `k${String(at).padStart(4, "0")}`);
    const tree = treeOf(storeOf([...names, ...names.slice(3000, 3500).map((name) => `${name}/x`)]).read);
    await fillAll(tree, 0, 30);
    await fillAll(tree, 3200, 30);
    const rows = shown(tree.rows(3200, 30));
    expect(rows.some((row) => row.endsWith("/"))).toBe(true);
    expect(rows).toEqual([...new Set(rows)]);
  });

  it("shows after a reload what a new tree with the same open folders shows", async () => {
    const names = fc.uniqueArray(fc.string({ unit: fc.constantFrom("a", "b", "/"), minLength: 1, maxLength: 6 }));
    const openAll = async (tree: KeyTree, wanted: (folder: ByteString) => boolean): Promise<void> => {
      for (let at = 0; at < tree.rowCount; at += 1) {
        await fillAll(tree, at, 1);
        const [row] = tree.rows(at, 1);
        if (row?.kind === "item" && row.item.kind === "folder" && wanted(row.item.key)) tree.toggle(row.item.key);
      }
    };
    const property = fc.property(names, names, async (before, after) => {
      let store = storeOf(before);
      const tree = treeOf((range, limit) => store.read(range, limit));
      await openAll(tree, () => true);
      const open = tree.openFolders();
      store = storeOf(after);
      await tree.reload();
      await fillAll(tree, 0, 100);
      const fresh = treeOf(store.read);
      await openAll(fresh, (folder) => open.includes(folder));
      expect(shown(tree.rows(0, 100))).toEqual(shown(fresh.rows(0, 100)));
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it("keeps its place in a large folder when it is reloaded, without reading all of it", async () => {
    const names = Array.from({ length: 50_000 }, (_, at) => `a/${String(at).padStart(5, "0")}`);
    let store = storeOf(names);
    const tree = treeOf((range, limit) => store.read(range, limit));
    await fillAll(tree, 0, 30);
    tree.toggle("a/" as ByteString);
    await fillAll(tree, 0, 30);
    await fillAll(tree, 30_000, 30);
    store = storeOf([...names.filter((name) => name !== "a/10000"), "a/30005x", "a/zzz"]);
    await tree.reload();
    expect(shown(tree.rows(30_005, 2))).toEqual(["  a/30005", "  a/30005x"]);
    expect(tree.rowCount).toBe(50_002);
    expect(store.sent).toBeLessThan(2000);
  });

  it("says that there is nothing", async () => {
    const tree = treeOf(storeOf([]).read);
    await fillAll(tree, 0, 10);
    expect(tree.rowCount).toBe(0);
  });
});
