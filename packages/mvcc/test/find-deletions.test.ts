import { describe, expect, it, vi } from "vitest";
import type { Write } from "../src/index.js";
import type { Latin1Span } from "../src/record/key-range.js";
import { deletesMany, findDeletions } from "../src/write/find-deletions.js";
import { bytes } from "./support/open.js";

const span = (start: string, end?: string) =>
  ({
    kind: "delete",
    range: { kind: "span", start: bytes(start), end: end === undefined ? undefined : bytes(end) },
  }) as Write;
const put = (key: string) => ({ kind: "put", key: bytes(key), value: bytes("") }) as Write;
const leased = (lease: bigint) => ({ kind: "delete-leased", lease }) as Write;
const one = { kind: "delete", range: { kind: "key", key: bytes("a") } } as Write;

/** The keys are "1000", "1001" and so on, and every lease has all of them. Each costs 204 bytes. */
function find(writes: Write[], { count = 1, bytesMax = 1e9 } = {}) {
  const all = Array.from({ length: count }, (_, i) => `${1000 + i}`);
  const keys = ({ start }: Pick<Latin1Span, "start">) => all.filter((key) => key >= start).map(bytes);
  const view = {
    indexingSteps() {},
    keys,
    leasedKeys: (_: unknown, start: string) => keys({ start }),
    count: (rest: Latin1Span) => keys(rest).length,
    find: vi.fn(() => ({ rowId: 5, createRevision: 3 })),
  };
  const check = vi.fn();
  const steps = findDeletions(view as never, writes, bytesMax, check);
  for (let pauses = 0; ; pauses++) {
    const { done, value } = steps.next();
    if (done) return { deletions: value, pauses, checks: check.mock.calls.length, looked: view.find.mock.calls.length };
  }
}

describe("the search for the keys that a write deletes", () => {
  it("is for spans and leases only", () => {
    expect([span("a"), leased(1n), one, put("a")].map(deletesMany)).toEqual([true, true, false, false]);
  });

  it.each<[string, Write[], number[]]>([
    ["spans that touch", [span("b", "c"), span("a", "b"), span("c")], [0, 1, 2]],
    ["spans that overlap", [span("b"), span("a", "c"), span("z")], [0]],
    ["a span over a put, and one beside it", [put("b"), span("a", "c"), span("d", "e")], [2]],
    ["one key, and an empty span", [one, span("c", "c")], []],
    ["leases, and a span after them", [leased(1n), leased(2n), leased(1n), span("a")], [0, 1]],
    ["a lease after a put", [put("a"), leased(1n)], []],
    ["a lease after a new revision", [{ kind: "next-revision" }, leased(1n)], [1]],
    ["a span after 256 puts", [...Array(256).fill(put("a")), span("b")], [256]],
    ["a span after 257 puts", [...Array(257).fill(put("a")), span("b")], []],
  ])("covers only what earlier writes cannot change: %s", (_, writes, positions) => {
    expect([...(find(writes).deletions?.keys() ?? [-1])]).toEqual(positions);
  });

  it.each([
    [334, 0],
    [335, 1],
    [700, 2],
  ])("finds %d keys with %d pauses, and checks the store after each", (count, pauses) => {
    for (const write of [span("1"), leased(1n)]) {
      const { deletions, ...steps } = find([write], { count });
      expect([deletions?.get(0)?.length, steps]).toEqual([count, { pauses, checks: pauses + 1, looked: count }]);
      expect(deletions?.get(0)?.[0]).toEqual({ key: bytes("1000"), rowId: 5, createRevision: 3 });
    }
  });

  it.each<[Write, number, number, boolean]>([
    [span("1"), 400 * 204, 400, true],
    [span("1"), 336 * 204 + 64 * 200, 398, false],
    [span("1"), 336 * 204 + 64 * 200 - 1, 336, false],
    [leased(1n), 340 * 204, 340, false],
  ])("gives up as soon as it knows that 400 keys do not fit (%#)", (write, bytesMax, looked, fits) => {
    const found = find([write], { count: 400, bytesMax });
    expect([found.looked, found.deletions !== undefined]).toEqual([looked, fits]);
  });
});
