import type { FakeStream } from "@quorate/api/test/fake-call";
import { describe, expect, it } from "vitest";
import type { Harness } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const everything = { key: "\0", rangeEnd: "\0" };
const keys = 4000;
const keyOf = (i: number): string => `k${String(i).padStart(5, "0")}`;

/** Every key has the same value at the same revision or a neighbouring one: 100 keys in a transaction. */
async function fill(harness: Harness, value: string): Promise<void> {
  for (let from = 0; from < keys; from += 100) {
    const success = Array.from({ length: 100 }, (_, i) => ({
      request: { kind: "requestPut", value: { key: keyOf(from + i), value } },
    }));
    harness.begin("KV/Txn", { success });
  }
  await harness.settle();
}

type Kv = { key: string; value: string };
const kvsOf = (message: PlainMessage): readonly Kv[] => message.kvs as unknown as readonly Kv[];

function chunksOf(call: FakeStream): PlainMessage[] {
  return call.take().map((message) => decodeResponse("KV/RangeStream", message).rangeResponse as PlainMessage);
}

/** A stream whose client has taken a first piece and no more. */
async function stalledStream(harness: Harness): Promise<FakeStream> {
  await fill(harness, "x".repeat(1000));
  const call = harness.stream(pathOf("KV/RangeStream"), encodeRequest("KV/RangeStream", everything), { room: 1000 });
  await harness.settle();
  return call;
}

describe("Range over many keys", () => {
  const orders = [
    { title: "in key order", request: {} },
    { title: "descending", request: { sortOrder: 2 } },
    { title: "by value", request: { sortOrder: 1, sortTarget: 4 } },
    { title: "keys only", request: { keysOnly: true } },
    { title: "filtered", request: { minModRevision: 1n } },
  ];
  it.each(orders)("answers $title as of one revision while others write, and lets them", async ({ title, request }) => {
    const harness = await mustStart();
    await fill(harness, "old".repeat(50));
    const reading = harness.begin("KV/Range", { ...everything, serializable: true, ...request });
    expect(reading.isOver).toBe(false); // it is read in slices
    const writing = harness.begin("KV/DeleteRange", { key: keyOf(keys - 500), rangeEnd: "\0" });
    const touched = harness.begin("KV/Put", { key: keyOf(0), value: "new" });
    for (let timers = 0; !writing.isOver; timers++) {
      if (timers > 100) throw new Error("the write does not get through");
      await harness.clock.step();
    }
    await harness.settle();
    const response = responseOf("KV/Range", reading);
    if (!("ok" in response)) throw new Error("refused");
    expect([response.ok.count, kvsOf(response.ok).length, response.ok.more]).toEqual([BigInt(keys), keys, false]);
    const wanted = title === "keys only" ? "" : "old".repeat(50);
    expect(kvsOf(response.ok).filter(({ value }) => value !== wanted)).toEqual([]);
    const inOrder = kvsOf(response.ok).map(({ key }) => key);
    if (title === "descending") inOrder.reverse();
    expect(inOrder).toEqual(Array.from({ length: keys }, (_, i) => keyOf(i)));
    expect(touched.status?.code).toBe(0);
    expect(await harness.must("KV/Range", { ...everything, countOnly: true })).toMatchObject({ count: 3500n });
  });

  it("is not cut off while it gets on, and ends when its caller has gone", async () => {
    let turnMs = 0;
    const harness = await mustStart({ turnMs: () => turnMs, options: { scheduling: { budgetMs: 0.2 } } });
    await fill(harness, "x".repeat(2000));
    turnMs = 1000;
    const begin = () => harness.begin("KV/Range", { ...everything, serializable: true });
    const slow = begin();
    const left = begin();
    await harness.advance(10_000);
    expect([slow.isOver, left.isOver]).toEqual([false, false]);
    left.cancel();
    await harness.advance(10_000);
    expect([harness.member.api.pending, harness.member.api.pendingProposals]).toEqual([1, 0]);
    await harness.advance(30_000);
    expect(slow.status).toEqual({ code: 0, message: "" });
  });

  it("is read in turn with others, and none waits for one that is cancelled", async () => {
    let turnMs = 0;
    const harness = await mustStart({ turnMs: () => turnMs });
    for (let i = 0; i < 40; i++) await harness.must("KV/Put", { key: keyOf(i), value: "x".repeat(500_000) });
    turnMs = 10;
    const begin = () => harness.begin("KV/Range", { ...everything, serializable: true });
    const calls = Array.from({ length: 5 }, begin);
    await harness.advance(50);
    calls[1]?.cancel();
    await harness.advance(400);
    calls[2]?.cancel();
    expect(calls.map(({ status }) => status?.code)).toEqual([undefined, 1, 1, undefined, undefined]);
    await harness.advance(10_000);
    expect(calls.map(({ status }) => status?.code)).toEqual([0, 1, 1, 0, 0]);
    expect([harness.member.api.pending, harness.member.core.memoryUse().rangeBytes]).toEqual([0, 0]);
  });

  it("is given up with the member", async () => {
    const harness = await mustStart({ options: { scheduling: { budgetMs: 0.1 } } });
    await fill(harness, "x".repeat(1000));
    const reading = harness.begin("KV/Range", { ...everything, serializable: true });
    await harness.stop();
    expect(reading.status).toEqual({ code: 14, message: "etcdserver: server stopped" });
  });
});

describe("RangeStream over many keys", () => {
  it("sends no more than its client takes, as of one revision", async () => {
    const harness = await mustStart();
    const call = await stalledStream(harness);
    const chunks = chunksOf(call);
    const stalled = call.sentMessages;
    expect(call.isOver).toBe(false);
    await harness.must("KV/DeleteRange", everything);
    expect(call.sentMessages).toBe(stalled);
    for (let step = 0; !call.isOver && step < 100; step++) {
      call.drain();
      await harness.settle();
      chunks.push(...chunksOf(call));
    }
    expect(call.status).toEqual({ code: 0, message: "" });
    expect(chunks.flatMap((chunk) => kvsOf(chunk).map(({ key }) => key))).toEqual(
      Array.from({ length: keys }, (_, i) => keyOf(i)),
    );
    const last = chunks.at(-1) as PlainMessage;
    expect(last).toMatchObject({ count: BigInt(keys), more: false, header: { revision: 41n } });
    for (const chunk of chunks.slice(0, -1)) expect([chunk.header, chunk.count]).toEqual([undefined, 0n]);
  });

  it("sorts an answer of one chunk as Range does, which looks no further than its limit", async () => {
    const harness = await mustStart();
    await fill(harness, "v");
    for (let i = 0; i < 20; i++)
      await harness.must("KV/Put", { key: keyOf(i), value: String((i * 7) % 20).padStart(2, "0") });
    const request = { ...everything, limit: 8n, sortTarget: 4 };
    const call = harness.stream(pathOf("KV/RangeStream"), encodeRequest("KV/RangeStream", request));
    await harness.settle();
    const [only, ...others] = chunksOf(call);
    expect([only, others]).toEqual([await harness.must("KV/Range", request), []]);
  });

  it.each([
    { title: "modification", sortTarget: 3, limit: 0n },
    { title: "modification, with a limit", sortTarget: 3, limit: 25n },
    { title: "value", sortTarget: 4, limit: 0n },
  ])("has the order of a plain read in all its chunks, when it is sorted by $title", async ({ sortTarget, limit }) => {
    const harness = await mustStart();
    for (let i = 99; i >= 0; i--) await harness.must("KV/Put", { key: keyOf(i), value: `${(i * 37) % 100}` });
    const request = { ...everything, sortTarget, limit };
    const plain = kvsOf(await harness.must("KV/Range", request));
    const call = harness.stream(pathOf("KV/RangeStream"), encodeRequest("KV/RangeStream", request));
    await harness.settle();
    const chunks = chunksOf(call);
    expect(chunks.length).toBeGreaterThan(1);
    expect(plain.map(({ key }) => key)).not.toEqual(plain.map(({ key }) => key).sort());
    expect(chunks.flatMap(kvsOf)).toEqual(plain);
  });

  it("forgets a stream whose client has gone", async () => {
    const harness = await mustStart();
    const call = await stalledStream(harness);
    expect(harness.member.api.pending).toBe(1);
    call.cancel();
    await harness.settle();
    expect(harness.member.api.pending).toBe(0);
    await harness.must("KV/Compact", { revision: 41n, physical: true });
  });

  it("stops cleanly while requests wait for a compaction, which the next start finishes", async () => {
    const harness = await mustStart();
    await harness.must("KV/Put", { key: "a" });
    harness.member.state.mvcc.openSnapshot();
    await harness.must("KV/Put", { key: "a" });
    const compaction = harness.begin("KV/Compact", { revision: 3n, physical: true });
    await harness.advance(100);
    const defragmentation = harness.begin("Maintenance/Defragment", {});
    await harness.advance(100);
    await harness.stop();
    expect([harness.fatal, compaction.status?.code, defragmentation.status?.code]).toEqual([[], 14, 14]);
    await harness.start();
    await harness.finished(harness.member.state.mvcc.whenCompacted());
  });

  it("has a compaction wait for it for 30 s in all, although its client keeps reading", async () => {
    const harness = await mustStart();
    const reader = await stalledStream(harness);
    await harness.must("KV/Put", { key: "z" });
    const compaction = harness.begin("KV/Compact", { revision: 42n, physical: true });
    for (let i = 0; i < 3; i++) {
      await harness.advance(9000);
      reader.drain();
    }
    expect([reader.isOver, compaction.isOver]).toEqual([false, false]);
    await harness.advance(5000);
    expect(reader.status).toEqual({ code: 11, message: "etcdserver: mvcc: required revision has been compacted" });
    expect(compaction.status).toEqual({ code: 0, message: "" });
  });
});
