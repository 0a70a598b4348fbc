import type { FakeUnary } from "@quorate/api/test/fake-call";
import Database from "better-sqlite3";
import { Code } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Harness } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";

// What a request costs is told here in counts: of statements, rows, operations of the disk and bytes. They do not depend on the machine, so a
// statement more for each put fails a test, where a benchmark would only be a little slower. Whoever changes them says why in the commit.

const mustStart = harnesses();
const puts = 1000;
const perTurn = 100;
const turns = puts / perTurn;

type Method = "run" | "get" | "all" | "iterate";
type Counted = Record<Method, (this: { source: string }, ...values: unknown[]) => unknown>;
const methods: readonly Method[] = ["run", "get", "all", "iterate"];
const statements = Object.getPrototypeOf(new Database(":memory:").prepare("SELECT 1")) as Counted;
const originals = Object.fromEntries(methods.map((name) => [name, statements[name]])) as Counted;
const connections = Database.prototype as { exec: (this: unknown, source: string) => unknown };
const originalExec = connections.exec;

/** Statements that ran since the last look, and rows that they changed. */
const ran = new Map<string, number>();
let changedRows = 0;

beforeEach(() => {
  for (const name of methods) {
    statements[name] = function (...values) {
      ran.set(this.source, (ran.get(this.source) ?? 0) + 1);
      const result = originals[name].apply(this, values);
      if (name === "run") changedRows += (result as { changes: number }).changes;
      return result;
    };
  }
  connections.exec = function (source) {
    ran.set(source, (ran.get(source) ?? 0) + 1);
    return originalExec.call(this, source);
  };
});

afterEach(() => {
  for (const name of methods) statements[name] = originals[name];
  connections.exec = originalExec;
});

type Costs = Readonly<{
  /** Statements that ran for requests, and how often. */
  often: Record<string, number>;
  /** How many others ran: for transactions, for the flush, for what is noted with it. */
  others: number;
  rows: number;
  disk: Record<string, number>;
  writtenBytes: number;
}>;

/** What all of this cost, until the member rests again and everything is in its file. */
async function costsOf(harness: Harness, run: () => Promise<void>): Promise<Costs> {
  await harness.advance(2000);
  const disk: Record<string, number> = {};
  harness.disk.failWhen(({ kind }) => {
    disk[kind] = (disk[kind] ?? 0) + 1;
    return undefined;
  });
  ran.clear();
  changedRows = 0;
  const bytesBefore = harness.disk.writtenBytes;
  await run();
  await harness.advance(600);
  const isOften = ([, times]: readonly [string, number]): boolean => times >= perTurn;
  const others = [...ran].filter((one) => !isOften(one)).reduce((sum, [, times]) => sum + times, 0);
  const writtenBytes = harness.disk.writtenBytes - bytesBefore;
  return { often: Object.fromEntries([...ran].filter(isOften)), others, rows: changedRows, disk, writtenBytes };
}

const keyOf = (i: number): string => `key-${String(i).padStart(4, "0")}`;
const value = "v".repeat(256);

/** A thousand requests, a hundred in a turn. */
async function inTurns(harness: Harness, begin: (i: number) => FakeUnary): Promise<void> {
  for (let turn = 0; turn < turns; turn++) {
    const calls = Array.from({ length: perTurn }, (_, i) => begin(turn * perTurn + i));
    await harness.settle();
    for (const call of calls) expect(call.status?.code).toBe(Code.OK);
  }
}

const putEach = (harness: Harness) => () => inTurns(harness, (i) => harness.begin("KV/Put", { key: keyOf(i), value }));

const lookUp = "SELECT seq, mod, created, version, lease IS NOT NULL, l.checksum FROM latest l WHERE key = ?";
const readRecord =
  "SELECT iif(h.main = l.mod AND ifnull((l.checksum - l.seq) % 251 = 0, 1), h.record, x'00') FROM latest l LEFT JOIN history h ON h.seq = l.seq WHERE key = +?";

/** Statements that do not grow with the requests. */
const othersMax = 50;
/** A key, a value of 256 bytes, their lengths, the entry's numbers, and the frame of the log around it. */
const bytesOfPut = 310;
/** The write window takes a whole turn, as it does after the first one of such a load. */
const started = () => mustStart({ options: { segmentBytesMax: 4_194_304, scheduling: { writeWindowMs: 2 } } });

/** What the log may do for ten turns: a write and a sync each. The commit index goes along with the next write, and the last one alone. */
function expectOneSyncPerTurn(costs: Costs): void {
  expect(costs.disk).toEqual({ write: turns + 1, sync: turns });
  expect(costs.writtenBytes).toBeLessThanOrEqual(puts * bytesOfPut + turns * 500);
}

/** Beside those of the changes there are rows for what is noted with a flush. */
function expectRows(costs: Costs, changed: number): void {
  expect(costs.rows).toBeGreaterThanOrEqual(changed);
  expect(costs.rows).toBeLessThanOrEqual(changed + othersMax);
}

describe("a thousand puts", () => {
  it.each([
    ["of ascending new keys take none", 0, false],
    ["of keys that were written before the last start take a look each", 1, true],
    ["of keys that were written lately take none", 1, false],
  ])("%s, and two rows that are written with many others", async (_, before, looks) => {
    const harness = await started();
    if (before > 0) await putEach(harness)();
    if (before > 0 && looks) {
      await harness.stop();
      await harness.start();
    }
    const costs = await costsOf(harness, putEach(harness));
    const looked = looks ? { [lookUp]: puts + 1 } : {};
    expect(costs.often).toEqual(looked);
    expect(costs.others).toBeLessThanOrEqual(othersMax);
    expectRows(costs, 2 * puts);
    expectOneSyncPerTurn(costs);
  });

  it("of one key take a row each, another one every eighth time, and one for all, and none alone", async () => {
    const harness = await started();
    await harness.must("KV/Put", { key: keyOf(5), value });
    const costs = await costsOf(harness, () =>
      inTurns(harness, () => harness.begin("KV/Put", { key: keyOf(5), value })),
    );
    expect(costs.often).toEqual({});
    expect(costs.others).toBeLessThanOrEqual(othersMax);
    expectRows(costs, puts + puts / 8 + 1);
    expectOneSyncPerTurn(costs);
  });
});

describe("a thousand reads", () => {
  const readEach = (harness: Harness) => () =>
    inTurns(harness, (i) => harness.begin("KV/Range", { key: keyOf((i * 7) % puts) }));

  it("of keys that were written lately take no statements, and nothing of the log's disk", async () => {
    const harness = await started();
    await putEach(harness)();
    const costs = await costsOf(harness, readEach(harness));
    expect(costs.often).toEqual({});
    expect(costs.others).toBeLessThanOrEqual(othersMax);
    expect([costs.rows, costs.disk, costs.writtenBytes]).toEqual([0, {}, 0]);
  });

  it("of as many other keys take a statement each, and nothing of the log's disk", async () => {
    const harness = await started();
    await putEach(harness)();
    await harness.stop();
    await harness.start();
    const costs = await costsOf(harness, readEach(harness));
    // Some are in memory by then: what is read often is kept there.
    expect(Object.keys(costs.often)).toEqual([readRecord]);
    expect(costs.often[readRecord]).toBeLessThanOrEqual(puts);
    expect(costs.others).toBeLessThanOrEqual(othersMax);
    expect([costs.rows, costs.disk, costs.writtenBytes]).toEqual([0, {}, 0]);
  });

  it("of the same hundred keys take statements for the first of them only", async () => {
    const harness = await started();
    await putEach(harness)();
    const list = { key: "key", rangeEnd: "kez", limit: 100n };
    const costs = await costsOf(harness, () => inTurns(harness, () => harness.begin("KV/Range", list)));
    expect(costs.often).toEqual({});
    // Three more statements verify the index entries around each count.
    expect(costs.others).toBeLessThanOrEqual(4 * othersMax);
    expect([costs.rows, costs.disk, costs.writtenBytes]).toEqual([0, {}, 0]);
  });
});
