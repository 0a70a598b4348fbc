import { cpSync, statSync } from "node:fs";
import { dirname } from "node:path";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { Mvcc, MvccOptions, MvccPorts } from "../src/index.js";
import type { BackendSize } from "../src/backend/jobs.js";
import { isRewriteCheaper } from "../src/jobs/compaction.js";
import { MvccTelemetry } from "../src/jobs/telemetry.js";
import { contentOf, entriesOf, filesBeside, putAll, removeAll } from "./support/fragment.js";
import {
  buildPorts,
  bytes,
  ManualClock,
  mustOpen,
  realClock,
  removeScratch,
  scratchDirectory,
} from "./support/open.js";
import { compactFully } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** Plain values, compressed ones, and some that compress extremely well. */
const entries = entriesOf(300, (data, n) => ({
  value: n % 50 === 0 ? new Uint8Array(30_000) : n % 2 ? data.bytes(3000) : bytes(data.token(2000).repeat(3)),
}));
const isRewriting = (path: string): boolean => filesBeside(path).includes("db.backup-0.quorate-tmp");
const savedBytesOf = (store: Mvcc): number => store.uncompressedBytes() - store.size().inUseBytes;
/** A share of the keys is written twice, so that no two superseded rows are adjacent. */
const scattered = (share: number) => entries.flatMap((entry, n) => (n % 10 < 10 * share ? [entry, entry] : [entry]));
const inPlace = { compactionRewriteBytes: 1e12 };

/** A store with history, whose jobs run one in each turn. `between` runs before each, and may return an error for it. */
async function overwritten(options: Partial<MvccOptions> = {}, writes = scattered(0.9)) {
  const path = `${scratchDirectory()}/db`;
  const clock = new ManualClock();
  const hooks = { between: (): unknown => undefined, freeBytes: 1e12, damaged: vi.fn() };
  const scheduleWrite: MvccPorts["scheduleWrite"] = (run, fail) =>
    setImmediate(() => {
      const error = hooks.between();
      if (error instanceof Error) fail(error);
      else run();
      clock.advance(1000);
    });
  const ports = buildPorts({
    clock: options.storeThread ? realClock : clock,
    scheduleWrite,
    damaged: hooks.damaged,
    freeBytes: () => hooks.freeBytes,
  });
  const store = mustOpen({ path, compactionSleepMs: 0, compactionRewriteBytes: 10_000, ...options }, ports);
  putAll(store, writes);
  removeAll(store, entries.slice(0, 5));
  await store.checkpoint();
  const { ino } = statSync(path);
  const compact = () => compactFully(store, store.revision);
  return { path, store, hooks, compact, isReplaced: () => statSync(path).ino !== ino };
}

type Overwritten = Awaited<ReturnType<typeof overwritten>>;

async function outcomeOf(store: Mvcc): Promise<unknown> {
  const outcome = [await contentOf(store), savedBytesOf(store)];
  await store.close();
  return outcome;
}

async function outcomeInPlace(): Promise<unknown> {
  const { store, compact } = await overwritten(inPlace);
  await compact();
  return outcomeOf(store);
}

describe("a compaction", () => {
  it("rewrites the file when it removes much, and keeps what is written between any two slices", async () => {
    const [{ path, store, hooks, compact, isReplaced }, twin] = [
      await overwritten({ flushBytes: 1 }),
      await overwritten(inPlace),
    ];
    await twin.compact();
    let rounds = 0;
    hooks.between = () => {
      if (!isRewriting(path)) return;
      rounds++;
      for (const each of [store, twin.store]) {
        putAll(each, entries.slice(rounds, rounds + 2));
        removeAll(each, entries.slice(-rounds));
      }
    };
    await compact();
    expect([rounds > 2, isReplaced(), twin.isReplaced()]).toEqual([true, true, false]);
    expect(store.size().totalBytes).toBeLessThan(0.75 * twin.store.size().totalBytes);
    expect(await outcomeOf(store)).toEqual(await outcomeOf(twin.store));
  });

  it("counts scattered writes as operations once they would take seconds on a rationed volume", () => {
    const decide = (rows: number) => {
      const size = { pageBytes: 4096, pages: 7.5 * rows, freePages: 0 } as BackendSize;
      return isRewriteCheaper({ bytes: 14_000 * rows, leafBytes: 4096 * rows, runs: 0.6 * rows }, size);
    };
    expect([decide(5000), decide(50_000)]).toEqual([false, true]);
  });

  it.each([
    ["little", scattered(0.1)],
    ["adjacent rows", [...entries, ...entries.slice(0, 210)]],
  ])("works in place when it removes %s", async (_, writes) => {
    const { store, compact, isReplaced } = await overwritten({}, writes);
    await compact();
    expect(isReplaced()).toBe(false);
    await store.close();
  });

  it("works in place when the new file would leave too little space", async () => {
    const { store, hooks, compact, isReplaced } = await overwritten();
    hooks.freeBytes = 128 * 2 ** 20 + 1.5 * store.size().inUseBytes;
    await compact();
    expect(isReplaced()).toBe(false);
    await store.close();
  });

  it("works in place near the quota", async () => {
    const roomy = await overwritten({ quotaBytes: 1e7 });
    const tight = await overwritten({ quotaBytes: Math.ceil(roomy.store.chargedBytes() / 0.85) });
    await Promise.all([roomy.compact(), tight.compact()]);
    expect([roomy.isReplaced(), tight.isReplaced()]).toEqual([true, false]);
    expect(await outcomeOf(tight.store)).toEqual(await outcomeOf(roomy.store));
  });

  it("is completed in place by the next start after a kill before any of its jobs", async () => {
    const { path, store, hooks, compact } = await overwritten();
    const images: string[] = [];
    hooks.between = () => {
      if (store.flushed.index < store.applied.index) return;
      const directory = scratchDirectory();
      cpSync(dirname(path), directory, { recursive: true, filter: (name) => !name.endsWith("-shm") });
      images.push(`${directory}/db`);
    };
    await compact();
    await store.close();
    expect(images.filter(isRewriting).length).toBeGreaterThan(1);
    const expected = await outcomeInPlace();
    for (const image of images) {
      const { ino } = statSync(image);
      const restarted = mustOpen({ path: image, compactionSleepMs: 0, compactionRewriteBytes: 0 });
      await restarted.whenCompacted();
      expect(statSync(image).ino).toBe(ino);
      expect([await outcomeOf(restarted), isRewriting(image)]).toEqual([expected, false]);
    }
  });

  /** Each returns what ends it. */
  const obstacles: Record<string, (file: Overwritten) => () => unknown> = {
    "a lack of space": ({ hooks }) => {
      hooks.freeBytes = 500_000;
      return () => {};
    },
    "another program that reads an older state": ({ path }) => {
      const other = new Database(path);
      other.exec("BEGIN; SELECT * FROM meta");
      const writer = new Database(path);
      writer.pragma("user_version = 2");
      writer.close();
      return () => other.close();
    },
  };

  it.each(Object.entries(obstacles))("continues in place when its rewrite meets %s", async (_, obstruct) => {
    const file = await overwritten();
    let end: (() => unknown) | undefined;
    file.hooks.between = () => {
      if (isRewriting(file.path)) end ??= obstruct(file);
    };
    await file.compact();
    expect([end !== undefined, file.isReplaced(), isRewriting(file.path)]).toEqual([true, false, false]);
    await end?.();
    expect(await outcomeOf(file.store)).toEqual(await outcomeInPlace());
  });

  it.each(["backup", "scrub"] as const)("continues in place when a %s begins", async (work) => {
    const { path, store, compact, isReplaced } = await overwritten({ storeThread: true });
    let working: Promise<unknown> | undefined;
    vi.spyOn(MvccTelemetry.prototype, "countCompactionSlice").mockImplementation(({ rewrite }) => {
      if (rewrite !== undefined)
        working ??= work === "scrub" ? store.scrub() : store.backup().then((made) => made.close());
    });
    await compact();
    await working;
    expect([working !== undefined, isReplaced(), isRewriting(path)]).toEqual([true, false, false]);
    expect(await outcomeOf(store)).toEqual(await outcomeInPlace());
  });

  it("continues in place when writes make the file grow meanwhile", async () => {
    const { path, store, hooks, compact, isReplaced } = await overwritten({ flushBytes: 1 });
    let rounds = 0;
    hooks.between = () => isRewriting(path) && rounds++ === 0 && putAll(store, entries.slice(0, 100));
    await compact();
    expect([rounds > 0, isReplaced(), isRewriting(path)]).toEqual([true, false, false]);
    await store.scrub();
    await store.close();
  });

  it("reports corruption that only its rewrite meets", async () => {
    const { path, store, hooks, compact } = await overwritten();
    new Database(path).exec("UPDATE latest SET version = 99").close();
    await compact();
    expect(hooks.damaged.mock.calls).toMatchObject([[{ fault: { code: "mvcc/corrupt", kind: "inconsistent", path } }]]);
    await store.close();
  });

  it("does not carry a corrupt record into a new file", async () => {
    const { path, store, compact, isReplaced } = await overwritten();
    const other = new Database(path);
    other.exec("UPDATE history SET record = unhex(hex(record) || '00') WHERE seq = (SELECT max(seq) FROM history)");
    other.close();
    await compact();
    expect([isReplaced(), isRewriting(path)]).toEqual([false, false]);
    await expect(store.scrub()).rejects.toMatchObject({ fault: { code: "mvcc/corrupt" } });
    await store.close();
  });
});

describe("a defragmentation after a compaction's rewrite", () => {
  /** @returns for each of two defragmentations whether it has written a new file. */
  async function defragmentAfter(change: (store: Mvcc) => unknown): Promise<boolean[]> {
    const { path, store, compact, isReplaced } = await overwritten();
    await compact();
    expect(isReplaced()).toBe(true);
    await change(store);
    const content = await contentOf(store);
    const replacements: boolean[] = [];
    for (const _ of [1, 2]) {
      const { ino } = statSync(path);
      await store.defragment();
      replacements.push(statSync(path).ino !== ino);
    }
    expect(await contentOf(store)).toEqual(content);
    await store.close();
    return replacements;
  }

  it("keeps the file once, if little has been written since", async () => {
    expect(await defragmentAfter((store) => putAll(store, entries.slice(1, 4)))).toEqual([false, true]);
  });

  const changes: Record<string, (store: Mvcc) => unknown> = {
    "many rows": (store) => removeAll(store, entries.slice(10, 40)),
    "many bytes": (store) =>
      putAll(
        store,
        entriesOf(1, (data) => ({ value: data.bytes(100_000) })),
      ),
    "a compaction in place": (store) => {
      putAll(store, entries.slice(11, 12));
      return compactFully(store, store.revision);
    },
    "a change of a side table": (store) => {
      const write = store.begin({ ...store.applied, index: (store.applied.index + 1) as typeof store.applied.index });
      write.setBucket("users", "root", bytes("a new password"));
      write.commit();
    },
  };

  it.each(Object.entries(changes))("writes a new file after %s", async (_, change) => {
    expect(await defragmentAfter(change)).toEqual([true, true]);
  });
});
