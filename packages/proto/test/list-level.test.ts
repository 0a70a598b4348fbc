import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Item, listLevel, openEnd, type ReadRanges, rangeOfPrefix } from "../src/keys/index.js";
import type { ByteString } from "../src/values/index.js";

/** Lists a level of a model of etcd, which visits every key of a range in order to count them. */
async function list(sorted: readonly string[], { prefix = "", separator = "/", firstLimit = 256 } = {}) {
  const rankOf = (key: string): number => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sorted[middle] as string) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  const cost = { roundTrips: 0, reads: 0, sent: 0, visited: 0 };
  const read: ReadRanges = async (reads) => {
    cost.roundTrips += 1;
    return reads.map(({ range: { from, to }, limit }) => {
      const [start, end] = [rankOf(from), to === openEnd ? sorted.length : rankOf(to)];
      const keys = sorted.slice(start, Math.min(end, start + limit)) as ByteString[];
      cost.reads += 1;
      cost.sent += keys.length;
      cost.visited += end - start;
      return { keys, count: end - start };
    });
  };
  const level = {
    prefix: prefix as ByteString,
    separator: separator as ByteString,
    range: rangeOfPrefix(prefix as ByteString),
  };
  const items: Item[] = [];
  for await (const step of listLevel(read, level, firstLimit)) items.push(...step.items);
  return { items, cost };
}

const hashOf = (at: number, encoding: "hex" | "base64url") => createHash("md5").update(String(at)).digest(encoding);
const namings: [string, (at: number) => string][] = [
  ["padded numbers", (at) => `team-${String(at).padStart(7, "0")}`],
  ["numbers", (at) => `${at}`],
  ["hexadecimal", (at) => hashOf(at, "hex")],
  ["base64", (at) => hashOf(at, "base64url")],
];

function keysOf(nameOf: (at: number) => string, folders: number, keysEach: number): string[] {
  const names = Array.from({ length: folders }, (_, at) => `${nameOf(at)}/`).sort();
  const inner = Array.from({ length: keysEach }, (_, at) => String(at).padStart(5, "0"));
  return names.flatMap((name) => inner.map((key) => name + key));
}

describe("listLevel", () => {
  it("gives each entry once, in order, and only true counts", async () => {
    const text = (maxLength: number) => fc.string({ unit: fc.constantFrom(..."ab./0\0\xfe\xff"), maxLength });
    const groups = fc.array(fc.tuple(text(5), fc.constantFrom(0, 1, 3, 20, 70)), { maxLength: 60, size: "max" });
    const separators = fc.constantFrom("/", "/", "\xff", "\0", "ab", "aa", "");
    const firstLimits = fc.constantFrom(1, 16, 100);
    const property = fc.property(
      groups,
      text(1),
      separators,
      firstLimits,
      async (sizes, prefix, separator, firstLimit) => {
        const names = sizes.flatMap(([name, size]) => [
          name,
          ...Array.from({ length: size }, (_, at) => name + separator + at),
        ]);
        const keys = [...new Set(names)].filter((key) => key !== "").sort();
        const expected = new Map<string, number>();
        const quoted = RegExp.escape(separator);
        const folder = new RegExp(`^${RegExp.escape(prefix)}(?:${quoted}|(?!${quoted})).*?${quoted}`, "s");
        for (const key of keys.filter((one) => one.startsWith(prefix))) {
          const name = separator === "" ? undefined : folder.exec(key)?.[0];
          const entry = name === undefined ? `key ${key}` : `folder ${name}`;
          expected.set(entry, (expected.get(entry) ?? 0) + 1);
        }
        const { items } = await list(keys, { prefix, separator, firstLimit });
        expect(items.map(({ kind, key }) => `${kind} ${key}`)).toEqual([...expected.keys()]);
        const counted = items.filter((item) => item.kind === "folder").filter((item) => item.keys !== undefined);
        expect(counted.map((item) => item.keys)).toEqual(counted.map(({ key }) => expected.get(`folder ${key}`)));
      },
    );
    await fc.assert(property, { numRuns: 400 });
  });

  it.each(namings)("costs the same for large folders as for small ones: %s", async (_, nameOf) => {
    const small = await list(keysOf(nameOf, 300, 300));
    const { items, cost } = await list(keysOf(nameOf, 300, 1200));
    expect(items).toHaveLength(300);
    expect({ ...cost, visited: cost.visited / 4 }).toEqual(small.cost);
    expect(cost.roundTrips).toBeLessThan(30);
    expect(cost.reads).toBeLessThan(8 * 300);
    expect(cost.sent).toBeLessThan(20 * 300);
    // Reading one folder after the other would visit each key 150 times.
    expect(cost.visited / (300 * 1200)).toBeLessThan(10);
  });

  it.each(namings)(
    "reads many small entries in long pages, without counting the rest each time: %s",
    async (_, nameOf) => {
      const { items, cost } = await list(keysOf(nameOf, 100_000, 2));
      expect(items).toHaveLength(100_000);
      expect(cost.roundTrips).toBeLessThan(150);
      expect(cost.visited / 200_000).toBeLessThan(20);
    },
  );
});
