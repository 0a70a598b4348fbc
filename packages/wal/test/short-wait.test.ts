import { describe, expect, it } from "vitest";
import { OtherWork } from "../src/other-work.js";
import { ShortWait } from "../src/short-wait.js";
import type { WalBatch } from "../src/wal.js";
import { buildEntry } from "./fixtures.js";

const lone = { entries: [buildEntry(1)], mustSync: true };

describe("ShortWait", () => {
  it("blocks only for small batches that arrive alone on a fast disk", () => {
    const wait = new ShortWait();
    const asked = (batch: WalBatch = lone, count = 0, hasEntries = count > 0): boolean =>
      wait.isWorthwhile(batch, { count, hasEntries });
    expect([asked(), asked(), asked(), asked()]).toEqual([false, false, false, false]);
    wait.noteSync(0.2);
    expect(asked()).toBe(true);
    expect(asked({ entries: [buildEntry(1, "x".repeat(40_000))], mustSync: true })).toBe(false);
    wait.noteSync(5000);
    expect(asked()).toBe(true);
    expect(asked(lone, 1, false)).toBe(false);
    expect(asked()).toBe(true);
    expect(asked(lone, 1)).toBe(false);
    expect([asked(), asked(), asked()]).toEqual([false, false, true]);
    expect(asked({ entries: [buildEntry(1), buildEntry(2)], mustSync: true })).toBe(false);
    expect([asked(), asked(), asked()]).toEqual([false, false, true]);
    for (let i = 0; i < 20; i++) wait.noteSync(3);
    expect(asked()).toBe(false);
  });

  it.each([
    { sizes: [8, 8, 8, 8, 7], awaited: [false, false, true, true, false] },
    { sizes: [3, 5, 3, 5], awaited: [false, false, false, false] },
    { sizes: [33, 33, 33, 33], awaited: [false, false, false, false] },
  ])("blocks for a few clients only while all come together: batches of $sizes", ({ sizes, awaited }) => {
    const wait = new ShortWait();
    wait.noteSync(0.2);
    const batches = sizes.map((length) => ({ ...lone, entries: Array.from({ length }, (_, i) => buildEntry(i + 1)) }));
    expect(batches.map((batch) => wait.isWorthwhile(batch, { count: 0, hasEntries: false }))).toEqual(awaited);
  });

  it.each([
    { disk: "quick, on a busy machine", syncs: [0.3, 1.5, 2.5], isAwaited: true },
    { disk: "always slow", syncs: [1.2, 1.5, 1.3], isAwaited: false },
  ])("tells a disk that is $disk", ({ syncs, isAwaited }) => {
    const wait = new ShortWait();
    const asked = (): boolean => wait.isWorthwhile(lone, { count: 0, hasEntries: false });
    wait.noteSync(0.2);
    for (let i = 0; i < 30; i++) {
      for (const ms of syncs) wait.noteSync(ms);
      asked();
    }
    expect(asked()).toBe(isAwaited);
  });
});

describe("OtherWork", () => {
  it.each([
    { name: "a lone client", busyMs: 0.3, blockedMs: 0.3, idleMs: 0.1, isHeavy: false },
    { name: "a lone client on a slow disk", busyMs: 0.3, blockedMs: 2, idleMs: 0, isHeavy: false },
    { name: "rare writes beside light reads", busyMs: 20, blockedMs: 1, idleMs: 200, isHeavy: false },
    { name: "writes beside a large read", busyMs: 2.5, blockedMs: 0.8, idleMs: 0.2, isHeavy: true },
  ])("with $name is heavy: $isHeavy", ({ busyMs, blockedMs, idleMs, isHeavy }) => {
    const total = { nowMs: 0, idleMs: 0 };
    const work = new OtherWork(() => total.idleMs);
    for (let i = 0; i < 500; i++) {
      total.nowMs += busyMs + blockedMs + idleMs;
      total.idleMs += idleMs;
      work.noteBatch(total.nowMs, blockedMs);
    }
    expect(work.isHeavy).toBe(isHeavy);
    total.nowMs += 1000;
    total.idleMs += 1000;
    work.noteBatch(total.nowMs, 0);
    expect(work.isHeavy).toBe(false);
  });
});
