import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BoltDatabase, BoltError, checkPages } from "../src/index.js";
import { MemoryFile } from "./memory-file.js";
import { readTree, type Tree, writeTree } from "./tree.js";

const content: Tree = new Map(
  Array.from({ length: 400 }, (_, i) => [(4096 + i).toString(16), Buffer.alloc(20, i)] as const),
);
const whole = writeTree(new Map([["6b6579", content]]), 1024).bytes;

describe("a damaged file", () => {
  it("is refused with a fault that names what is wrong, or is not damaged where it matters", async () => {
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const file = new MemoryFile(whole);
        file.bytes[at] = (file.bytes[at] as number) ^ change;
        try {
          checkPages(file);
          readTree(new BoltDatabase(file).root);
        } catch (error) {
          expect(error).toBeInstanceOf(BoltError);
        }
      }),
      { numRuns: 500 },
    );
  });

  it("still opens with one of its two meta pages", () => {
    const file = new MemoryFile(whole);
    file.bytes.fill(0, 0, 1024);
    expect(readTree(new BoltDatabase(file).root).size).toBe(1);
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
