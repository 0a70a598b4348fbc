import { ByteSlab } from "@quorate/common/internal";
import { describe, expect, it, vi } from "vitest";
import { Partitions } from "../src/backend/format/partitions.js";
import { BackendView } from "../src/read/backend-view.js";
import { Block } from "../src/record/block.js";
import { spanContains, type Latin1Span } from "../src/record/key-range.js";
import { encodeRecord } from "../src/record/record.js";
import { bytes } from "./support/open.js";

const all = Array.from({ length: 400 }, (_, i) => `${i}`.padStart(3, "0"));
const everything = { start: "", end: undefined };
const slab = new ByteSlab();
const recordOf = (key: string) =>
  encodeRecord(slab, bytes(key), bytes(""), { createRevision: 1, modRevision: 1, version: 1 } as never);

/** Four fences of 100 keys, above a reader that notes its queries, and a cache that has nothing. */
function open() {
  const queries: string[] = [];
  const ask = (span: Latin1Span, limit?: number) => {
    queries.push(`${span.start.replace("\0", "+")}-${span.end ?? ""}${limit === undefined ? "" : `:${limit}`}`);
    return all.filter((key) => spanContains(span, key)).slice(0, limit);
  };
  const reader = {
    verifyCount: () => {},
    count: (span: Latin1Span) => ask(span).length,
    volume: (span: Latin1Span) => ({ keys: ask(span).length, bytes: 1 }),
    keys: (span: Latin1Span, limit: number) => ask(span, limit).map((key) => ({ key })),
    latest: (span: Latin1Span, limit: number) => new Block(Buffer.concat(ask(span, limit).map(recordOf))),
    countChanges: (first: number, last: number) => [{ key: "a", change: last - first + 1 }],
    meta: vi.fn(),
    recordBytesRead: 0,
  };
  const partitions = new Partitions(["", "100", "200", "300"].map((key) => ({ key, count: 100 })));
  const blocks = { forWholeRead: vi.fn(), forPartialRead: vi.fn() };
  const view = new BackendView({ reader, partitions, blocks } as never, { revision: 1 as never, lastRowId: 0 });
  return { view, queries, blocks, reader };
}

describe("the queries of a view of the file", () => {
  it.each<[string, string | undefined, number, number, string]>([
    ["100", "300", 200, 200, ""],
    ["150", "250", 100, 100, "150-200 200-250 150-250"],
    ["050", "201", 151, 200, "050-100 200-201"],
    ["301", undefined, 99, 99, "301- 301-"],
  ])("count %s to %s as %d keys, estimate %d, and ask only about the ends", (start, end, count, estimate, asked) => {
    const { view, queries } = open();
    expect([view.count({ start, end }), view.estimateCount({ start, end }), queries.join(" ")]).toEqual([
      count,
      estimate,
      asked,
    ]);
  });

  it("take the volume of whole fences from their counts and first keys", () => {
    const { view, queries } = open();
    expect([view.volume({ start: "050", end: undefined }), view.volume({ start: "050", end: "150" })]).toEqual([
      { keys: 350, bytes: 602 },
      { keys: 100, bytes: 1 },
    ]);
    expect(queries).toEqual(["050-100", "300-", "050-150"]);
    expect([undefined, "250", "050"].map((end) => view.approximateKeyBefore(end))).toEqual(["200", "100", ""]);
  });

  it("read keys in pieces that grow fourfold up to 512, and ask for one key once until the file changes", () => {
    const { view, queries, reader } = open();
    expect([...view.keys(everything, 10)]).toHaveLength(400);
    expect(queries).toEqual(["-:10", "009+-:40", "049+-:160", "209+-:512"]);
    for (const key of "aab") view.find(bytes(key));
    view.lastRowId++;
    view.find(bytes("b"));
    expect(reader.meta).toHaveBeenCalledTimes(3);
  });

  it.each<[string, number, number, number, string, number[], number[][]]>([
    ["whole fences", 1, 200, 1e9, "-100:100 100-200:100", [0, 1], []],
    ["part of a fence", 1, 160, 1e9, "-100:100 100-200:60", [0], [[1, 50]]],
    ["up to a number of bytes", 1, 200, 1, "-100:100", [0], []],
    ["large records", 2 ** 15, 101, 1e9, "-100:64 063+-100:37 100-200:1", [], []],
  ])("read %s", (_, averageRecordBytes, limit, bytesMax, asked, whole, parts) => {
    const { view, queries, blocks } = open();
    view.averageRecordBytes = averageRecordBytes;
    view.first([], everything, { limit, bytesMax });
    expect([queries.join(" "), blocks.forWholeRead.mock.calls.flat(), blocks.forPartialRead.mock.calls]).toEqual([
      asked,
      whole,
      parts,
    ]);
  });

  it.each([
    [1, [512 * 256, 512 * 256]],
    [500, [512 * 500, 512 * 500]],
    [2 ** 13, [256 * 1024, 256 * 1024, 256 * 1024]],
  ])("count the changes of records of %d bytes in steps that cost %j", (averageRecordBytes, costs) => {
    const { view } = open();
    view.averageRecordBytes = averageRecordBytes;
    const steps = view.changeSince(everything, 1, 513);
    expect([...costs, 0].map(() => steps.next().value)).toEqual([...costs, 513]);
  });
});
