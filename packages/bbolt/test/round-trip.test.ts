import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BoltDatabase, BoltWriter, checkPages } from "../src/index.js";
import { MemoryFile } from "./memory-file.js";
import { anyRoot, readTree, type Tree, writeTree } from "./tree.js";

describe("BoltWriter and BoltDatabase", () => {
  it("read what was written, whatever the sizes", async () => {
    await fc.assert(
      fc.property(anyRoot, fc.constantFrom(1024, 4096, 65_536), (root, pageBytes) => {
        const file = writeTree(root, pageBytes);
        expect(readTree(new BoltDatabase(file).root)).toEqual(root);
        expect(checkPages(file)).toMatchObject({ freePages: 0, pages: file.size() / pageBytes });
        expect(file.writtenBytes, "each page is written once").toBe(file.size());
      }),
      { numRuns: 25 },
    );
  });

  it("find each key, and begin a walk anywhere", async () => {
    await fc.assert(
      fc.property(anyRoot, fc.uint8Array({ minLength: 1, maxLength: 3 }), (root, from) => {
        const database = new BoltDatabase(writeTree(root, 1024));
        for (const [name, tree] of root) {
          const bucket = database.bucket(Buffer.from(name, "hex"));
          const wanted = [...(tree as Tree).keys()].filter((key) => Buffer.compare(Buffer.from(key, "hex"), from) >= 0);
          expect([...(bucket?.entries(from) ?? [])].map(({ key }) => Buffer.from(key).toString("hex"))).toEqual(wanted);
          for (const [key, content] of tree as Tree) {
            if (content instanceof Map) expect(bucket?.bucket(Buffer.from(key, "hex"))).toBeDefined();
            else expect(Buffer.from(bucket?.get(Buffer.from(key, "hex")) ?? []).equals(content)).toBe(true);
          }
        }
        expect(database.bucket("no such bucket at all")).toBeUndefined();
      }),
      { numRuns: 10 },
    );
  });

  it("keep a hundred thousand entries in a tree of several levels", () => {
    const file = new MemoryFile(Buffer.alloc(12_000_000));
    const writer = new BoltWriter(file, { pageBytes: 1024 });
    const key = Buffer.alloc(8);
    const keyOf = (number: number): Buffer => {
      key.writeUInt32BE(number, 4);
      return Buffer.from(key);
    };
    writer.beginBucket("key");
    for (let i = 0; i < 100_000; i++) writer.put(keyOf(i), keyOf(i * 7));
    writer.endBucket();
    const { bytes } = writer.finish();
    file.bytes = file.bytes.subarray(0, bytes);
    expect(checkPages(file)).toMatchObject({ buckets: 1, entries: 100_000 });
    expect(new BoltDatabase(file).bucket("key")?.get(keyOf(65_432))).toEqual(keyOf(65_432 * 7));
  });
});

describe("BoltWriter", () => {
  const open = (): BoltWriter => {
    const writer = new BoltWriter(new MemoryFile());
    writer.beginBucket("key");
    writer.put(Buffer.from("b"), Buffer.alloc(0));
    return writer;
  };

  it.each([
    ["the same key again", "b"],
    ["a key that comes before the last", "a"],
    ["an empty key", ""],
    ["a key beyond the limit", "c".repeat(32_769)],
  ])("refuses %s", (_, key) => {
    expect(() => open().put(Buffer.from(key), Buffer.alloc(0))).toThrow(/^bolt\/bad-entry/);
  });

  it("leaves no database behind when it is not finished", () => {
    const file = new MemoryFile();
    const writer = new BoltWriter(file);
    writer.beginBucket("key");
    writer.put(Buffer.from("b"), Buffer.alloc(3_000_000));
    writer.endBucket();
    expect(() => new BoltDatabase(file)).toThrow(/^bolt\/not-a-database/);
  });
});

describe("BoltWriter with large values", () => {
  it.each([1400, 2100, 3000, 4100, 14_000])("leaves little of the file unused at %i bytes", (size) => {
    const values: Tree = new Map();
    for (let i = 0; i < 600; i++) values.set(i.toString(16).padStart(4, "0"), Buffer.alloc(size, i));
    const root: Tree = new Map([["6b", values]]);
    const file = writeTree(root, 4096);
    expect(file.size() / (600 * size)).toBeLessThan(1.12);
    expect(checkPages(file).freePages).toBe(0);
    expect([...(new BoltDatabase(file).bucket("k")?.entries() ?? [])].length).toBe(600);
  });
});
