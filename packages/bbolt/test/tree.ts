import * as fc from "fast-check";
import { type BoltBucket, BoltWriter } from "../src/index.js";
import { MemoryFile } from "./memory-file.js";

/** A bucket as a test wants it: hexadecimal keys, in byte order, to values or buckets. */
export type Tree = Map<string, Buffer | Tree>;

export function writeTree(root: Tree, pageBytes: number): MemoryFile {
  const file = new MemoryFile();
  const writer = new BoltWriter(file, { pageBytes });
  writeEntries(writer, root);
  writer.finish();
  return file;
}

function writeEntries(writer: BoltWriter, tree: Tree): void {
  for (const [key, content] of tree) {
    const name = Buffer.from(key, "hex");
    if (content instanceof Map) {
      writer.beginBucket(name);
      writeEntries(writer, content);
      writer.endBucket();
    } else writer.put(name, content);
  }
}

export function readTree(bucket: BoltBucket): Tree {
  const tree: Tree = new Map();
  for (const entry of bucket.entries()) {
    const key = Buffer.from(entry.key).toString("hex");
    tree.set(key, entry.kind === "value" ? Buffer.from(entry.value) : readTree(entry.bucket));
  }
  return tree;
}

const key = fc.oneof(
  { weight: 8, arbitrary: fc.uint8Array({ minLength: 1, maxLength: 12 }) },
  { weight: 1, arbitrary: fc.uint8Array({ minLength: 300, maxLength: 1500 }) },
);
const value = fc.oneof(
  { weight: 8, arbitrary: fc.uint8Array({ maxLength: 40 }) },
  { weight: 1, arbitrary: fc.integer({ min: 0, max: 9000 }).map((length) => new Uint8Array(length).fill(7)) },
);

const sorted = (entries: readonly (readonly [Uint8Array, Buffer | Tree])[]): Tree =>
  new Map(entries.map(([name, content]) => [Buffer.from(name).toString("hex"), content] as const).sort(byKey));
const byKey = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => (a < b ? -1 : 1);

const values = fc
  .uniqueArray(fc.tuple(key, value), {
    selector: ([name]) => Buffer.from(name).toString("hex"),
    maxLength: 300,
    size: "max",
  })
  .map((entries) => sorted(entries.map(([name, content]) => [name, Buffer.from(content)])));

/** Named buckets with values and, now and then, a bucket in a bucket. */
export const anyRoot = fc
  .uniqueArray(fc.tuple(key, values, fc.option(fc.tuple(key, values), { nil: undefined })), {
    selector: ([name]) => Buffer.from(name).toString("hex"),
    maxLength: 4,
  })
  .map((buckets) =>
    sorted(buckets.map(([name, content, inner]) => [name, inner === undefined ? content : withBucket(content, inner)])),
  );

function withBucket(tree: Tree, [name, inner]: [Uint8Array, Tree]): Tree {
  return new Map([...tree, [Buffer.from(name).toString("hex"), inner] as const].sort(byKey));
}
