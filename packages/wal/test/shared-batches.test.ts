import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BatchBuffer, batchBufferBytes } from "../src/batch-buffer.js";
import { batchRecordBytes, getUint32, getUint53, recordBytes, recordHeaderBytes } from "../src/format.js";
import { SharedBatchesProducer, SharedBatchesConsumer, type SlotMemory } from "../src/shared-batches.js";
import { buildEntry } from "./fixtures.js";

function build(pendingBytesMax = 1 << 25): {
  owner: SharedBatchesProducer;
  taker: SharedBatchesConsumer;
  receive: () => void;
} {
  const sent: SlotMemory[] = [];
  const owner = new SharedBatchesProducer({ pendingBytesMax }, (memory) => sent.push(memory));
  const taker = new SharedBatchesConsumer(owner.control);
  const receive = (): void => {
    for (const message of sent.splice(0)) taker.setMemory(message);
  };
  return { owner, taker, receive };
}

/** `index=length` of each record of a batch. */
function records(bytes: Uint8Array, used: number): string[] {
  const found: string[] = [];
  for (let at = batchRecordBytes; at < used; at += recordBytes(getUint32(bytes, at + 4))) {
    const length = getUint32(bytes, at + 4);
    const data = bytes.subarray(at + recordHeaderBytes, at + recordHeaderBytes + length);
    const isWhole = data.every((byte) => byte === (length & 127) + 1);
    found.push(`${getUint53(bytes, at + 12)}=${isWhole ? length : "damaged"}`);
  }
  return found;
}

describe("SharedBatches", () => {
  it("hands over every append once and in order, however filling and taking alternate", async () => {
    const anyStep = fc.oneof(
      fc.constant("take" as const),
      fc.oneof({ weight: 20, arbitrary: fc.nat(300) }, { weight: 1, arbitrary: fc.nat(3 * batchBufferBytes) }),
    );
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 40 }), (steps) => {
        const { owner, taker, receive } = build();
        const given: string[] = [];
        const taken: string[] = [];
        let appends = 0;
        let index = 0;
        const take = (): void => {
          const batch = taker.take(receive);
          if (batch === undefined) return;
          expect(batch.appends).toBeGreaterThan(0);
          appends += batch.appends;
          taken.push(...records(batch.bytes, batch.used));
        };
        for (const step of steps) {
          if (step === "take") {
            take();
            continue;
          }
          index += 1;
          const entry = buildEntry(index);
          owner.add({ entries: [{ ...entry, data: new Uint8Array(step).fill((step & 127) + 1) }], mustSync: false });
          given.push(`${index}=${step}`);
        }
        take();
        take();
        expect(taken).toEqual(given);
        expect(appends).toBe(index);
      }),
      { numRuns: 200 },
    );
  });

  it("says whether any of the appends has to be synced, and counts those that carry nothing", () => {
    const { owner, taker, receive } = build();
    owner.add({ entries: [buildEntry(1)], mustSync: false });
    owner.add({ entries: [], mustSync: true });
    owner.add({ entries: [], mustSync: false });
    expect(taker.take(receive)).toMatchObject({ appends: 3, mustSync: true });
    owner.add({ entries: [], mustSync: false });
    expect(taker.take(receive)).toMatchObject({ appends: 1, mustSync: false, used: 0 });
    owner.add({ entries: [], mustSync: false });
    expect(taker.take(receive), "the first slot again").toMatchObject({ mustSync: false });
    expect(taker.take(receive)).toBeUndefined();
  });

  it("changes the signal when the thread is to wake, and does not sleep when it has changed", () => {
    const { owner, taker } = build();
    const { signal } = taker;
    owner.add({ entries: [], mustSync: false });
    owner.wake();
    expect(taker.signal).not.toBe(signal);
    expect(taker.wait(signal, 60_000)).toBe(true);
    expect(taker.wait(taker.signal, 0)).toBe(false);
  });

  it("announces each message once, including that of a new buffer, and none for an append that fits", () => {
    const { owner, taker } = build();
    expect([taker.takeHasMessages(), taker.takeHasMessages()]).toEqual([true, false]);
    owner.add({ entries: [buildEntry(1)], mustSync: true });
    owner.wake();
    expect(taker.takeHasMessages()).toBe(false);
    owner.add({ entries: [buildEntry(2, "x".repeat(batchBufferBytes))], mustSync: true });
    expect(taker.takeHasMessages()).toBe(true);
    const { signal } = taker;
    owner.wakeForMessage();
    expect([taker.takeHasMessages(), taker.takeHasMessages(), taker.signal]).toEqual([true, false, signal + 1]);
  });

  it("keeps what was there when one more would be too much", () => {
    const { owner, taker, receive } = build(2 * batchBufferBytes);
    const large = { ...buildEntry(1), data: new Uint8Array(1.5 * batchBufferBytes).fill(1) };
    owner.add({ entries: [large], mustSync: true });
    expect(() => owner.add({ entries: [large], mustSync: true })).toThrow("wal/too-much-pending");
    expect(taker.take(receive)).toMatchObject({ appends: 1, used: batchRecordBytes + recordBytes(large.data.length) });
    owner.add({ entries: [large], mustSync: true });
    expect(taker.take(receive)).toMatchObject({ appends: 1 });
  });
});

it("wakes the thread once for all appends of one round of acknowledgements, also if one throws", () => {
  const { owner, taker } = build();
  owner.withDeferredWake(() => {});
  const round = (): void => {
    owner.wake();
    owner.wake();
    throw new Error(`signal ${taker.signal}`);
  };
  expect(() => owner.withDeferredWake(round)).toThrow("signal 0");
  owner.withDeferredWake(() => {});
  expect(taker.signal).toBe(1);
  owner.wake();
  expect(taker.signal).toBe(2);
});

it("syncs a snapshot, and refuses a batch whose memory has not arrived", () => {
  const { owner, taker, receive } = build();
  owner.addSnapshot(buildEntry(1));
  expect(taker.take(receive)).toMatchObject({ appends: 1, mustSync: true });
  owner.add({ entries: [{ ...buildEntry(2), data: new Uint8Array(batchBufferBytes) }], mustSync: false });
  const broken = { code: "invariant/broken", message: expect.stringContaining("the memory of a taken batch") };
  expect(() => taker.take(() => {})).toThrow(expect.objectContaining(broken));
});

describe("BatchBuffer", () => {
  const mib = batchBufferBytes;
  function buildBuffer(pendingBytesMax: number) {
    const lengths: number[] = [];
    const buffer = new BatchBuffer(
      { pendingBytesMax },
      (length) => new Uint8Array(lengths[lengths.push(length) - 1] ?? 0),
    );
    /** Data that makes the batch end at this offset. */
    const upTo = (end: number) => ({ ...buildEntry(1), data: new Uint8Array(end - buffer.used - recordBytes(0)) });
    return { buffer, lengths, upTo };
  }

  it("doubles up to its limit, and counts every kind of record", () => {
    const { buffer, lengths, upTo } = buildBuffer(5 * mib);
    buffer.add({ entries: [upTo(mib)], mustSync: true });
    expect(lengths.splice(0, 1)).toEqual([64 * 1024]);
    expect(lengths).toEqual([mib]);
    buffer.addSnapshot(upTo(mib + 24));
    buffer.addMetadata(upTo(2 * mib + 8).data);
    buffer.add({ entries: [], state: upTo(4 * mib + 8).data, mustSync: true });
    const fault = { code: "wal/too-much-pending", pendingBytes: 5 * mib + 8, pendingBytesMax: 5 * mib };
    const head = upTo(5 * mib + 8).data;
    for (const batch of [{ reset: upTo(5 * mib + 8) }, { entries: [{ ...buildEntry(1, ""), head }] }]) {
      expect(() => buffer.add({ entries: [], mustSync: true, ...batch })).toThrow(expect.objectContaining({ fault }));
    }
    expect([lengths, buffer.entries]).toEqual([[mib, 2 * mib, 4 * mib, 5 * mib], 1]);
  });

  it.each([
    [8 * mib, 8 * mib],
    [8 * mib + 8, mib],
  ])("that has held %i bytes keeps %i", (end, kept) => {
    const { buffer, upTo } = buildBuffer(end);
    buffer.addSnapshot(upTo(end));
    buffer.reset();
    expect([buffer.bytes.length, buffer.isEmpty]).toEqual([kept, true]);
  });

  it("refuses a record of 2 GiB whatever its limit is", () => {
    const { buffer } = buildBuffer(2 ** 40);
    const fault = { code: "wal/too-much-pending", pendingBytes: 2 ** 31, pendingBytesMax: 2 ** 31 };
    expect(() => buffer.addMetadata({ length: 2 ** 31 } as Uint8Array)).toThrow(expect.objectContaining({ fault }));
  });
});
