import { type LeaseId, runSteps } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { blockingCalls } from "../src/backend/file/file-calls.js";
import { BlockFile } from "../src/cache/block-file.js";
import { InFlightRecords } from "../src/cache/in-flight-records.js";
import { RecentRecords } from "../src/cache/recent-records.js";
import { KeyCountLog } from "../src/write-buffer/key-count-log.js";
import { decodeRecord, type HistoryLimits, type RangeQuery } from "../src/index.js";
import {
  blocksRemoval,
  findEvicted,
  decide,
  growthBytesMax,
  isWithinGracePeriod,
  pressureOn,
  type UseDescriptor,
} from "../src/owner/rules.js";
import { findShortage, reserveFor, spaceForCopy } from "../src/owner/space.js";
import { ReadBudget, defaultReadMemory } from "../src/read/read-budget.js";
import { Block, recordStarts } from "../src/record/block.js";
import { encodeRecord, parseRecord } from "../src/record/record.js";
import { settle } from "./jobs/support.js";
import { bytes, ManualClock, mustOpen, nextEntry, removeScratch, scratchDirectory, text } from "./support/open.js";
import { compact, everything, oneKey, put, remove, revision } from "./support/write.js";

afterEach(removeScratch);

const mib = 1 << 20;
const numbers = { createRevision: revision(2), modRevision: revision(2), version: 1, lease: undefined };
const recordOf = (key: string, length = 1) =>
  encodeRecord(new ByteSlab(), bytes(key), new Uint8Array(length).fill(1), numbers);

function open() {
  const store = mustOpen();
  onTestFinished(() => store.close());
  return store;
}

describe("the rules of the file's owner", () => {
  it("reserve an eighth of a copy, up to 128 MiB, above their floor", () => {
    expect([
      reserveFor("rewrite", mib - 1),
      reserveFor("rewrite", mib),
      reserveFor("spill", 8),
      spaceForCopy(2048 * mib),
    ]).toEqual([mib, 16.125 * mib, 256 * mib + 1, 2192 * mib]);
    expect([
      findShortage("copy", 8 * mib, 25 * mib),
      findShortage("copy", 8 * mib, 25 * mib - 1),
      findShortage("spill", 0, -1),
    ]).toEqual([
      undefined,
      "a copy of the database needs 26 MB of free space, and the disk has 26 MB",
      "a spill file needs 268 MB of free space, and the disk has 0 B",
    ]);
  });

  const written = { kind: "copy", purpose: "client", bytes: 5 * mib, isWritten: true } as const;
  it.each<[UseDescriptor, UseDescriptor[], number, string]>([
    [
      { kind: "copy", purpose: "peer", bytes: 8 * mib },
      [written],
      20,
      "cancel: another member needs a copy of the database",
    ],
    [{ kind: "copy", purpose: "peer", bytes: 8 * mib }, [written], 19, "refuse: a copy of the database needs"],
    [{ kind: "copy", purpose: "peer", bytes: 8 * mib }, [{ ...written, isWritten: false }], 29, "cancel"],
    [{ kind: "copy", purpose: "peer", bytes: 8 * mib }, [{ ...written, purpose: "peer" }], 20, "refuse"],
    [{ kind: "copy", purpose: "peer", bytes: 8 * mib }, [{ kind: "spill", purpose: "peer", bytes: mib }], 25, "refuse"],
    [{ kind: "copy", purpose: "client", bytes: 8 * mib }, [written], 20, "refuse"],
    [{ kind: "spill" }, [{ kind: "spill", bytes: 2048 * mib }], 9999, "refuse: there are too many spill files"],
    [{ kind: "scrub" }, [{ kind: "compaction-rewrite" }], 0, "cancel: a scrub needs the file"],
    [{ kind: "live" }, [{ kind: "live" }], 0, "refuse: the file is in use"],
    [{ kind: "conversion" }, [{ kind: "compaction-rewrite" }], 0, "wait: the file is in use"],
    [{ kind: "compaction", revision: 3 }, [{ kind: "reader", revision: 3 }], 0, "start: nothing is in the way"],
  ])("decide on %j beside %j with %i MiB free: %s", (request, holders, free, expected) => {
    const { action, reason } = decide(request, { holders, queue: [], freeBytes: free * mib });
    expect(`${action}: ${reason}`).toContain(expected);
  });

  it.each<[UseDescriptor[], number, number, number]>([
    [[written], 16 * mib, 0, -1],
    [[written, { kind: "copy", purpose: "peer" }], 16 * mib - 1, 0, 0],
    [[{ kind: "spill" }, written], 0, 0, 0],
    [[{ kind: "rewrite" }, { kind: "live", bytes: 5 }], 0, 5, -1],
    [[{ kind: "live", bytes: 5 }], 16 * mib + 6, 8, -1],
    [[{ kind: "live", bytes: 5 }], 16 * mib + 5, 8, 0],
  ])("evict among %j with %i bytes free and a file of %i number %i", (holders, free, fileBytes, place) => {
    expect(holders.indexOf(findEvicted(holders, free, fileBytes) as UseDescriptor)).toBe(place);
  });

  it("press on a copy by time and by growth", () => {
    const delays = [
      [1999, 0.49],
      [2000, 0],
      [0, 0.5],
      [30_009, 0.99],
      [30_010, 0],
      [0, 1],
    ] as const;
    expect(delays.map(([ms, growth]) => pressureOn({ kind: "copy", bytes: 100_000 }, { ms, growth }))).toEqual([
      undefined,
      "spill",
      "spill",
      "spill",
      "end",
      "end",
    ]);
    expect([blocksRemoval(3000, true), blocksRemoval(2999, true), blocksRemoval(3000, false)]).toEqual([
      true,
      false,
      false,
    ]);
    expect(
      [
        [0, 1e12],
        [1024, 1e12],
        [10, 20],
        [10, 10],
      ].map(([used = 0, quota = 0]) => growthBytesMax(used * mib, quota * mib) / mib),
    ).toEqual([64, 256, 5, 1]);
  });

  it.each([
    [{}, 60_000, 60_000],
    [{ revisions: 129 }, 10_000, 3000],
    [{ isAwaited: true }, 10_000, 3000],
    [{ growth: 0.5 }, 10_000, 3000],
    [{ usedQuotaShare: 0.9 }, 10_000, 3000],
  ])("give a watcher with %j %i ms, and %i ms without progress", (changes, totalMs, stalledMs) => {
    const has = (ms: number, stalled: number): boolean => {
      const all = {
        revisions: 128,
        isAwaited: false,
        growth: 0.49,
        usedQuotaShare: 0.89,
        ms,
        stalledMs: stalled,
        ...changes,
      };
      return isWithinGracePeriod(all, all);
    };
    expect([has(totalMs - 1, stalledMs - 1), has(totalMs, 0), has(0, stalledMs)]).toEqual([true, false, false]);
  });
});

describe("the file of blocks", () => {
  const block = (length: number) => new Block(recordOf("a", length));
  function build(options: { bytesMax?: number; indexBytesMax?: number } = {}) {
    const [clock, disk] = [new ManualClock(), { freeBytes: 1e12, isFailing: false }];
    const files = {
      ...blockingCalls,
      freeBytes: vi.fn(async () => disk.freeBytes),
      write: vi.fn((...call: Parameters<typeof blockingCalls.write>) =>
        disk.isFailing ? Promise.resolve(0) : blockingCalls.write(...call),
      ),
    };
    const file = new BlockFile({ path: `${scratchDirectory()}/blocks`, bytesMax: 1e12, ...options }, { clock, files });
    onTestFinished(() => file.close());
    const look = async (): Promise<boolean> => {
      clock.advance(5000);
      file.hasFreeSpace();
      await settle();
      return file.hasFreeSpace();
    };
    return { file, files, disk, look };
  }

  it("takes no more while 8 MiB wait to be written, and nothing once it is closed", async () => {
    const { file, look, files } = build();
    expect([file.hasFreeSpace(), await look(), files.freeBytes.mock.calls.length]).toEqual([false, true, 1]);
    expect([7, 1, 0].map((size) => file.store(block(size * mib)) !== undefined)).toEqual([true, true, false]);
    expect(await look()).toBe(true);
    file.close();
    expect([await look(), file.store(block(0)), file.indexBytes, files.freeBytes.mock.calls.length]).toEqual([
      false,
      undefined,
      0,
      2,
    ]);
  });

  it.each(["a failed write", "a nearly full disk"])(
    "is given up after %s, and begun again when there is room",
    async (cause) => {
      const { file, look, disk } = build();
      await look();
      disk.isFailing = cause === "a failed write";
      const slots = [file.store(block(mib)), file.store(block(1))];
      disk.freeBytes = 1024 * mib - Number(!disk.isFailing);
      expect([await look(), file.indexBytes]).toEqual([false, 0]);
      for (const slot of slots)
        expect(slot && [file.load(slot, { isBorrowed: true }), file.find(slot, bytes("a"), "a")]).toEqual([
          undefined,
          null,
        ]);
      disk.freeBytes = 1024 * mib + 16_384;
      expect([await look(), file.store(block(1))?.position, file.hasFreeSpace(), file.store(block(1))]).toEqual([
        true,
        0,
        false,
        undefined,
      ]);
    },
  );

  it("writes neighbours together, reuses a place only after its write, and indexes within its bound", async () => {
    const { file, look, files } = build({ indexBytesMax: 317 });
    await look();
    const [first, second, third] = [1, 1, 1].map((length) => file.store(block(length)));
    if (first === undefined || second === undefined || third === undefined) return expect.unreachable();
    file.drop(first);
    expect([
      file.indexBytes,
      third.index,
      file.find(second, bytes("a"), "a")?.length,
      file.store(block(mib))?.position,
    ]).toEqual([632, undefined, 12, 3]);
    await settle();
    expect([
      files.write.mock.calls.length,
      file.indexBytes,
      file.find(third, bytes("a"), "a"),
      file.find(second, bytes("b"), "b"),
    ]).toEqual([1, 316, null, undefined]);
    file.drop(third);
    expect([1, 1, 1].map((length) => file.store(block(length))?.position)).toEqual([2, 0, 68]);
  });
});

it("lent records are swept when their number has doubled, and one that was given away is not found", () => {
  const [lent, kept] = [new InFlightRecords(), Uint8Array.of(1)];
  const sweeps = vi.spyOn(lent, "find");
  const sweptAt = Array.from({ length: 300 }, (_, seq) => {
    sweeps.mockClear();
    lent.add(seq, seq < 100 ? kept : new Uint8Array(0));
    return sweeps.mock.calls.length;
  });
  expect([
    sweptAt.flatMap((count, seq) => (count > 0 ? `${seq}:${count}` : [])),
    lent.find(99),
    lent.find(299),
  ]).toEqual([["127:128", "227:200"], kept, undefined]);
});

it("recent records count each chunk once, and drop the oldest beyond their bound", () => {
  const [records, first, second] = [new RecentRecords(5), new Uint8Array(2), new Uint8Array(3)];
  expect([first, first, second].map((chunk) => records.numberOf(chunk))).toEqual([1, 1, 2]);
  expect(
    [undefined, 4].map((bound) => records.trim(bound) ?? [records.bytes, records.chunk(1), records.chunk(2)]),
  ).toEqual([
    [5, first, second],
    [3, undefined, second],
  ]);
});

it.each([
  [65_536, 1],
  [4, mib],
])("the log of counts keeps %i keys of %i bytes, and then its newer half", (count, length) => {
  const [log, key] = [new KeyCountLog(revision(1)), "k".repeat(length)];
  for (let at = 2; at <= count + 2; at++) log.push(key, revision(at), 1);
  log.pop();
  log.trim();
  expect([log.covers(revision(1)), log.sizeAfter(revision(2))]).toEqual([true, count - 1]);
  log.push(key, revision(count + 2), -1);
  log.trim();
  const since = count / 2 + 2;
  expect([
    log.covers(revision(since - 1)),
    log.covers(revision(since)),
    log.changeAfter({ start: "", end: undefined }, revision(since)),
  ]).toEqual([false, true, count / 2 - 2]);
});

it("a step of a read is over at its bytes, with a price for rows and lookups", () => {
  const allocated = vi.fn();
  const isOver = (stepBytes: number): boolean[] => {
    const pace = new ReadBudget({ ...defaultReadMemory, stepBytes: () => stepBytes, allocated });
    pace.spend(2, 5);
    pace.spendQueries(3, 4);
    return [pace.isStepOver(), pace.isStepOver()];
  };
  expect([4037, 4038, 0].flatMap(isOver)).toEqual([true, false, false, false, true, false]);
  expect(allocated).toHaveBeenLastCalledWith(5);
});

it("a record that is cut off or has another field breaks an assertion", () => {
  const record = recordOf("a", 3);
  expect(() => recordStarts(record.subarray(0, -1))).toThrow("records end where their bytes end");
  for (const end of [-1, 4])
    expect(() => parseRecord(record.subarray(0, end))).toThrow("a stored record ends with its last field");
  expect(() => parseRecord(Uint8Array.of(0x78, 1))).toThrow("a stored record has the fields of mvccpb.KeyValue only");
});

describe.each([false, true])("a store whose data is flushed: %s", (isFlushed) => {
  async function fill(keys: string) {
    const store = open();
    for (const key of keys) put(store, key, key.toUpperCase(), 7n);
    if (isFlushed) await store.flush();
    return store;
  }

  it.each<[Partial<RangeQuery>, string]>([
    [{ range: oneKey("a") }, "a"],
    [{}, "abc"],
    [{ limit: 2, sort: { order: "descend", target: "value" } }, "cb"],
    [{ minMod: revision(3) }, "bc"],
  ])("reads %j in one step if it is small, and in several if steps are short", async (fields, keys) => {
    const store = await fill("abc");
    const read = (stepBytes: number) => {
      const memory = { ...defaultReadMemory, stepBytes: () => stepBytes, releaseSort: vi.fn(), sortedBytesMax: 0 };
      const [snapshot, found] = [store.openSnapshot({ memory }), [] as Uint8Array[]];
      snapshot.getMeta(bytes("a"));
      const steps = [...snapshot.range({ range: everything, ...fields }, (records) => found.push(...records))];
      snapshot.close();
      return [
        found.map((record) => text(decodeRecord(record).key)).join(""),
        steps.length > 0,
        memory.releaseSort.mock.calls.length > 0,
      ];
    };
    expect([read(mib), read(1)]).toEqual([false, true].map((pauses) => [keys, pauses, "sort" in fields]));
  });

  it("shows a snapshot's own writes until it forgets or skips them", async () => {
    const store = await fill("abc");
    const snapshot = store.openSnapshot();
    put(store, "later", "1");
    const keys = () => {
      const found: unknown[] = [];
      runSteps(
        snapshot.scan(
          everything,
          { keysOnly: true },
          (records) => found.push(...records.map(decodeRecord).map((one) => `${text(one.key)}${text(one.value)}`)) > 0,
        ),
      );
      return found.join();
    };
    snapshot.deleteRange(oneKey("a"));
    snapshot.put({ key: bytes("b"), value: "keep", lease: "keep" });
    snapshot.put({ key: bytes("z"), value: bytes(""), lease: "keep" });
    expect([snapshot.getMeta(bytes("a")), snapshot.getMeta(bytes("b"))]).toMatchObject([
      undefined,
      { version: 2, modRevision: 5, createRevision: 3, lease: 7n },
    ]);
    expect(() => snapshot.get(bytes("z"))).toThrow("mvcc/key-not-found");
    snapshot.deleteRange(oneKey("z"));
    expect([keys(), snapshot.discardWrites() ?? keys(), snapshot.readNextRevision() ?? keys()]).toEqual([
      "b,c",
      "a,b,c",
      "a,b,c,later",
    ]);
    expect(() => snapshot.range({ range: everything, revision: revision(3) }, () => {})).toThrow(
      "a snapshot is read at the revisions that it was opened for",
    );
    snapshot.close();
  });

  it.each<[Partial<HistoryLimits>, number]>([
    [{ rowsMax: 2 }, 4],
    [{ rowsMax: 0 }, 3],
    [{ bytesMax: 28 }, 4],
    [{ bytesMax: 29 }, 5],
    [{ revisionBytesMax: 409 }, 5],
    [{ revisionBytesMax: 410 }, 6],
  ])("ends a batch of history with %j before revision %i", async (limits, next) => {
    const store = await fill("abc");
    remove(store, everything);
    if (isFlushed) await store.flush();
    const batch = store.history(revision(2), { revisionsMax: 9, bytesMax: 999, ...limits });
    expect([batch.next, batch.changes.map(({ valueBytes }) => valueBytes)]).toEqual([
      next,
      [1, 1, 1, 0, 0, 0].slice(0, next === 6 ? 6 : next - 2),
    ]);
  });

  it("searches the history only where it has looked, and gives up at a compaction or without a budget", async () => {
    const store = await fill("abab");
    const search = (workMax: number) =>
      store.searchHistory(oneKey("a"), revision(3), { stepRows: 99, changesMax: 9, workMax: () => workMax });
    const [found, unaffordable, limits] = [search(99), search(0), { revisionsMax: 9, bytesMax: 999 }];
    expect([
      found.step(),
      found.end,
      found.read(revision(3), limits).changes.length,
      found.read(revision(5), limits),
      unaffordable.step(),
    ]).toEqual(["found", 6, 1, { changes: [], next: 6 }, "abandoned"]);
    for (const [one, from] of [
      [found, 2],
      [found, 6],
      [unaffordable, 3],
    ] as const)
      expect(() => one.read(revision(from), limits)).toThrow("a search is read where it has looked");
    expect([2, 3].map((to) => compact(store, to) ?? found.step())).toEqual(["found", "abandoned"]);
  });

  it("returns the leases and only as many previous records as asked of a deletion, and refuses misuse", async () => {
    const store = await fill("abc");
    const transaction = store.begin(nextEntry(store));
    expect(() => store.markApplied(nextEntry(store))).toThrow("one transaction at a time");
    const { deleted, previous, leases } = transaction.deleteRange(everything, {
      wantPrevious: true,
      previousBytesMax: 28,
    });
    expect([
      deleted,
      previous.length,
      leases.map(({ lease }) => lease),
      transaction.hasChanges,
      store.keyCount(),
    ]).toEqual([3, 2, [7n, 7n, 7n] as LeaseId[], true, 3]);
    transaction.setBucket("b", "k", bytes("v"));
    transaction.commit();
    expect([
      store.bucketUnchangedSince("b"),
      store.bucketUnchangedSince("other"),
      store.recordAt(bytes("a"), revision(0)),
    ]).toEqual([4, 0, undefined]);
    expect(() => transaction.commit()).toThrow("a transaction is not used after its commit or abort");
    expect(() => transaction.abort()).toThrow("a transaction ends once");
    expect(() => store.markApplied(store.applied)).toThrow("entries are applied in order, each once");
  });
});

it("a store lends its files and temporary names, and empties its caches on request", async () => {
  const store = open();
  put(store, "a", "1");
  await store.flush();
  const { files } = store;
  expect([typeof files.open, store.temporaryPath(), store.cacheUse().blockIndexBytes]).toEqual([
    "function",
    expect.stringMatching(/\/db\.backup-1\.quorate-tmp$/),
    0,
  ]);
  store.range({ range: everything });
  const before = store.cacheUse().recentBytes;
  store.evictCaches();
  expect([before - store.cacheUse().recentBytes, store.cacheUse().blockBytes, store.keyCount()]).toEqual([
    131_072, 0, 1,
  ]);
});
