import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { LogIndex } from "@quorate/common";
import { LoneWriter } from "../src/lone-writer.js";
import type { LogTail } from "../src/segment-log.js";
import { SharedBatchesOwner } from "../src/shared-batches.js";
import { createTurnMemory, SharedTurn } from "../src/shared-turn.js";
import type { WalBatch } from "../src/wal.js";
import { WritePlace } from "../src/write-place.js";
import { append, buildEntry, mustOpen, saveSnapshot, temporaryDirectory, text } from "./fixtures.js";

const tail: LogTail = {
  segments: [],
  salt: 1,
  offset: 64,
  chain: 2,
  batchNumber: 3,
  lastIndex: 0 as LogIndex,
  metadata: new Uint8Array(0),
  state: new Uint8Array([7, 8]),
  snapshot: undefined,
};
const lone = { entries: [buildEntry(1)], mustSync: true };

function build(segment: { descriptor: number; roomUpTo: number }) {
  const memory = createTurnMemory();
  const said: string[] = [];
  const thread = new SharedTurn(memory);
  const place = new WritePlace(tail);
  const batches = new SharedBatchesOwner({ pendingBytesMax: 1 << 20 }, () => {});
  const writer = new LoneWriter({ directory: "/log" }, tail, {
    turn: new SharedTurn(memory),
    flush: () => said.push("flushed"),
  });
  const leave = (): void => thread.leave(place, { ...segment, sequence: 1, firstIndex: 1 as LogIndex });
  return { thread, place, batches, writer, leave, said };
}

describe("LoneWriter", () => {
  it("waits until entries come one by one and the disk is fast, and leaves what is large to the thread", () => {
    const { writer } = build({ descriptor: -1, roomUpTo: 0 });
    const asked = (batch: WalBatch = lone, count = 0, hasEntries = count > 0): boolean =>
      writer.isWorthwhile(batch, { count, hasEntries });
    expect([asked(), asked(), asked(), asked()]).toEqual([false, false, false, false]);
    writer.noteSync(0.2);
    expect(asked()).toBe(true);
    expect(asked({ entries: [buildEntry(1, "x".repeat(40_000))], mustSync: true })).toBe(false);
    writer.noteSync(5000);
    expect(asked()).toBe(true);
    expect(asked(lone, 1, false)).toBe(false);
    expect(asked()).toBe(true);
    expect(asked(lone, 1)).toBe(false);
    expect([asked(), asked(), asked()]).toEqual([false, false, true]);
    expect(asked({ entries: [buildEntry(1), buildEntry(2)], mustSync: true })).toBe(false);
    expect([asked(), asked(), asked()]).toEqual([false, false, true]);
    for (let i = 0; i < 20; i++) writer.noteSync(3);
    expect(asked()).toBe(false);
  });

  it.each([
    { sizes: [8, 8, 8, 8, 7], written: [false, false, true, true, false] },
    { sizes: [3, 5, 3, 5], written: [false, false, false, false] },
    { sizes: [33, 33, 33, 33], written: [false, false, false, false] },
  ])("writes for a few clients only while all come together: batches of $sizes", ({ sizes, written }) => {
    const { writer } = build({ descriptor: -1, roomUpTo: 0 });
    writer.noteSync(0.2);
    const batches = sizes.map((length) => ({ ...lone, entries: Array.from({ length }, (_, i) => buildEntry(i + 1)) }));
    expect(batches.map((batch) => writer.isWorthwhile(batch, { count: 0, hasEntries: false }))).toEqual(written);
  });

  it.each([
    { disk: "quick, on a busy machine", syncs: [0.3, 1.5, 2.5], isWritten: true },
    { disk: "always slow", syncs: [1.2, 1.5, 1.3], isWritten: false },
  ])("tells a disk that is $disk", ({ syncs, isWritten }) => {
    const { writer } = build({ descriptor: -1, roomUpTo: 0 });
    const asked = (): boolean => writer.isWorthwhile(lone, { count: 0, hasEntries: false });
    writer.noteSync(0.2);
    for (let i = 0; i < 30; i++) {
      for (const ms of syncs) writer.noteSync(ms);
      asked();
    }
    expect(asked()).toBe(isWritten);
  });

  it("leaves the batch where it is while the thread is at work, and where the segment has no room", () => {
    const { writer, batches, leave } = build({ descriptor: -1, roomUpTo: 70 });
    batches.add(lone);
    expect(writer.write(batches, 1)).toBeUndefined();
    leave();
    expect(writer.write(batches, 1)).toBeUndefined();
    expect(batches.take()).toMatchObject({ appends: 1, mustSync: true });
  });

  it("lets messages leave before it waits for the disk, and names the file when that fails", () => {
    const { writer, batches, leave, said } = build({ descriptor: 2 ** 30, roomUpTo: 9000 });
    batches.add(lone);
    leave();
    expect(() => writer.write(batches, 1)).toThrow(/wal\/io file=\/log\/0{15}1-0{15}1\.wal operation=write/);
    expect(said).toEqual(["flushed"]);
  });
});

describe("a log that is written by its owner and its thread in turns", () => {
  it("repeats the last snapshot in a new segment, also one that came right after a lone entry", async () => {
    const settings = {
      directory: `${temporaryDirectory()}/wal`,
      thread: true,
      segmentBytesMax: 300_000,
      segmentsKept: 1,
    };
    const { wal } = await mustOpen(settings);
    await saveSnapshot(wal, 0, "old");
    for (let index = 1; index <= 40; index++) {
      await append(wal, [buildEntry(index)]);
      await new Promise((resolve) => setTimeout(resolve, 2)); // the thread falls asleep
    }
    await Promise.all([append(wal, [buildEntry(41)]), saveSnapshot(wal, 41, "new")]);
    await append(wal, [buildEntry(42, "x".repeat(300_000))]);
    await wal.close();
    const { wal: again, recovered } = await mustOpen(settings);
    await again.close();
    expect(text(recovered.snapshot?.data)).toBe("new");
    expect(recovered.entries.map(({ index }) => index)).toEqual([42]);
  });

  it("has everything in order when it is opened again, across segments", async () => {
    // Pauses let the thread fall asleep; bursts and large entries are its own.
    const step = fc.record({
      pauseMs: fc.constantFrom(0, 0, 0, 1, 25),
      appends: fc.constantFrom(1, 1, 1, 2, 9),
      bytes: fc.constantFrom(10, 300, 40_000),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 5, maxLength: 60 }), async (steps) => {
        const settings = { directory: `${temporaryDirectory()}/wal`, thread: true, segmentBytesMax: 300_000 };
        const { wal } = await mustOpen(settings);
        const lengths: number[] = [];
        for (const { pauseMs, appends, bytes } of steps) {
          if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
          const waiting: Promise<void>[] = [];
          for (let i = 0; i < appends; i++) {
            lengths.push(bytes);
            waiting.push(append(wal, [buildEntry(lengths.length, "x".repeat(bytes))]));
          }
          await Promise.all(waiting);
        }
        await wal.close();
        const { wal: again, recovered } = await mustOpen(settings);
        await again.close();
        expect(recovered.repairedBytes).toBe(0);
        expect(recovered.entries.map((entry) => entry.data.length)).toEqual(lengths);
      }),
      { seed: 11, numRuns: 4 },
    );
  }, 60_000);
});
