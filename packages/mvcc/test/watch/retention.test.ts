import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type Mvcc, type WatchBatch, WatchHub } from "../../src/index.js";
import { type MemberStore, splitBatch } from "../../src/internal.js";
import { Searches } from "../../src/watch/searches.js";
import { rangeOf, watchedRangeOf, isSameRange } from "../../src/watch/watcher-index.js";
import { mustOpen, removeScratch, text } from "../support/open.js";
import { compact, put, revision } from "../support/write.js";
import { buildRequest, describeRecord, FakeSink, keyRange, spanRange } from "./fake-sink.js";
import { FakeStore } from "./fake-store.js";
import { CatchUpQueue } from "../../src/watch/catch-up-queue.js";
import { errorWith } from "../jobs/support.js";

afterEach(removeScratch);

/** The key "a" has the value of its revision, from 2 to 6. */
function openWithHistory(): MemberStore {
  const store = mustOpen();
  onTestFinished(() => store.close());
  for (let at = 2; at <= 6; at++) put(store, "a", `${at}`);
  return store;
}

describe("history that is retained for watchers", () => {
  function build(...starts: number[]) {
    const [store, sink] = [openWithHistory(), new FakeSink()];
    const hub = new WatchHub<string>(store, { revisionsMax: 1, watchersMax: 1 });
    const watchers = starts.map((start) => hub.add(buildRequest(sink, { handle: `${start}`, start, previous: true })));
    const asked: string[] = [];
    const keeps = ({ handle }: { handle: string }, behind: number) =>
      asked.push(`${handle}-${behind}`) > 0 && handle !== "3";
    const pins = () => store.owner.fileUses.filter(({ kind }) => kind === "reader").length;
    return { store, sink, hub, watchers, asked, keeps, pins };
  }

  it("serves those who are behind the compaction and are wanted, until they have passed it", async () => {
    const { store, sink, hub, asked, keeps, pins } = build(2, 3, 4, 5);
    const retention = hub.retain(revision(4), keeps);
    compact(store, 4);
    await store.flush();
    expect([asked.splice(0), retention?.review(keeps), asked.splice(0), pins()]).toEqual([
      ["2-2", "3-1", "4-0"],
      true,
      ["2-2", "4-0"],
      1,
    ]);
    hub.advance(99);
    expect(
      sink
        .take()
        .filter((line) => line.startsWith("2@"))
        .map((line) => line.replace(/.*put /, "")),
    ).toEqual(
      [2, 3, 4, 5, 6].map(
        (at) => `a=${at} ${at}/2/${at - 1}${at === 2 ? "" : ` was a=${at - 1} ${at - 1}/2/${at - 2}`}`,
      ),
    );
    expect([sink.compactions, retention?.review(keeps), asked, pins()]).toEqual([
      [{ handle: "3", revision: 4 }],
      false,
      [],
      0,
    ]);
  });

  it.each(["given up", "removed"])("is released once its watcher is %s", (fate) => {
    const { store, sink, hub, watchers, keeps, pins } = build(2);
    const retention = hub.retain(revision(4), keeps);
    compact(store, 4);
    if (fate === "removed") for (const watcher of watchers) hub.remove(watcher);
    expect([retention?.review(() => fate === "removed"), pins(), hub.advance(), sink.compactions.length]).toEqual([
      false,
      0,
      "idle",
      Number(fate !== "removed"),
    ]);
  });

  it("passes a watcher on to the next compaction, which stays open meanwhile", () => {
    const { store, hub, keeps, asked, pins } = build(2);
    const [first, second] = [2, 5].map((to) => {
      const retention = hub.retain(revision(to), keeps);
      compact(store, to);
      return retention;
    });
    expect([second?.review(keeps), pins()]).toEqual([true, 2]);
    hub.advance();
    expect([first?.review(keeps), second?.review(keeps), asked]).toEqual([false, true, ["2-0", "2-2"]]);
    hub.advance(3);
    expect([second?.review(keeps), pins(), hub.retain(revision(6), () => false)]).toEqual([false, 0, undefined]);
  });

  it("is not opened for a compaction that the store refuses, or for a watcher that is compacted already", () => {
    const { store, hub, keeps, asked } = build(2, 4);
    compact(store, 4);
    expect([4, 7, 6].map((to) => hub.retain(revision(to), keeps) !== undefined)).toEqual([false, false, true]);
    expect(asked).toEqual(["4-2"]);
  });
});

it("a reader of the history keeps its compaction until it is closed, and ends with its store", async () => {
  const store = openWithHistory();
  compact(store, 3);
  const [closed, open] = [store.openHistory(), store.openHistory()];
  compact(store, 5);
  const limits = { revisionsMax: 2, bytesMax: 999 };
  const read = (reader: typeof open, from: number) =>
    reader
      ?.history(revision(from), limits)
      .changes.map(({ kind, key, record, previous }) =>
        [kind, text(key), record.length > 0, previous && describeRecord(previous)].join(),
      );
  for (const _ of [1, 2]) closed?.close();
  expect([read(open, 3), read(closed, 5), closed?.isOpen, open?.isOpen]).toEqual([
    ["put,a,true,", "put,a,true,a=3 3/2/2"],
    ["put,a,true,", "put,a,true,a=5 5/2/4"],
    false,
    true,
  ]);
  for (const refused of [() => read(closed, 4), () => open?.openRevision(revision(2))])
    expect(refused).toThrow("mvcc/compacted");
  expect(
    [open?.openRevision(revision(3)), open?.openRevision(revision(4)), store.openRevision(revision(5))].map(
      (one) => one?.hasPrevious,
    ),
  ).toEqual([false, true, false]);
  await store.close();
  expect(open?.isOpen).toBe(false);
  expect(() => read(open, 5)).toThrow("mvcc/closed");
});

describe("a hub", () => {
  it("says how far its slowest watcher lags, and who is catching up", () => {
    const [store, sink, other] = [new FakeStore(), new FakeSink(), new FakeSink()];
    const hub = new WatchHub<string>(store);
    const live = hub.add(buildRequest(sink, { previous: true }));
    const state = () => [hub.lag(), hub.isCatchingUp(live), hub.progressOf(sink), hub.stats().pendingEvents].join();
    const committed = store.commit(["a", "1"]);
    expect([state(), hub.advanceSink(other), hub.progressOf(other)]).toEqual(["0,true,idle,0", "idle", "idle"]);
    hub.publish(committed);
    expect(state()).toBe("0,false,idle,0");
    sink.room = 0;
    for (const value of "23") hub.publish(store.commit(["a", value]));
    expect(state()).toBe("2,true,waiting,1");
    hub.add(buildRequest(other, { start: 2 }));
    sink.room = 9;
    expect([hub.lag(), hub.progressOf(other), hub.advance(9), state(), hub.previousValuesTotal]).toEqual([
      3,
      "more",
      "idle",
      "0,false,idle,0",
      2,
    ]);
  });

  it("reads a large commit from the history only for the watchers that its parts concern, or that came meanwhile", () => {
    const [store, sink] = [new FakeStore(), new FakeSink()];
    const hub = new WatchHub<string>(store);
    const add = (key: string) => hub.add(buildRequest(sink, { handle: key, range: keyRange(key) }));
    const [, removed] = ["a", "b", "c"].map(add);
    const { changes } = new FakeStore().commit(["a", "1"], ["b", "1"]);
    hub.announce(changes);
    if (removed !== undefined) hub.remove(removed);
    add("d");
    hub.publish({ revision: store.commit(["a", "1"], ["b", "1"]).revision, changeCount: 2 });
    expect([hub.stats().slowWatchers, sink.isScheduled, hub.advance(9), sink.take()]).toEqual([
      2,
      true,
      "idle",
      ["a@2: put a=1 2/2/1"],
    ]);
    hub.publish({ revision: store.commit(["e", "1"]).revision, changeCount: 1 });
    expect(hub.stats().slowWatchers).toBe(3);
  });

  it("lets no sink publish or advance while it delivers", () => {
    const [store, sink] = [new FakeStore(), new FakeSink()];
    const hub = new WatchHub<string>(store);
    hub.add(buildRequest(sink));
    sink.onDeliver = () => {
      expect([hub.advance(), hub.advanceSink(sink)]).toEqual(["more", "more"]);
      hub.publish(store.commit(["a", "2"]));
    };
    expect(() => hub.publish(store.commit(["a", "1"]))).toThrow("a sink does not call publish");
  });

  it.each([
    [0, [1, 2, 1, 1]],
    [2, [1, 2, 2]],
    [4, [1, 4]],
    [5, [5]],
  ])("splits a batch with room for %i events into %j, between revisions", (room, counts) => {
    const [store, sink] = [new FakeStore(), new FakeSink()];
    for (const keys of ["a", "bc", "d", "e"]) store.commit(...[...keys].map((key) => [key, "1"] as const));
    const hub = new WatchHub<string>(store);
    hub.add(buildRequest(sink, { start: 2, range: spanRange("a") }));
    hub.advance();
    const batch = sink.batches[0]?.batch as WatchBatch;
    const length = batch.byteLength / 5;
    const groups = splitBatch(batch, { bytesMax: room * (length + 100), eventBytes: 100 });
    expect([groups.map((group) => group.length / length), Buffer.concat(groups)]).toEqual([
      counts,
      Buffer.from(batch.bytes),
    ]);
  });
});

it("two interests are the same only with the same kind and bounds, and give their range back", () => {
  const ranges = [keyRange("a"), keyRange("b"), spanRange("a"), spanRange("b"), spanRange("a", "c")];
  const same = ranges.map((one) =>
    ranges.flatMap((other, at) => (isSameRange(watchedRangeOf(one), watchedRangeOf(other)) ? at : [])),
  );
  expect([same, ranges.map(watchedRangeOf).map(rangeOf)]).toEqual([[[0], [1], [2], [3], [4]], ranges]);
});

it.each([
  [0, [8, 8, 0, 0]],
  [64, [16, 16, 16, 0]],
])("a search that is abandoned after %i rows makes its round scan %j times", (work, scans) => {
  const watcher = (key: string, sinkState: string) => ({
    watchedRange: watchedRangeOf(keyRange(key)),
    sinkState,
    scansBeforeSearch: 0,
    next: 2,
  });
  const round = [watcher("a", "x"), watcher("a", "y"), watcher("b", "x"), watcher("c", "y")];
  const searchHistory = vi.fn((..._: Parameters<Mvcc["searchHistory"]>) => ({ work, step: () => "abandoned" }));
  const step = () => new Searches(64).step({ searchHistory } as never, round[0] as never, round as never);
  expect([
    step(),
    step(),
    round.map(({ scansBeforeSearch }) => scansBeforeSearch),
    searchHistory.mock.calls.length,
  ]).toEqual(["scan", "scan", scans, 1]);
  const limits = searchHistory.mock.lastCall?.[2];
  expect([limits?.stepRows, limits?.changesMax, limits?.workMax(64), limits?.workMax(160)]).toEqual([16, 256, 0, 8]);
});

describe("a hub whose history cannot be read", () => {
  function build(code: string, hasPort = true) {
    const [store, sink, failed, error] = [new FakeStore(), new FakeSink(), vi.fn(), errorWith(code)];
    for (const value of "123") store.commit(["a", value]);
    if (hasPort) Object.assign(sink, { failed });
    const hub = new WatchHub<string>(store);
    const watchers = [2, 2, 3].map((start) => hub.add(buildRequest(sink, { start })));
    vi.spyOn(store, "history").mockImplementationOnce(() => {
      throw error;
    });
    return { hub, sink, failed, error, watchers };
  }

  it("ends the watchers at the damaged place, and serves the others", () => {
    const { hub, sink, failed, error, watchers } = build("SQLITE_CORRUPT");
    expect([hub.advance(), sink.flushes, hub.stats().watchers]).toEqual(["more", 1, 1]);
    expect(failed.mock.calls.map(([watcher, cause]) => [watchers.indexOf(watcher), cause])).toEqual([
      [0, error],
      [1, error],
    ]);
    expect([hub.advance(), sink.take().length]).toEqual(["idle", 1]);
  });

  it.each([
    ["EIO", true],
    ["SQLITE_CORRUPT", false],
  ])("throws %s if it is no damage or no sink can be told", (code, hasPort) => {
    const { hub, failed } = build(code, hasPort);
    expect(() => hub.advance()).toThrow(code);
    expect(failed).not.toHaveBeenCalled();
  });
});

it("a round takes those at the same position first, then those of the same sink, then the others", () => {
  const queue = new CatchUpQueue<string>();
  const [own, other] = [{ behind: new Set() }, { behind: new Set() }];
  const watchers = [
    [1, other],
    [2, own],
    [3, other],
    [3, own],
  ].map(([next, sinkState]) => ({ next, sinkState }) as never);
  for (const watcher of watchers) queue.add(watcher);
  const round = (size: number) =>
    Array.from(queue.readGroup(watchers[3] as never, size), (one) => watchers.indexOf(one as never));
  expect([round(9), round(2)]).toEqual([
    [3, 2, 1, 0],
    [3, 2],
  ]);
  queue.move(watchers[2] as never, revision(4));
  queue.delete(watchers[1] as never);
  expect([round(9), [...queue.at(revision(2))], [...queue.at(revision(4))].length]).toEqual([[3, 0, 2], [], 1]);
});
