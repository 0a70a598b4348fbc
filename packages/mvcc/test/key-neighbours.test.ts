import { DataGenerator } from "@quorate/tests-data";
import { afterEach, expect, it } from "vitest";
import { bytes, mustOpen, nextEntry, removeScratch, scratchDirectory } from "./support/open.js";
import { put } from "./support/write.js";

afterEach(removeScratch);

const data = new DataGenerator(1);
/** The entries pass through SQL as text, in which spaces, quotes and NUL have a meaning. */
const oddKeys = ["\0", "a\0b", " ", "a b c", "'", "X'", "%d%s", "-1", "\xff\xfe", data.token(100_000)];
const keys = [...oddKeys, ...Array.from({ length: 2000 }, () => data.token(12))];
const leases = [undefined, -1n, -(2n ** 63n), 2n ** 63n - 1n, 2n ** 53n + 1n];

it.each([
  ["format 1", 1, false],
  ["format 2", 2, false],
  ["an unfinished conversion", 1, true],
] as const)("finds any key and lease through the neighbours of an absent key, in %s", async (_, format, upgrades) => {
  const path = `${scratchDirectory()}/db`;
  const first = mustOpen({ path, format });
  const revisions = keys.map((key, n) => put(first, key, "value", leases[n % leases.length]));
  await first.close();
  const store = mustOpen({ path, cacheBytes: 0, conversionBytesMax: 1 });
  if (upgrades) await store.upgradeFormat();
  expect([store.format, store.isConverted]).toEqual([upgrades ? 2 : format, format === 2]);
  const transaction = store.begin(nextEntry(store));
  for (const [n, key] of keys.entries()) {
    expect(transaction.getMeta(bytes(`${key}\0absent`))).toBeUndefined();
    const expected = { createRevision: revisions[n], version: 1, lease: leases[n % leases.length] };
    expect(transaction.getMeta(bytes(key))).toMatchObject(expected);
  }
  transaction.abort();
  await store.close();
});
