import { describe, expect, it, vi } from "vitest";
import { framedLength, type ChunkRequest } from "../src/backend/query/chunk-reader.js";
import type { RangePiece } from "../src/index.js";
import { ChunkScan } from "../src/read/chunk-scan.js";
import { ReadBudget, defaultReadMemory } from "../src/read/read-budget.js";

const usual = {
  keys: 3000,
  limit: 1e9,
  recordBytes: 2000,
  isInline: false,
  mayReadAhead: true,
  needsValues: false,
  rowsMax: 1000,
};

/** A scan above an index and a pool that only pretend to read. */
function begin(other: Partial<typeof usual> = {}) {
  const { keys, limit, recordBytes, isInline, mayReadAhead, needsValues, rowsMax } = { ...usual, ...other };
  const requests: ChunkRequest[] = [];
  const open = new Set<object>();
  const chunks: RangePiece[] = [];
  const seen = { openMax: 0 };
  function* locate({ start }: { start: string }) {
    for (let rowId = start === "" ? 1 : Number.parseInt(start, 10) + 1; rowId <= keys; rowId++)
      yield { key: `${rowId}`, rowId };
  }
  const read = (request: ChunkRequest) => {
    requests.push(request);
    seen.openMax = Math.max(seen.openMax, open.add(request).size);
    const lengths = "rows" in request ? request.rows.slice(0, rowsMax).map(() => recordBytes) : [];
    const bytes = needsValues ? new Uint8Array(lengths.length * framedLength(recordBytes)) : undefined;
    const drop = () => void open.delete(request);
    return { wait: () => {}, drop, take: () => drop() ?? { lengths, bytes } };
  };
  const [verifyLocated, waitFor] = [vi.fn(), vi.fn()];
  const parts = {
    view: { locate, backend: { queryCounts: { lookups: 0, scannedRows: 0 }, verifyLocated } },
    pool: { read, isInline, mayReadAhead, waitForPreload() {}, chunkBytes: () => 8000 },
    pace: new ReadBudget(defaultReadMemory),
    revision() {},
  };
  const sink = { take: (chunk: RangePiece) => void chunks.push(chunk), waitFor };
  const options = { limit, expectedRows: keys, recordBytes: 2000, sink, needsValues: () => needsValues };
  const scan = new ChunkScan(parts as never, { start: "", end: undefined }, options);
  const steps = scan.run();
  const finish = (): number => {
    for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
  };
  return { scan, steps, finish, requests, open, pieces: chunks, seen, verifyLocated, waitFor };
}

describe("the plan of a scan in pieces", () => {
  it("reads the index ahead every 1,024 keys, up to the limit, and waits for each read once", () => {
    const { finish, requests, waitFor, open, scan } = begin({ limit: 2500 });
    expect([finish(), scan.rest, scan.recordBytes, open.size]).toEqual([2500, undefined, 2003, 0]);
    expect(requests.filter(({ kind }) => kind === "index")).toEqual([
      { kind: "index", start: "", keys: 2048 },
      { kind: "index", start: "1024\0", keys: 1476 },
      { kind: "index", start: "2048\0", keys: 452 },
    ]);
    expect(waitFor).toHaveBeenCalledTimes(20 + 3);
  });

  it.each([
    [{}, 128, 8],
    [{ isInline: true }, 16, 8],
    [{ mayReadAhead: false }, 128, 1],
  ])("with %j asks for %d lengths at a time, and for %d pieces ahead", (other, rows, ahead) => {
    const { finish, pieces: chunks, seen } = begin(other);
    finish();
    expect([chunks[0], seen.openMax - 1]).toEqual([{ count: rows, length: rows * 2003, records: [] }, ahead]);
  });

  it("cuts records into even pieces, asks again for those that did not fit, and verifies each", () => {
    const { finish, requests, pieces: chunks, verifyLocated } = begin({ keys: 8, needsValues: true, rowsMax: 3 });
    finish();
    const rows = [[1, 2, 3, 4], [5, 6, 7, 8], [4], [8]];
    expect(requests.slice(1)).toEqual(rows.map((some) => ({ kind: "records", rows: some, bytesMax: 12_000 })));
    expect(chunks.map(({ records }) => records.map(({ byteOffset }) => byteOffset))).toEqual([
      [3, 2006, 4009],
      [3],
      [3, 2006, 4009],
      [3],
    ]);
    expect(verifyLocated.mock.calls.map(([, { rowId }]) => rowId)).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  });

  it.each([
    [1020, 128, "128\0"],
    [1021, 200, undefined],
  ])("goes on after records of %d bytes up to key %d", (recordBytes, count, start) => {
    const { finish, scan } = begin({ keys: 200, recordBytes, mayReadAhead: false });
    expect([finish(), scan.rest?.start]).toEqual([count, start]);
  });

  it("drops what it has asked for when it is given up", () => {
    const { steps, open } = begin();
    steps.next();
    steps.next();
    expect(open.size).toBe(9);
    steps.return(0);
    expect(open.size).toBe(0);
  });
});
