import { setImmediate as settle } from "node:timers/promises";
import { silentLogger } from "@quorate/common";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { CopyPurpose } from "../../src/mvcc.js";
import { type FileUse, FileOwner } from "../../src/owner/file-owner.js";
import { filesBeside } from "../support/fragment.js";
import { buildPorts, ManualClock, mustOpen, removeScratch } from "../support/open.js";
import { compact, put } from "../support/write.js";

afterEach(removeScratch);

const mebibyte = 2 ** 20;
const bytes = 80 * mebibyte;

/** Over a database of 80 MiB, whose copy needs 106 MiB and takes its space at once. */
function open(freeMiB = 1000, options = {}) {
  const [clock, warn, world] = [new ManualClock(), vi.fn(), { freeMiB, usedBytes: bytes }];
  const states: string[] = [];
  const measureFreeBytes = async () =>
    world.freeMiB * mebibyte - states.filter((state) => state === "held").length * bytes;
  const owner = new FileOwner(
    { path: "db", ...options },
    { clock, logger: { ...silentLogger, warn }, measureFreeBytes },
  );
  owner.attach({ usedBytes: () => world.usedBytes, fileBytes: () => bytes, wake() {}, isAwaited: () => false });
  const ask = async (purpose: CopyPurpose, signal = new AbortController().signal): Promise<FileUse> => {
    const at = states.push("waiting") - 1;
    const become = (state: string) => void states.splice(at, 1, state);
    const cancel = (): void => {
      become("cancelled");
      owner.release(claim);
    };
    const claim: FileUse = { kind: "copy", purpose, bytes, cancel };
    owner.acquire(claim, signal).then(
      () => become("held"),
      () => become("refused"),
    );
    await settle();
    return claim;
  };
  const after = async (ms: number): Promise<string> => {
    clock.advance(ms);
    await settle();
    return states.join();
  };
  const slowReader = (revision: number) => {
    const applyPressure = vi.fn();
    return {
      press: applyPressure,
      release: owner.hold({ kind: "reader", purpose: "client", client: "ann", revision, applyPressure }),
    };
  };
  const compaction = (revision: number): FileUse => ({ kind: "compaction", revision, since: owner.delayed });
  return { owner, world, warn, ask, after, slowReader, compaction };
}

describe("copies", () => {
  it.each(["peer", "backup", "client"] as const)("for a %s are refused before they take space", async (purpose) => {
    const { ask, after } = open(105);
    await ask(purpose);
    expect(await after(0)).toBe("refused");
  });

  it("are written one at a time, also after a cancellation, but a peer waits for no client", async () => {
    const { owner, ask, after } = open();
    const leaving = new AbortController();
    const client = await ask("client");
    await ask("client", leaving.signal);
    await ask("backup");
    const [first, second] = [await ask("peer"), await ask("peer")];
    leaving.abort();
    owner.written(client);
    expect(await after(0)).toBe("held,refused,waiting,held,waiting");
    owner.release(first);
    expect(await after(0)).toBe("held,refused,waiting,held,held");
    owner.written(second);
    expect(await after(0)).toBe("held,refused,held,held,held");
  });

  it.each([false, true])("for a peer take a client's space (written: %s), and never the reverse", async (isWritten) => {
    const { owner, ask, after } = open(150);
    const client = await ask("client");
    if (isWritten) owner.written(client);
    await owner.checkSpaceForPeer(bytes);
    owner.written(await ask("peer"));
    await ask("client");
    expect(await after(0)).toBe("cancelled,held,refused");
  });

  it.each(["rewrite", "compaction-rewrite"] as const)("for a peer take the space of a %s", async (kind) => {
    const { owner, world, ask, after } = open(70);
    await expect(owner.checkSpaceForPeer(bytes)).rejects.toMatchObject({ code: "mvcc/no-space" });
    const cancel = (): void => {
      world.freeMiB += 80;
      release();
    };
    const release = owner.hold({ kind, bytes, cancel });
    await owner.checkSpaceForPeer(bytes);
    await ask("peer");
    expect([await after(0), world.freeMiB]).toEqual(["held", 150]);
  });

  it("are given up when something else fills the disk, a peer's last", async () => {
    const { owner, world, ask, after } = open();
    owner.written(await ask("backup"));
    await ask("peer");
    world.freeMiB = 170;
    await after(250);
    expect(await after(250)).toBe("cancelled,held");
    world.freeMiB = 90;
    expect(await after(250)).toBe("cancelled,cancelled");
  });

  it.each([
    [5000, "held"],
    [60_000, "waiting"],
  ])(
    "for clients, after a compaction was delayed by %i ms, are %s, but wait five minutes at most",
    async (ms, state) => {
      const { owner, ask, after, slowReader, compaction } = open();
      const reader = slowReader(1);
      owner.mayRun(compaction(2));
      await after(ms);
      reader.release();
      await after(600_000); // The time in which it runs does not count.
      const copy = await ask("client");
      expect(await after(299_000)).toBe(state);
      expect(await after(1250)).toBe("held");
      owner.written(copy);
      await ask("client");
      expect(await after(0)).toBe("held,held");
    },
  );

  it("in a program's format count with their uncompressed size", async () => {
    const store = mustOpen({}, buildPorts({ freeBytes: () => 17 * mebibyte }));
    put(store, "k", "compressible ".repeat(100_000));
    (await store.backup()).close();
    await expect(store.copy({ thread: new URL("data:,"), write() {} })).rejects.toThrow("mvcc/no-space");
    await store.close();
  });
});

describe("a slow client", () => {
  it("is named, asked to spill and then to end, and a second one gets no further time", async () => {
    const { owner, warn, after, slowReader, compaction } = open();
    const [first, second, early, late] = [slowReader(1), slowReader(2), compaction(2), compaction(3)];
    expect(owner.mayRun(early)).toBe(false);
    await after(1750);
    expect(first.press).not.toHaveBeenCalled();
    await after(28_000);
    expect(first.press).toHaveBeenLastCalledWith("spill");
    expect(warn.mock.calls).toMatchObject([[expect.any(String), { waiter: "compaction", client: "ann" }]]);
    await after(250);
    expect([first.press.mock.lastCall, second.press.mock.lastCall]).toEqual([["end"], undefined]);
    first.release();
    expect(owner.mayRun(early)).toBe(true);
    owner.release(early);
    owner.mayRun(late);
    await after(250);
    expect(second.press).toHaveBeenLastCalledWith("end");
  });

  it("holds the only thread no longer than it could delay a compaction", async () => {
    const { owner, ask, after } = open(1000, { copyThreads: 1 });
    const applyPressure = vi.fn();
    const release = owner.hold({ kind: "stream", purpose: "client", client: "ann", applyPressure });
    await ask("backup");
    expect([await after(29_750), applyPressure.mock.lastCall]).toEqual(["waiting", ["spill"]]);
    expect([await after(250), applyPressure.mock.lastCall]).toEqual(["waiting", ["end"]]);
    release();
    expect([await after(0), owner.slowClient]).toEqual(["held", undefined]);
  });

  it("has to end early when the database grows", async () => {
    const { owner, world, after, slowReader, compaction } = open();
    const { press } = slowReader(1);
    owner.mayRun(compaction(2));
    for (const _ of [1, 2]) {
      world.usedBytes += 32 * mebibyte;
      await after(250);
    }
    expect(press.mock.calls).toEqual([["spill"], ["end"]]);
  });
});

it("a stop ends every job, whether it runs or waits, and leaves no file", async () => {
  const errors = new Set<string>();
  for (let stopAtMs = 0; stopAtMs < 60; stopAtMs += process.env.QUORATE_TESTS === "quick" ? 7 : 1) {
    const clock = new ManualClock();
    const later = (run: () => void) => void clock.after(1, run);
    const options = { compactionSleepMs: 0, compactionRewriteBytes: 0, cacheBytes: 100_000 };
    const store = mustOpen(options, buildPorts({ clock, scheduleWrite: later, scheduleSlice: later }));
    for (let i = 0; i < 10; i++) put(store, "k", String(i));
    compact(store, store.revision);
    const copy = (purpose: CopyPurpose) => store.backup(undefined, { purpose }).then((made) => made.close());
    const live = store.liveBackup().then((file) => file?.verified.then(() => file.close()));
    const jobs = [
      copy("client"),
      copy("backup"),
      copy("peer"),
      live,
      store.scrub(),
      store.defragment(),
      store.whenCompacted(),
    ];
    const outcomes = Promise.all(
      jobs.map((job) =>
        job.then(
          () => [],
          ({ fault }) => [fault.code],
        ),
      ),
    );
    let closing: Promise<void> | undefined;
    for (let ms = 0; ms < stopAtMs + 10; ms++, clock.advance(1)) {
      if (ms === stopAtMs) closing = store.close();
      await settle();
    }
    await closing;
    for (const code of (await outcomes).flat()) errors.add(code);
    expect(filesBeside(store.replicaLocation.path).filter((name) => /backup|wal/.test(name))).toEqual([]);
    expect(store.owner.fileUses).toEqual([]);
  }
  expect([...errors]).toEqual(["mvcc/closed"]);
});

it.each([
  { quotaMiB: 2000, grownMiB: 31, isLong: true },
  { quotaMiB: 2000, grownMiB: 32, isLong: false },
  { quotaMiB: 90, grownMiB: 0, isLong: true },
  { quotaMiB: 88, grownMiB: 0, isLong: false },
])("shortens the grace of watchers when the space is needed: %o", ({ quotaMiB, grownMiB, isLong }) => {
  const { owner, world } = open(1000, { quotaBytes: quotaMiB * mebibyte });
  const grace = owner.beginGracePeriod(10);
  world.usedBytes += grownMiB * mebibyte;
  expect([0, 3000].map((stalledMs) => grace.decide()({ revisions: 1, stalledMs }))).toEqual([true, isLong]);
});
