import { type LeaseId, runSteps, type WaitingSteps } from "@quorate/common";
import Database, { type Statement } from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { decodeRecord, type Mvcc, prefixRange, type RangeQuery, type Write } from "../src/index.js";
import { buildPorts, bytes, mustOpen, nextEntry, realClock, removeScratch, text } from "./support/open.js";
import { everything, oneKey, put, remove } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const lease = 7587870152021180417n as LeaseId;
const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => prefix + String(i).padStart(5, "0"));

function putAll(mvcc: Mvcc, keys: readonly string[]): void {
  const transaction = mvcc.begin(nextEntry(mvcc));
  for (const key of keys) transaction.put({ key: bytes(key), value: bytes(`${transaction.revision}`), lease });
  transaction.commit();
}

/** Runs steps to their end, and counts the SQL statements that they run. */
async function measure<T>(steps: WaitingSteps<T>) {
  const db = new Database(":memory:");
  const prototype = Object.getPrototypeOf(db.prepare("SELECT 1")) as Statement;
  db.close();
  const [reads, writes] = [vi.spyOn(prototype, "get"), vi.spyOn(prototype, "run")];
  for (let [count, readsMax] = [1, 0]; ; count++) {
    reads.mockClear();
    const step = steps.next();
    readsMax = Math.max(readsMax, reads.mock.calls.length);
    if (step.done === true) return { result: step.value, steps: count, readsMax, writes: writes.mock.calls.length };
    if (typeof step.value === "function") await new Promise<void>(step.value as never);
  }
}

async function read(mvcc: Mvcc, query: RangeQuery) {
  const snapshot = mvcc.openSnapshot({ oldest: query.revision });
  const records: Uint8Array[] = [];
  const cost = await measure(snapshot.range(query, (found) => records.push(...found)));
  snapshot.close();
  return { ...cost, keys: records.map((record) => text(decodeRecord(record).key)) };
}

describe("a range takes short steps", () => {
  it("through long histories", async () => {
    const mvcc = mustOpen();
    putAll(mvcc, names("k", 400));
    const { revision } = mvcc;
    for (let i = 0; i < 8; i++) putAll(mvcc, names("k", 400));
    await mvcc.flush();
    const { keys, readsMax } = await read(mvcc, { range: everything, revision });
    expect(keys).toEqual(names("k", 400));
    expect(readsMax).toBeLessThan(700);
    await mvcc.close();
  });

  it("through the writes of its own transaction", async () => {
    const mvcc = mustOpen();
    const snapshot = mvcc.openSnapshot({});
    const value = bytes(names("v", 5000).join());
    // No key can lie between these, so the stored keys cause no pause.
    for (let i = 0; i < 100; i++) snapshot.put({ key: bytes(`k${"\0".repeat(i)}`), value, lease: undefined });
    const { steps } = await measure(snapshot.scan(everything, { keysOnly: false }, () => true));
    expect(steps).toBeGreaterThan(10);
    snapshot.close();
    await mvcc.close();
  });

  it("past older tombstones, and misses no key that was deleted later", async () => {
    const mvcc = mustOpen();
    const all = names("k", 8000);
    putAll(mvcc, all);
    remove(mvcc, everything);
    const alive = all.filter((_, i) => i > 6900 || i === 1024);
    putAll(mvcc, alive);
    const { revision } = mvcc;
    remove(mvcc, everything);
    await mvcc.flush();
    const { keys, readsMax } = await read(mvcc, { range: everything, revision });
    expect(keys).toEqual(alive);
    expect(readsMax).toBeLessThan(700);
    const sparse = await read(mvcc, { range: { kind: "span", start: bytes("k"), end: bytes("k069") }, revision });
    expect(sparse.keys).toEqual(["k01024"]);
    expect(sparse.steps).toBeGreaterThan(1);
    await mvcc.close();
  });

  it("through a write buffer that is not in key order yet", async () => {
    const mvcc = mustOpen();
    putAll(mvcc, names("k", 4000));
    const query = { range: everything, countOnly: true };
    expect(await read(mvcc, query)).toMatchObject({ result: { count: 4000 }, steps: 4 });
    expect(await read(mvcc, query)).toMatchObject({ result: { count: 4000 }, steps: 1 });
    await mvcc.close();
  });
});

describe.each<Write>([
  { kind: "delete", range: prefixRange("k") },
  { kind: "delete-leased", lease },
])("a write of kind $kind", (write) => {
  it.each([2000, 5000])("deletes %i keys in short steps and with few statements", async (count) => {
    const mvcc = mustOpen({ transactionBytes: 1_000_000 }, buildPorts({ clock: realClock }));
    putAll(mvcc, names("k", count));
    put(mvcc, "z", "stays");
    await mvcc.flush();
    mvcc.evictCaches();
    const parts: number[] = [];
    const cost = await measure(mvcc.write(nextEntry(mvcc), [write], { onPart: ({ length }) => parts.push(length) }));
    expect(cost.result.counts).toEqual([count]);
    expect(parts).toEqual(count === 2000 ? [] : [4096, 904]);
    expect(cost.readsMax).toBeLessThan(700);
    expect(cost.writes).toBeLessThan(count / 20);
    await mvcc.flush();
    expect(mvcc.range({ range: everything }).records).toEqual(mvcc.range({ range: oneKey("z") }).records);
    await mvcc.close();
  });

  it("changes nothing when it is abandoned, or the store is closed, while it looks up its keys", async () => {
    const mvcc = mustOpen();
    putAll(mvcc, names("k", 1000));
    const abandoned = mvcc.write(nextEntry(mvcc), [write]);
    expect(abandoned.next().done).toBe(false);
    abandoned.return(undefined as never);
    const closed = mvcc.write(nextEntry(mvcc), [write]);
    closed.next();
    expect(mvcc.keyCount()).toBe(1000);
    await mvcc.close();
    expect(() => runSteps(closed as never)).toThrow(expect.objectContaining({ fault: { code: "mvcc/closed" } }));
  });
});

it("keeps a key that lies among deleted ones", async () => {
  const mvcc = mustOpen();
  putAll(mvcc, names("k", 600));
  await mvcc.flush();
  for (const key of names("k", 600)) if (key !== "k00300") remove(mvcc, oneKey(key));
  put(mvcc, "k00100+", "new");
  await mvcc.flush();
  expect((await read(mvcc, { range: everything, keysOnly: true })).keys).toEqual(["k00100+", "k00300"]);
  await mvcc.close();
});
