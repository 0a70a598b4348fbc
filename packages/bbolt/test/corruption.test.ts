import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BoltDatabase, BoltError, checkPages } from "../src/index.js";
import { MemoryFile } from "./memory-file.js";
import { readTree, type Tree, writeTree } from "./tree.js";

const content: Tree = new Map(
  Array.from({ length: 400 }, (_, i) => [(4096 + i).toString(16), Buffer.alloc(20, i)] as const),
);
const whole = writeTree(new Map([["6b6579", content]]), 1024).bytes;

/** The hexadecimal keys and values of all buckets. */
const entriesOf = (tree: Tree): string[] =>
  [...tree].flatMap(([key, value]) => (value instanceof Map ? entriesOf(value) : `${key} ${value.toString("hex")}`));

/**
 * Only meta pages have a checksum, and a file without a freelist treats unreferenced pages as free. So a changed
 * byte elsewhere can go unnoticed: it alters one entry, or cuts entries off if it is in a page's count or in the root.
 */
function possibleDamage(at: number): { changedMax: number; mayLoseEntries: boolean } {
  const [page, isCount] = [Math.floor(at / 1024), at % 1024 === 10];
  if (page < 2) return { changedMax: 0, mayLoseEntries: false };
  return { changedMax: isCount ? 0 : 1, mayLoseEntries: isCount || page === whole.readUInt32LE(16 + 16) };
}

describe("a damaged file", () => {
  it("with one changed byte is refused, or read in key order with only the affected entries changed", async () => {
    const original = new Set(entriesOf(content));
    const outcomes = new Set<string>();
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const file = new MemoryFile(whole);
        file.bytes[at] = (file.bytes[at] as number) ^ change;
        let root: Tree;
        try {
          checkPages(file);
          root = readTree(new BoltDatabase(file).root);
        } catch (error) {
          expect(error).toBeInstanceOf(BoltError);
          return void outcomes.add("refused");
        }
        outcomes.add("read");
        const entries = entriesOf(root);
        const { changedMax, mayLoseEntries } = possibleDamage(at);
        if (!mayLoseEntries) expect(entries.length).toBe(original.size);
        expect(entries.join()).toBe(entries.toSorted().join());
        expect(entries.filter((entry) => !original.has(entry)).length).toBeLessThanOrEqual(changedMax);
      }),
      { numRuns: 500 },
    );
    expect(outcomes).toEqual(new Set(["read", "refused"]));
  });

  it("still opens with one of its two meta pages", () => {
    const file = new MemoryFile(whole);
    file.bytes.fill(0, 0, 1024);
    expect(readTree(new BoltDatabase(file).root)).toEqual(new Map([["6b6579", content]]));
  });

  it.each([
    ["cut short", whole.subarray(0, whole.length - 1), "bolt/truncated"],
    ["empty", Buffer.alloc(0), "bolt/not-a-database"],
    ["something else", Buffer.from("junk".repeat(5000)), "bolt/not-a-database"],
  ])("that is %s is refused", (_, bytes, code) => {
    expect(() => new BoltDatabase(new MemoryFile(bytes))).toThrow(code);
  });

  it("is refused when a page is used twice", () => {
    const file = new MemoryFile(whole);
    // The root's only entry is the bucket: its header says where the tree begins. Let it say the
    // root itself.
    const root = file.bytes.readUInt32LE(16 + 16);
    const header = root * 1024 + 16 + 16 + 3;
    file.bytes.writeUInt32LE(root, header);
    expect(() => checkPages(file)).toThrow(/used twice/);
  });
});
