import { crc32c } from "@node-rs/crc32";
import { describe, expect, it } from "vitest";
import { HashSummary, type Piece } from "../../src/body/query/hash-summary.js";

const piece = (endSeq: number, other: Partial<Piece> = {}): Piece => ({
  endSeq,
  crc: 7,
  bytes: 4096,
  isOutdated: false,
  isOneRow: false,
  ...other,
});

/** The pieces of the last pass. They are kept for the next one, as if they had been hashed anew. */
function pass(summary: HashSummary): Piece[] {
  const old: Piece[] = [];
  summary.begin(1, 0);
  for (let one = summary.takeOld(); one !== undefined; one = summary.takeOld()) {
    old.push(one);
    summary.add({ ...one, isOutdated: false });
  }
  summary.end();
  return old;
}

function build(pieces: Piece[], bounds: { bytesMax?: number; verifyBytes?: number } = {}): HashSummary {
  const summary = new HashSummary({ bytesMax: 1e6, verifyBytes: 0, ...bounds });
  for (const one of pieces) summary.add(one);
  summary.end();
  return summary;
}

describe("the summary of a hash", () => {
  it("gives its pieces back as they were, over several segments and passes", () => {
    const pieces = Array.from({ length: 2100 }, (_, i) =>
      piece(i * (2 ** 30 + 1), { crc: i, isOneRow: i % 2 === 0, isOutdated: i % 3 === 0 }),
    );
    const summary = build(pieces);
    expect(pass(summary)).toEqual(pieces);
    expect(pass(summary)).toEqual(pieces.map((one) => ({ ...one, isOutdated: false })));
  });

  it("joins small pieces into one that is outdated if any of them is", () => {
    const row = (endSeq: number, text: string, isOutdated: boolean) =>
      piece(endSeq, { crc: crc32c(Buffer.from(text)), bytes: text.length, isOneRow: true, isOutdated });
    expect(pass(build([row(1, "ab", true), row(2, "c", false), piece(3)]))).toEqual([
      piece(2, { crc: crc32c(Buffer.from("abc")), bytes: 3, isOutdated: true }),
      piece(3),
    ]);
  });

  it("has a share of its pieces hashed anew in each pass, in turn, without counting those that are outdated", () => {
    const summary = build(
      [1, 2, 3, 4, 5, 6].map((seq) => piece(seq, { isOutdated: seq === 1 })),
      { verifyBytes: 8192 },
    );
    const outdated = () => pass(summary).flatMap(({ endSeq, isOutdated }) => (isOutdated ? [endSeq] : []));
    expect([outdated(), outdated()]).toEqual([
      [1, 2, 3],
      [4, 5],
    ]);
    summary.add(piece(7));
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
    const summary = build([piece(1), piece(2)], { bytesMax: 32 });
    summary.begin(5, 0);
    summary.noteRemoved(1, 5);
    expect([summary.isTooLarge, build([piece(1), piece(2)], { bytesMax: 31 }).isTooLarge]).toEqual([false, true]);
    summary.noteRemoved(2, 6);
    expect(summary.isTooLarge).toBe(true);
    const removed = summary.begin(6, 0);
    expect([removed.has(1), removed.has(2), summary.isTooLarge]).toEqual([false, true, false]);
  });
});
