import { DataGenerator } from "@quorate/tests-data";
import { describe, expect, it } from "vitest";
import type { UsageQuery } from "../../src/index.js";
import { UsageTally } from "../../src/record/usage-tally.js";
import { bytes, text } from "../support/open.js";

type Sized = readonly [key: string, bytes: number];

function tallied(records: readonly Sized[], query: Partial<UsageQuery> = {}, prefixesMax?: number) {
  const tally = new UsageTally({ prefix: bytes(""), depth: 1, limit: 5, largestKeys: 3, ...query }, prefixesMax);
  for (let passes = 1; ; passes++) {
    for (const [name, size] of records) {
      const key = bytes(name);
      if (tally.covers(key)) tally.add({ key, valueBytes: size, storedBytes: size, isLive: true });
    }
    const report = tally.endPass(1);
    if (report === undefined) continue;
    return { ...report, passes, rows: report.prefixes.map((one) => `${text(one.prefix)}=${one.storedBytes}`) };
  }
}

describe("UsageTally", () => {
  it.each([
    ["", 1, "\xff=32 /ab=16 /a/=15"],
    ["/a", 1, "/ab=16 /a/=8 /a/y=4 /a/x/=3"],
    ["/a/", 2, "/a/=8 /a/y=4 /a/x/=3 /a/x/2=2 /a/x/1=1"],
    ["/absent", 1, ""],
  ])("lists the levels below %j to depth %i", (prefix, depth, expected) => {
    const records = ["/a/x/1", "/a/x/2", "/a/y", "/a/", "/ab", "\xff", ""].map((key, n): Sized => [key, 2 ** n]);
    const report = tallied(records, { prefix: bytes(prefix), depth });
    expect(report.rows.join(" ")).toBe(expected);
    expect(report).toMatchObject({ passes: 1, more: false, missedBytesMax: 0 });
  });

  it("cuts long keys", () => {
    const long = "k".repeat(1024);
    const { rows, largestKeys } = tallied([1, 2].map((n) => [`${long}${n}`, n]));
    expect(rows).toEqual([`${long}=3`]);
    expect(largestKeys[0]).toEqual({ key: new Uint8Array(bytes(long)), truncated: true, liveBytes: 1027 });
  });

  it.each([1, 2, 3, 4])("is exact beyond its bound, and says what it may have missed (seed %i)", (seed) => {
    const data = new DataGenerator(seed);
    const records = Array.from({ length: 5000 }, (_, n): Sized => {
      const isHeavy = n > 1000 * seed && n % 2 === 0;
      return [isHeavy ? `late/${n}` : `${data.int(0, 900)}/${n}`, data.int(1, seed ** 5)];
    });
    const sums = new Map<string, number>();
    for (const [key, size] of records) {
      const prefix = `${key.split("/")[0]}/`;
      sums.set(prefix, (sums.get(prefix) ?? 0) + size);
    }
    const report = tallied(records, {}, 64);
    expect(report).toMatchObject({ passes: 2, more: true, total: { keys: 5000 }, rows: { length: 5 } });
    expect(report.rows[0]).toMatch(/^late/);
    const unlisted = [...sums].filter(([prefix, size]) => !report.rows.includes(`${prefix}=${size}`));
    expect(unlisted.length).toBe(sums.size - 5);
    expect(Math.max(...unlisted.map(([, size]) => size))).toBeLessThanOrEqual(report.missedBytesMax);
    expect(report.missedBytesMax).toBeLessThanOrEqual(report.total.storedBytes / 32);
    const sizes = records.map(([key, size]) => key.length + size).sort((a, b) => b - a);
    expect(report.largestKeys.map(({ liveBytes }) => liveBytes)).toEqual(sizes.slice(0, 3));
    expect(tallied(records, { limit: 1 }, 64).missedBytesMax).toBe(0);
  });
});

it("a tally that has to count again says so in its progress and its report", () => {
  const tally = new UsageTally({ prefix: bytes(""), depth: 1, limit: 1, largestKeys: 0 }, 2);
  const add = (key: string, storedBytes: number) =>
    tally.add({ key: bytes(key), valueBytes: 1, storedBytes, isLive: false });
  add("a", 9);
  add("b", 2);
  expect(tally.progress(0.5)).toBe(0.5);
  add("c", 1);
  expect([tally.progress(0.5), tally.endPass(1), tally.progress(0.5)]).toEqual([0.25, undefined, 0.75]);
  for (const key of "ab") add(key, 2);
  expect(tally.endPass(1)).toMatchObject({ more: true, missedBytesMax: 0, total: { historyBytes: 4, keys: 0 } });
});

it("a tally orders equal prefixes by name, and has more only beyond its limit", () => {
  const records: Sized[] = [
    ["b", 1],
    ["c", 1],
    ["a", 1],
  ];
  const reports = [2, 3].map((limit) => tallied(records, { limit }));
  expect(reports.map(({ rows, more }) => `${rows} ${more}`)).toEqual(["a=1,b=1 true", "a=1,b=1,c=1 false"]);
  expect(tallied([["k".repeat(1024), 1]]).largestKeys[0]?.truncated).toBe(false);
});
