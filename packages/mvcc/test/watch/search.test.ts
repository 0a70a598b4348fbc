import type { Revision } from "@quorate/common";
import * as fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import type { HistorySearch, KeyRange, WatchHubOptions, WatchSource } from "../../src/index.js";
import { spanContains, latin1SpanOf } from "../../src/record/key-range.js";
import { WatchHub } from "../../src/watch/watch-hub.js";
import { bytes, mustOpen, nextEntry, removeScratch } from "../support/open.js";
import { compactFully } from "../support/write.js";
import { buildRequest, decodeEvent, describeRecord, FakeSink, keyRange, spanRange } from "./fake-sink.js";
import { FakeStore, type Write } from "./fake-store.js";

afterEach(removeScratch);

/** A hub on the real store, with a count of the rows that it reads and the paths that it takes. */
class Observed implements WatchSource {
  readonly store = mustOpen({ compactionSleepMs: 0 });
  readonly hub: WatchHub<string>;
  readonly reached = new Set<string>();
  rows = 0;

  constructor(options: Partial<WatchHubOptions>) {
    this.hub = new WatchHub(this, options);
  }

  get revision(): Revision {
    return this.store.revision;
  }

  get compactedRevision(): Revision | undefined {
    return this.store.compactedRevision;
  }

  readonly history: WatchSource["history"] = (from, limits) => {
    const batch = this.store.history(from, limits);
    this.rows += batch.changes.length;
    this.reached.add(from === this.compactedRevision ? "scan at the compacted revision" : "scan");
    return batch;
  };

  readonly searchHistory: NonNullable<WatchSource["searchHistory"]> = (range, from, limits): HistorySearch => {
    const search = this.store.searchHistory(range, from, limits);
    const [step, read] = [search.step.bind(search), search.read.bind(search)];
    const { revision, flushed } = this.store;
    search.step = () => {
      const { work } = search;
      const state = step();
      this.rows += search.work - work;
      if (state === "searching" && this.store.flushed.index > flushed.index) this.reached.add("flush during a search");
      if (state !== "abandoned") return state;
      if (from <= (this.compactedRevision ?? 0)) this.reached.add("compaction during a search");
      else this.reached.add(search.work === 0 ? "refused" : "abandoned");
      return state;
    };
    search.read = (at, bounds) => {
      const batch = read(at, bounds);
      this.rows += batch.changes.length;
      if (search.end <= revision) this.reached.add("too many changes");
      if (at > from) this.reached.add("second read");
      for (const change of batch.changes)
        this.reached.add(`${change.kind} ${"older" in change ? "buffered" : "flushed"}`);
      return batch;
    };
    return search;
  };

  commit(writes: readonly Write[]): void {
    const transaction = this.store.begin(nextEntry(this.store));
    for (const [key, value] of writes) {
      if (value === undefined) transaction.deleteRange(keyRange(key), { wantPrevious: false });
      else transaction.put({ key: bytes(key), value: bytes(value), lease: undefined });
    }
    this.hub.publish(transaction.commit());
  }

  watch(range: KeyRange, start: number, sink = new FakeSink()): FakeSink {
    this.hub.add(buildRequest(sink, { range, start }));
    return sink;
  }

  /** Gives each sink a step in turn, until all are idle. */
  settle(sinks: readonly FakeSink[]): void {
    while (sinks.some((sink) => sink.isScheduled)) for (const sink of sinks) sink.step(this.hub);
  }
}

const eventCount = (sink: FakeSink): number => sink.batches.reduce((sum, { batch }) => sum + batch.count, 0);

describe("catching up through the indexes", () => {
  const ranges = [keyRange("b"), keyRange("c"), keyRange("e"), spanRange("b", "d"), spanRange("c"), spanRange("b")];
  /** Changes of other keys, which make a scan expensive. */
  const filler = Array.from({ length: 60 }, (_, i): Write => [`a${i}`, "other"]);

  async function run(seed: number): Promise<Set<string>> {
    const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 12_000 });
    const below = (bound: number): number => (numbers.pop() as number) % bound;
    const real = new Observed({ rowsMax: 2 + (seed % 3) * 3, revisionsMax: 3 });
    const model = new FakeStore();
    const sinks = [new FakeSink(), new FakeSink(), new FakeSink()];
    const watches: { range: KeyRange; next: number }[] = [];
    const outstanding = ({ range, next }: (typeof watches)[number]) => {
      const span = latin1SpanOf(range);
      return model.changes.filter(({ revision, keyLatin1 }) => revision >= next && spanContains(span, keyLatin1));
    };
    for (const sink of sinks) {
      sink.onDeliver = ({ handle }, batch) => {
        const watch = watches[Number(handle)] as (typeof watches)[number];
        const wanted = outstanding(watch).filter(({ revision }) => revision <= batch.lastRevision);
        expect(batch.parts.map(decodeEvent), `seed ${seed}`).toEqual(
          wanted.map(({ kind, record, previous }) => ({
            type: kind,
            kv: describeRecord(record),
            previous: previous && describeRecord(previous),
          })),
        );
        expect(new Set(wanted.map(({ revision }) => revision)).size).toBeLessThanOrEqual(3);
        watch.next = batch.lastRevision + 1;
      };
    }
    for (let i = 0; i < 300; i++) {
      const keys = [..."bcd"].filter((_, place) => below(2 + place * 2) === 0);
      const writes = keys.map((key): Write => [key, below(key === "b" ? 25 : 3) === 0 ? undefined : `v${i}`]);
      model.commit(["a", "other"], ...writes);
      real.commit([...filler, ...writes]);
      if (below(12) === 0) await real.store.flush();
      const oldest = real.compactedRevision ?? 1;
      if (below(8) === 0) {
        const range = ranges[below(ranges.length)] as KeyRange;
        const start = oldest + below(below(2) === 0 ? 3 : real.revision + 1 - oldest);
        const handle = String(watches.push({ range, next: start }) - 1);
        real.hub.add(buildRequest(sinks[below(3)] as FakeSink, { handle, range, start, previous: true }));
      }
      for (const sink of sinks) {
        sink.room = below(15) === 0 ? 0 : Number.POSITIVE_INFINITY;
        for (let steps = below(12); steps > 0; steps--) sink.step(real.hub);
      }
      if (below(15) === 0 && oldest < real.revision) {
        model.compact(oldest + 1);
        await compactFully(real.store, oldest + 1);
      }
    }
    for (const sink of sinks) sink.room = Number.POSITIVE_INFINITY;
    real.settle(sinks);
    const compactions = sinks.flatMap((sink) => sink.compactions);
    for (const [i, watch] of watches.entries()) {
      const compaction = compactions.find(({ handle }) => handle === String(i));
      if (compaction === undefined) expect(outstanding(watch), `seed ${seed}`).toEqual([]);
      else expect(watch.next).toBeLessThan(compaction.revision);
    }
    expect(real.hub.progress).toBe("idle");
    await real.store.close();
    return real.reached;
  }

  it("gives exactly the model's events while the store is written, flushed and compacted", async () => {
    const missing = new Set([
      "abandoned",
      "compaction during a search",
      "delete buffered",
      "delete flushed",
      "flush during a search",
      "put buffered",
      "put flushed",
      "scan",
      "scan at the compacted revision",
      "second read",
      "too many changes",
    ]);
    // A quick run ends with the first seed after which every path has been reached.
    for (let i = 0; i < 4 && (missing.size > 0 || process.env.QUORATE_TESTS !== "quick"); i++) {
      for (const path of await run(Number(process.env.SEED ?? 1) + i)) missing.delete(path);
    }
    expect([...missing]).toEqual([]);
  });
});

describe("the cost of catching up", () => {
  const name = (i: number): string => `k${String(i).padStart(4, "0")}`;
  const historyRows = 10_000;

  /** Ten versions of 1,000 keys, in revisions of 20 changes. */
  async function build(options: Partial<WatchHubOptions> = {}): Promise<Observed> {
    const real = new Observed({ rowsMax: 100, ...options });
    for (let i = 0; i < historyRows; i += 20) {
      real.commit(Array.from({ length: 20 }, (_, j) => [name((i + j) % 1000), `v${i}`]));
      if (i === 9000) await real.store.flush();
    }
    return real;
  }

  it("follows the history of a few keys, whatever other sinks wait for", async () => {
    const real = await build();
    const noisy = new FakeSink();
    for (let i = 0; i < 3000; i++) real.watch(spanRange("k"), 1, noisy);
    const sinks = [1, 2, 3].map(() => real.watch(spanRange(name(500), name(505)), 1));
    real.settle(sinks.slice(0, 1));
    expect(eventCount(sinks[0] as FakeSink)).toBe(50);
    expect(real.rows).toBeLessThan(150);
    await real.store.close();
  });

  it("is one scan for the watchers of many sinks that cover the history together", async () => {
    const real = await build();
    const sinks = Array.from({ length: 500 }, (_, i) => real.watch(spanRange(name(2 * i), name(2 * i + 2)), 400));
    real.settle(sinks);
    expect(real.rows).toBe(102 * 20);
    await real.store.close();
  });

  it("is one scan for each full round of wide watchers", async () => {
    const real = await build({ watchersMax: 4, revisionsMax: 5 });
    const sinks = Array.from({ length: 12 }, () => real.watch(spanRange("k"), 452));
    real.settle(sinks);
    expect(sinks.map(eventCount)).toEqual(sinks.map(() => 1000));
    expect(real.rows).toBe(3 * 1000);
    expect([...real.reached]).toEqual(["refused", "scan"]);
    await real.store.close();
  });

  it("is bounded for a watcher behind which new ones keep starting", async () => {
    const real = await build();
    const sink = real.watch(spanRange("k"), 482);
    for (let step = 0; step < 8; step++) {
      real.watch(spanRange("k"), 1);
      sink.step(real.hub);
    }
    expect(eventCount(sink)).toBe(400);
    await real.store.close();
  });

  it("falls back to a scan when too many searches are in progress", async () => {
    const real = await build({ watchersMax: 1 });
    const sinks = Array.from({ length: 129 }, (_, i) => real.watch(spanRange(name(i), name(i + 4)), 1));
    for (const sink of sinks.slice(0, 128)) sink.step(real.hub);
    expect(real.reached).not.toContain("scan");
    sinks[128]?.step(real.hub);
    expect(real.reached).toContain("scan");
    real.settle(sinks);
    expect(sinks.map(eventCount)).toEqual(sinks.map(() => 40));
    await real.store.close();
  });
});
