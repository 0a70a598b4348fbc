import { crc32c } from "@quorate/common/internal/crc32c";
import { describe, expect, it } from "vitest";
import { HashSummary, type HashChunk } from "../../src/backend/query/hash-summary.js";

const chunk = (endRowId: number, other: Partial<HashChunk> = {}): HashChunk => ({
  endRowId,
  crc: 7,
  bytes: 4096,
  isOutdated: false,
  isOneRow: false,
  ...other,
});

/** The pieces of the last pass. They are kept for the next one, as if they had been hashed anew. */
function pass(summary: HashSummary): HashChunk[] {
  const old: HashChunk[] = [];
  summary.begin(1, 0);
  for (let one = summary.takePrevious(); one !== undefined; one = summary.takePrevious()) {
    old.push(one);
    summary.add({ ...one, isOutdated: false });
  }
  summary.end();
  return old;
}

function build(chunks: HashChunk[], bounds: { bytesMax?: number; verifyBytes?: number } = {}): HashSummary {
  const summary = new HashSummary({ bytesMax: 1e6, verifyBytes: 0, ...bounds });
  for (const one of chunks) summary.add(one);
  summary.end();
  return summary;
}

describe("the summary of a hash", () => {
  it("gives its pieces back as they were, over several segments and passes", () => {
    const chunks = Array.from({ length: 2100 }, (_, i) =>
      chunk(i * (2 ** 30 + 1), { crc: i, isOneRow: i % 2 === 0, isOutdated: i % 3 === 0 }),
    );
    const summary = build(chunks);
    expect(pass(summary)).toEqual(chunks);
    expect(pass(summary)).toEqual(chunks.map((one) => ({ ...one, isOutdated: false })));
  });

  it("joins small pieces into one that is outdated if any of them is", () => {
    const row = (endRowId: number, text: string, isOutdated: boolean) =>
      chunk(endRowId, { crc: crc32c(Buffer.from(text)), bytes: text.length, isOneRow: true, isOutdated });
    expect(pass(build([row(1, "ab", true), row(2, "c", false), chunk(3)]))).toEqual([
      chunk(2, { crc: crc32c(Buffer.from("abc")), bytes: 3, isOutdated: true }),
      chunk(3),
    ]);
  });

  it("has a share of its pieces hashed anew in each pass, in turn, without counting those that are outdated", () => {
    const summary = build(
      [1, 2, 3, 4, 5, 6].map((seq) => chunk(seq, { isOutdated: seq === 1 })),
      { verifyBytes: 8192 },
    );
    const outdated = () => pass(summary).flatMap(({ endRowId, isOutdated }) => (isOutdated ? [endRowId] : []));
    expect([outdated(), outdated()]).toEqual([
      [1, 2, 3],
      [4, 5],
    ]);
    summary.add(chunk(7));
    summary.end();
    expect([outdated(), outdated()]).toEqual([[6], [1, 2]]);
  });

  it.each([
    [0, 4096],
    [1e6, 32_000],
    [1e15, 2 ** 30],
  ])("of a store of %d bytes has pieces of up to %d, to fill half of its bound", (storeBytes, bytes) => {
    const summary = build([], { bytesMax: 1000 });
    summary.begin(1, storeBytes);
    expect([summary.fits(bytes), summary.fits(bytes + 1)]).toEqual([true, false]);
  });

  it("notes the removed rows of later compactions only, and counts them against its bound", () => {
    const summary = build([chunk(1), chunk(2)], { bytesMax: 32 });
    summary.begin(5, 0);
    summary.onRowsRemoved(1, 5);
    expect([summary.isTooLarge, build([chunk(1), chunk(2)], { bytesMax: 31 }).isTooLarge]).toEqual([false, true]);
    summary.onRowsRemoved(2, 6);
    expect(summary.isTooLarge).toBe(true);
    const removed = summary.begin(6, 0);
    expect([removed.has(1), removed.has(2), summary.isTooLarge]).toEqual([false, true, false]);
  });
});
