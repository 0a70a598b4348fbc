import type { FakeStream } from "@quorate/api/test/fake-call";
import { describe, expect, it } from "vitest";
import { memoryWith } from "../support/drawn-limits.js";
import type { Harness, HarnessOptions } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const keys = ["a", "b", "c"];

const send = (stream: FakeStream, kind: string, value: PlainMessage = {}): void =>
  stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind, value } }));

function open(harness: Harness, options: PlainMessage = {}): FakeStream {
  const stream = harness.stream(pathOf("Watch/Watch"));
  send(stream, "createRequest", { key: "a", rangeEnd: "z", prevKv: true, ...options });
  return stream;
}

/** Starts a transaction that writes all keys. */
function write(harness: Harness): void {
  const value = "v".repeat(1000);
  harness.begin("KV/Txn", { success: keys.map((key) => ({ request: { kind: "requestPut", value: { key, value } } })) });
}

/** One line for each event, cancellation and progress response since the last call. */
function received(stream: FakeStream): string[] {
  return stream.take().flatMap((message) => {
    const { created, canceled, compactRevision, header, events } = decodeResponse("Watch/Watch", message);
    if (created) return [];
    if (canceled) return [`canceled, compacted at ${compactRevision}`];
    const changes = events as readonly { kv: PlainMessage; prevKv?: PlainMessage }[];
    if (changes.length === 0) return [`progress ${(header as PlainMessage).revision}`];
    return changes.map(({ kv, prevKv }) => `${kv.key}@${kv.modRevision} after ${prevKv?.modRevision ?? 1}`);
  });
}

const eventsOf = (...revisions: number[]): string[] =>
  revisions.flatMap((revision) => keys.map((key) => `${key}@${revision} after ${revision - 1}`));

async function read(harness: Harness, streams: readonly FakeStream[], times: number, pauseMs: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    for (const stream of streams) stream.drain();
    await harness.advance(pauseMs);
  }
}

const scheduling = { budgetMs: 0.01 };
const littleMemory = { memory: memoryWith({ watchBytes: 1000 }) };

describe.each<[string, NonNullable<HarnessOptions["options"]>]>([
  ["the bound on deliveries for one entry", { scheduling: { ...scheduling, deliveryBytes: 1 } }],
  ["large revisions", { scheduling, memory: memoryWith({ watchRevisionBytes: 500, chunkBytes: 500 }) }],
  ["the memory of all streams", { scheduling, ...littleMemory }],
])("watchers that are postponed by %s", (_, options) => {
  async function start() {
    const harness = await mustStart({ turnMs: () => 1, options });
    const streams = Array.from({ length: 40 }, () => open(harness));
    await harness.advance(100);
    for (const stream of streams) stream.room = 0;
    for (let i = 0; i < 4; i++) write(harness);
    return { harness, streams };
  }

  it("get all events and previous values across compactions, while a new watcher is canceled", async () => {
    const { harness, streams } = await start();
    harness.begin("KV/Compact", { revision: 4n });
    const compaction = harness.begin("KV/Compact", { revision: 5n, physical: true });
    await harness.advance(10);
    expect(await harness.ask("KV/Range", { key: "a", revision: 4n })).toMatchObject({ error: { code: 11 } });
    expect(harness.member.watchHub.lag()).toBeGreaterThan(1);
    const late = open(harness, { startRevision: 3n });
    await read(harness, streams, 20, 100);
    expect(streams.map(received)).toEqual(streams.map(() => eventsOf(2, 3, 4, 5)));
    expect(received(late)).toEqual(["canceled, compacted at 5"]);
    expect(compaction.status?.code).toBe(0);
  });

  it("get a response to each progress request, after their events", async () => {
    const { harness, streams } = await start();
    await harness.must("KV/Compact", { revision: 5n });
    expect(harness.member.watchHub.lag()).toBeGreaterThan(1);
    for (const stream of [...streams, ...streams]) send(stream, "progressRequest");
    await read(harness, streams, 20, 100);
    expect(streams.map(received)).toEqual(streams.map(() => [...eventsOf(2, 3, 4, 5), "progress 5", "progress 5"]));
  });
});

describe("a watcher that lags because of its client", () => {
  async function start() {
    const harness = await mustStart({ options: littleMemory });
    const stream = open(harness);
    stream.room = 0;
    for (let i = 0; i < 40; i++) write(harness);
    await harness.advance(10);
    return { harness, stream, compact: () => harness.begin("KV/Compact", { revision: 41n, physical: true }) };
  }

  it("delays a compaction for ten seconds at most, and is then canceled without a gap", async () => {
    const { harness, stream, compact } = await start();
    const compaction = compact();
    await read(harness, [stream], 9, 1000);
    expect(compaction.isOver).toBe(false);
    await read(harness, [stream], 3, 1000);
    expect(compaction.status?.code).toBe(0);
    const lines = received(stream);
    expect(lines.pop()).toBe("canceled, compacted at 41");
    expect(lines.length).toBeGreaterThan(9 * keys.length);
    expect(lines).toEqual(eventsOf(...Array.from({ length: lines.length / keys.length }, (_, i) => i + 2)));
  });

  it.each([0, 3000])("stops delaying it after three seconds without a read, %i ms of them before", async (beforeMs) => {
    const { harness, compact } = await start();
    await harness.advance(beforeMs);
    const compaction = compact();
    await harness.advance(3500 - beforeMs);
    expect(compaction.status?.code).toBe(0);
  });

  it.each([
    { revision: 41, pauseMs: 1000, isCanceled: false },
    { revision: 41, pauseMs: 2000, isCanceled: true },
    { revision: 4, pauseMs: 59_000, isCanceled: false },
    { revision: 4, pauseMs: 61_000, isCanceled: true },
  ])("has longer when nobody waits for the compaction: %o", async ({ revision, pauseMs, isCanceled }) => {
    const { harness, stream } = await start();
    await harness.must("KV/Compact", { revision: BigInt(revision) });
    await harness.advance(pauseMs);
    await read(harness, [stream], revision, pauseMs);
    expect(received(stream).includes(`canceled, compacted at ${revision}`)).toBe(isCanceled);
  });

  it("gets a grace for each compaction, and delays none that it has passed", async () => {
    const { harness, stream } = await start();
    const compactions = [];
    for (let revision = 6n; revision <= 30n; revision++) {
      compactions.push(harness.begin("KV/Compact", { revision, physical: true }));
      await read(harness, [stream], 1, 1000);
    }
    expect([compactions.at(-8)?.isOver, compactions.at(-1)?.isOver]).toEqual([true, false]);
    await read(harness, [stream], 20, 10);
    expect(received(stream)).toEqual(eventsOf(...Array.from({ length: 40 }, (_, i) => i + 2)));
  });

  it("stops delaying it when its stream ends", async () => {
    const { harness, stream, compact } = await start();
    const compaction = compact();
    await harness.advance(500);
    expect(compaction.isOver).toBe(false);
    stream.cancel();
    await harness.advance(500);
    expect(compaction.status?.code).toBe(0);
  });

  it("has a bounded number of progress requests waiting", async () => {
    const { harness, stream } = await start();
    for (let i = 0; i < 1100; i++) send(stream, "progressRequest");
    await read(harness, [stream], 50, 10);
    expect(received(stream).slice(40 * keys.length)).toEqual(new Array(1024).fill("progress 41"));
  });
});

describe.each([
  { where: "between revisions", bounds: {}, last: ["canceled, compacted at 41"], code: undefined },
  { where: "within a large revision", bounds: { watchRevisionBytes: 500, chunkBytes: 500 }, last: [], code: 14 },
])("a watcher that is paused $where", ({ bounds, last, code }) => {
  it.each([0, 20_000])("is named, and yields to a defragmentation %i ms after the compaction", async (afterMs) => {
    const harness = await mustStart({ options: { memory: memoryWith({ watchBytes: 1000, ...bounds }) } });
    const stream = open(harness);
    stream.room = 0;
    for (let i = 0; i < 40; i++) write(harness);
    await harness.advance(10);
    await harness.must("KV/Compact", { revision: 41n });
    await harness.advance(afterMs);
    expect(stream.isOver).toBe(false);
    const defragmentation = harness.begin("Maintenance/Defragment", {});
    await harness.advance(afterMs === 0 ? 4000 : 1000);
    expect(defragmentation.status?.code).toBe(0);
    expect((await harness.must("Insight/Diagnose", {})).findings).toMatchObject([
      { kind: "slow-client", sentence: expect.stringContaining(stream.peer.remoteAddress) },
    ]);
    await read(harness, [stream], 5, 10);
    expect([received(stream).slice(-1), stream.status?.code]).toEqual([last, code]);
  });
});

it("answers a progress request at each step of a large deletion", async () => {
  const memory = memoryWith({ transactionBytes: 200, watchRevisionBytes: 500, chunkBytes: 500 });
  const harness = await mustStart({ turnMs: () => 1, options: { scheduling, memory } });
  write(harness);
  await harness.advance(500);
  const streams = [open(harness), open(harness, { key: "x" })] as const;
  harness.begin("KV/DeleteRange", { key: "a", rangeEnd: "z", prevKv: true });
  for (let i = 0; i < 100; i++) {
    for (const stream of streams) send(stream, "progressRequest");
    await harness.advance(1);
  }
  await harness.advance(500);
  for (const [index, lines] of streams.map(received).entries()) {
    const before = lines.filter((line) => line === "progress 2");
    const after = new Array(100 - before.length).fill("progress 3");
    expect(lines).toEqual([...before, ...(index === 0 ? eventsOf(3) : []), ...after]);
  }
});
