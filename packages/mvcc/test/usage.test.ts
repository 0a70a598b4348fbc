import { awaitSteps } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { MvccOptions, MvccPorts } from "../src/index.js";
import { type Entry, entriesOf, putAll, removeAll } from "./support/fragment.js";
import { buildPorts, bytes, ManualClock, mustOpen, nextEntry, realClock, removeScratch } from "./support/open.js";
import { compactFully, everything, put } from "./support/write.js";

afterEach(removeScratch);

const query = { prefix: bytes(""), depth: 2, limit: 10, largestKeys: 3 };
/** More prefixes than a tally holds. Some values are compressed, around a size at which their length grows by a byte. */
const entries = entriesOf(20_000, (data, n) => ({
  value:
    n % 1000 === 0
      ? bytes(
          data
            .token(2000)
            .repeat(9)
            .slice(0, 16_374 + n / 1000),
        )
      : data.bytes(n % 200),
}));
const overwritten = entries.slice(0, 3000);
const removed = entries.slice(2000, 5000);
const sizeOf = (some: readonly Entry[]): number =>
  some.reduce((sum, one) => sum + one.key.length + one.value.length, 0);
const live = { keys: 17_000, liveBytes: sizeOf(entries) - sizeOf(removed) };

function filled(options: Partial<MvccOptions> = {}, ports = buildPorts({ clock: realClock })) {
  const store = mustOpen({ compactionSleepMs: 0, ...options }, ports);
  putAll(store, entries);
  putAll(store, overwritten);
  removeAll(store, removed);
  return store;
}

describe("usage", () => {
  it.each([1, 2] as const)("counts what was written, and estimates its space (format %i)", async (format) => {
    const store = filled({ format });
    const { total, revision } = await store.usage(query);
    const deletionBytes = removed.reduce((sum, { key }) => sum + key.length, 0);
    expect(total).toMatchObject({ ...live, historyBytes: sizeOf(overwritten) + sizeOf(removed) + deletionBytes });
    expect(revision).toBe(store.revision);
    expect(store.uncompressedBytes() > store.size().inUseBytes).toBe(format === 2);
    expect(Math.abs(total.storedBytes / store.chargedBytes() - 1)).toBeLessThan(0.15);
    await store.close();
  });

  it("reports one revision beside a defragmentation, writes, a large deletion and a compaction", async () => {
    const store = filled({ storeThread: true, transactionBytes: 100_000 });
    const expected = await store.usage(query);
    const progress: number[] = [];
    const scan = store.usage(query, { onProgress: (fraction) => progress.push(fraction) });
    await store.defragment();
    putAll(store, entries.slice(-2000));
    await awaitSteps(store.write(nextEntry(store), [{ kind: "delete", range: everything }]));
    const compacted = compactFully(store, put(store, "last", ""));
    expect(progress.at(-1)).toBeLessThan(0.8);
    expect(await scan).toEqual(expected);
    expect(progress).toEqual(progress.toSorted((a, b) => a - b));
    await compacted;
    expect((await store.usage(query)).total).toMatchObject({ keys: 1, liveBytes: 4, historyBytes: 0 });
    await store.close();
  });

  it("counts the live keys while an earlier compaction removes the history", async () => {
    const store = filled({ storeThread: true, compactionBatchLimit: 200 });
    const [, { total }] = await Promise.all([compactFully(store, store.revision), store.usage(query)]);
    expect(total).toMatchObject(live);
    await store.close();
  });

  it("is paced, ends when it is cancelled or the store closes, and then holds no compaction back", async () => {
    const restMs = vi.fn(() => 0);
    const store = filled(
      { storeThread: true },
      buildPorts({ clock: realClock, pacing: { restMs } as unknown as Pacing }),
    );
    await store.checkpoint();
    restMs.mockClear();
    const cancel = new AbortController();
    const onProgress = vi.fn(() => cancel.abort(new Error("cancelled")));
    await expect(store.usage(query, { signal: cancel.signal, onProgress })).rejects.toThrow("cancelled");
    expect(onProgress).toHaveBeenCalledOnce();
    expect(restMs).toHaveBeenCalled();
    await compactFully(store, put(store, "last", ""));
    restMs.mockReturnValue(5);
    const refused = expect(store.usage(query)).rejects.toMatchObject({ fault: { code: "mvcc/closed" } });
    await Promise.all([store.close(), refused]);
  });

  it("describes the file while the disk is full", async () => {
    let isFull = false;
    const noSpace = Object.assign(new Error("the disk is full"), { code: "SQLITE_FULL" });
    const scheduleWrite: MvccPorts["scheduleWrite"] = (run, fail) => (isFull ? fail(noSpace) : run());
    const clock = new ManualClock();
    const store = mustOpen({}, buildPorts({ clock, scheduleWrite }));
    put(store, "flushed", "");
    await store.flush();
    isFull = true;
    const unflushed = put(store, "unflushed", "");
    const ticks = setInterval(() => clock.advance(1000), 1);
    onTestFinished(() => clearInterval(ticks));
    expect(await store.usage(query)).toMatchObject({ revision: unflushed - 1, total: { keys: 1 } });
    isFull = false;
    await store.close();
  });
});
