import { createHash } from "node:crypto";
import { describe, expect, it, vi } from "vitest";
import { BoltDatabase, BoltWriter, type PackedEntries } from "../src/index.js";
import { MemoryFile } from "./memory-file.js";

type Entry = readonly [key: Buffer, value: Buffer];

const entries = Array.from({ length: 600 }, (_, i): Entry => {
  const outputLength = i % 97 === 50 ? 70_000 : (i * 7919) % (i < 400 ? 300 : 3000);
  return [Buffer.from(String(i).padStart(4, "0")), createHash("shake128", { outputLength }).update(String(i)).digest()];
});

function pack(some: readonly Entry[]): PackedEntries {
  const offsets = [1];
  for (const part of some.flat()) offsets.push(Number(offsets.at(-1)) + part.length);
  return { bytes: Buffer.concat([Buffer.of(0), ...some.flat()]), offsets };
}

function write(fill: (writer: BoltWriter) => void, isLayoutOnly = false): MemoryFile {
  const file = new MemoryFile();
  const writer = new BoltWriter(file, { isLayoutOnly });
  writer.beginBucket("key");
  fill(writer);
  writer.endBucket();
  writer.finish();
  return file;
}

const singly = (some = entries) => write((writer) => some.map(([key, value]) => writer.put(key, value)));
const batchesOf = (file: MemoryFile) => [...(new BoltDatabase(file).bucket("key")?.packedEntries() ?? [])];
const contentOf = (batches: readonly PackedEntries[]) =>
  Buffer.concat(batches.map(({ bytes, offsets }) => bytes.subarray(offsets[0], offsets.at(-1))));

describe("putPacked", () => {
  it.each([1, 7, 600])("writes the same file as put, from batches of %i that are overwritten afterwards", (size) => {
    const file = write((writer) => {
      for (let i = 0; i < entries.length; i += size) {
        const batch = pack(entries.slice(i, i + size));
        writer.putPacked(batch);
        batch.bytes.fill(0xff);
      }
    });
    expect(file.bytes.equals(singly().bytes)).toBe(true);
  });

  it("computes the meta pages from the offsets alone", () => {
    const layout = write((writer) => writer.putPacked({ ...pack(entries), bytes: new Uint8Array(0) }), true);
    expect(layout.bytes.equals(singly().bytes.subarray(0, 8192))).toBe(true);
  });

  it.each([
    ["a key that repeats the last of the previous batch", ["b"]],
    ["unsorted keys", ["c", "e", "d"]],
    ["a repeated key", ["c", "c"]],
    ["a key beyond the limit", ["c", "d".repeat(32_769)]],
  ])("refuses %s", (_, keys) => {
    const batchOf = (texts: string[]) => pack(texts.map((key) => [Buffer.from(key), Buffer.from("value")]));
    const fill = (writer: BoltWriter) => [["a", "b"], keys].map((texts) => writer.putPacked(batchOf(texts)));
    expect(() => write(fill)).toThrow(/^bolt\/bad-entry/);
  });
});

describe("packedEntries", () => {
  it("returns every key and value", () => {
    const batches = batchesOf(singly());
    const lengths = batches.flatMap(({ offsets }) => offsets.slice(1).map((end, i) => end - Number(offsets[i])));
    expect(lengths).toEqual(entries.flat().map(({ length }) => length));
    expect(contentOf(batches).equals(Buffer.concat(entries.flat()))).toBe(true);
  });

  it("omits a gap between two entries", () => {
    const [first, second] = [entries[405], entries[406]] as [Entry, Entry];
    const file = singly([
      [first[0], Buffer.alloc(1100, "ab")],
      [second[0], Buffer.from("end")],
    ]);
    file.bytes.writeUInt32LE(2, 2 * 4096 + 16 + 12); // The length of the first value.
    expect(contentOf(batchesOf(file)).toString()).toBe("0405ab0406end");
  });

  it("refuses a nested bucket", () => {
    const file = write((writer) => [writer.beginBucket("inner"), writer.endBucket()]);
    expect(() => batchesOf(file)).toThrow(/^bolt\/corrupt: .*a bucket among values/);
  });

  it("reads consecutive pages together, in reads of at most 64 KiB", () => {
    const file = write((writer) => {
      for (let i = 0; i < 4000; i++) writer.put(Buffer.from(String(i).padStart(4, "0")), Buffer.alloc(200, i));
    });
    const read = vi.spyOn(file, "read");
    expect(batchesOf(file).length).toBeGreaterThan(5 * read.mock.calls.length);
    expect(Math.max(...read.mock.calls.map(([, length]) => length))).toBe(65_536);
  });
});
