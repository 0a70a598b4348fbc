import { type LogIndex, type MemberId, silentLogger, type Term } from "@quorate/common";
import { type EntryId, MvccError } from "@quorate/mvcc";
import { emptyConfState, type Entry, MemoryLog } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { LogCompaction } from "../../src/snapshot/log-compaction.js";

const at = (index: number): EntryId => ({ index: index as LogIndex, term: 1 as Term });

/** A keeper over a real log in memory, and a store and a log on disk that say what was asked of them. */
function buildKeeper(
  options: {
    catchUpEntries?: number;
    catchUpBytes?: number;
    snapshotCount?: number;
    matches?: number[];
    memory?: { logTailBytes: number; logBytes: number; pinnedLogBytes: number };
  } = {},
  voters = [1n, 2n, 3n] as MemberId[],
) {
  const log = new MemoryLog();
  const store = { applied: at(0), durable: at(0), flushed: at(0) };
  const asked: string[] = [];
  const checkpoints: { resolve(): void; reject(error: Error): void }[] = [];
  const fatal: Error[] = [];
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs, after: () => ({ cancel: () => {} }) };
  const keeper = new LogCompaction(
    {
      log,
      snapshotRecordIndex: 0 as LogIndex,
      raft: {
        confState: { ...emptyConfState, voters },
        isLeader: options.matches !== undefined,
        status: () => ({ progress: options.matches?.map((match) => ({ match })) }) as never,
      },
      state: {
        mvcc: Object.assign(store, {
          checkpoint: () => new Promise<void>((resolve, reject) => checkpoints.push({ resolve, reject })),
        }),
      },
      wal: {
        saveSnapshot: ({ index }, done) => {
          asked.push(`mark ${index}`);
          done();
        },
        stats: () => ({ segments: 1, segmentBytes: 0, pendingAppends: 0, batches: 0, syncs: 0, entries: 0, bytes: 0 }),
      },
      compacted: log,
      origins: { mayRecordSnapshot: () => true },
      catchUp: { release: (index) => asked.push(`release ${index}`) },
    },
    { snapshotCount: 1000, catchUpEntries: 1_000_000, ...options },
    { clock, logger: silentLogger, fatal: (error) => fatal.push(error) },
    options.memory,
  );
  const append = (count: number, bytes = 100): void => {
    const first = log.lastIndex + 1;
    const entries: Entry[] = Array.from({ length: count }, (_, i) => ({
      ...at(first + i),
      kind: "normal",
      data: new Uint8Array(bytes),
    }));
    log.append(entries);
  };
  const apply = (index: number): void => {
    store.applied = at(index);
    keeper.applied(index as LogIndex);
  };
  const wait = (ms: number): void => {
    nowMs += ms;
  };
  return { keeper, log, store, asked, checkpoints, fatal, append, apply, wait };
}

describe("the log in memory", () => {
  it.each([
    { voters: [1n], kept: 4 },
    { voters: [1n, 2n], kept: 20 },
  ])("keeps $kept large entries with the voters $voters", ({ voters, kept }) => {
    const { log, append, apply } = buildKeeper({}, voters as MemberId[]);
    append(20, 1_000_000);
    apply(20);
    expect(log.lastIndex - log.firstIndex + 1).toBe(kept);
  });

  it("keeps the configured number of entries for lagging members", () => {
    const { log, append, apply } = buildKeeper({ catchUpEntries: 500 });
    append(2000);
    apply(200);
    expect(log.firstIndex).toBe(1);
    apply(1900);
    expect([log.firstIndex, log.lastIndex]).toEqual([1401, 2000]);
  });

  it("stays within its byte limit, but keeps unapplied entries", () => {
    const { log, append, apply } = buildKeeper({ catchUpBytes: 100_000 });
    for (let i = 1; i <= 50; i++) {
      append(1, 10_000);
      apply(i);
      expect(log.bytes).toBeLessThanOrEqual(100_000);
    }
    expect(log.length).toBeGreaterThan(8);
    append(40, 10_000);
    apply(51);
    expect([log.firstIndex, log.lastIndex]).toEqual([52, 90]);
  });
});

describe("the log on disk", () => {
  it("is truncated only up to the index that the store has synced", async () => {
    const { store, asked, checkpoints, append, apply, wait } = buildKeeper({ snapshotCount: 10 });
    append(30);
    apply(12);
    expect([checkpoints.length, asked]).toEqual([1, []]);
    apply(25);
    store.durable = at(12);
    checkpoints[0]?.resolve();
    await Promise.resolve();
    expect(asked).toEqual(["mark 12", "release 12"]);
    wait(5000);
    apply(26);
    expect(checkpoints.length).toBe(2);
  });

  it("asks for no checkpoint soon after the last, and records those that the store makes by itself", async () => {
    const { store, asked, checkpoints, append, apply, wait } = buildKeeper({ snapshotCount: 10 });
    append(100);
    apply(12);
    store.durable = at(12);
    checkpoints[0]?.resolve();
    await Promise.resolve();
    wait(4999);
    apply(40);
    expect([checkpoints.length, asked]).toEqual([1, ["mark 12", "release 12"]]);
    store.durable = at(35);
    apply(41);
    expect([checkpoints.length, asked.slice(2)]).toEqual([1, ["mark 35", "release 35"]]);
    apply(60);
    expect(checkpoints.length).toBe(1);
    wait(1);
    apply(61);
    expect(checkpoints.length).toBe(2);
  });

  it("ignores a checkpoint from before an installed snapshot", async () => {
    const { keeper, store, asked, checkpoints, append, apply, fatal } = buildKeeper({ snapshotCount: 10 });
    append(20);
    apply(12);
    keeper.restoring(50 as LogIndex);
    store.durable = at(12);
    checkpoints[0]?.resolve();
    await Promise.resolve();
    expect(asked).toEqual([]);
    store.applied = at(50);
    store.durable = at(50);
    keeper.restored(50 as LogIndex);
    expect(asked).toEqual(["release 50"]);
    expect(fatal).toEqual([]);
  });

  it("stops the member if a checkpoint fails, unless the file was replaced", async () => {
    const { keeper, checkpoints, append, apply, fatal, wait } = buildKeeper({ snapshotCount: 10 });
    append(40);
    apply(12);
    keeper.restoring(20 as LogIndex);
    checkpoints[0]?.reject(new MvccError({ code: "mvcc/replaced" }));
    await new Promise((resolve) => setImmediate(resolve));
    expect(fatal).toEqual([]);
    wait(5000);
    apply(35);
    expect(checkpoints.length).toBe(2);
    checkpoints[1]?.reject(new MvccError({ code: "mvcc/io", path: "/db", reason: "no" }));
    await new Promise((resolve) => setImmediate(resolve));
    expect(fatal.map((error) => error.message)).toEqual(["mvcc/io: an operation on /db has failed: no"]);
  });
});

describe("the log under a memory budget", () => {
  const memory = { logTailBytes: 10_500, logBytes: 51_000, pinnedLogBytes: 100_000 };

  it.each([
    { role: "follower", matches: undefined, first: 91 },
    { role: "leader whose followers have everything", matches: [100, 100, 100], first: 91 },
    { role: "leader with a follower that lags", matches: [100, 100, 70], first: 71 },
    { role: "leader with a follower that lags beyond the bound", matches: [100, 100, 20], first: 51 },
  ])("begins at entry $first on a $role", ({ matches, first }) => {
    const { log, append, apply } = buildKeeper({ memory, ...(matches && { matches }) });
    append(100, 1000);
    apply(100);
    expect(log.firstIndex).toBe(first);
  });

  it("records a snapshot once a restart would replay more bytes than the log may hold", () => {
    const { store, asked, append, apply } = buildKeeper({ memory });
    append(40, 1000);
    store.durable = at(30);
    apply(40);
    expect(asked).toEqual([]);
    append(40, 1000);
    apply(80);
    expect(asked).toEqual(["mark 30", "release 30"]);
  });
});
