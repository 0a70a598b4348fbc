import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { BackendSize } from "../src/backend/jobs.js";
import { HashSummary } from "../src/backend/query/hash-summary.js";
import { HistoryScan } from "../src/backend/query/history-scan.js";
import { SizeMeasurement } from "../src/backend/rewrite/size-measurement.js";
import type { Mvcc, MvccOptions } from "../src/index.js";
import { Model } from "./model/model.js";
import { breakWrites } from "./support/break-writes.js";
import { type Entry, entriesOf, putAll, removeAll } from "./support/fragment.js";
import { buildPorts, bytes, ManualClock, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, compactFully, put, remove, revision } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** Counts the rows of the history that are read and verified. */
function countReadRows(): { rows: number } {
  const [counter, { slice }] = [{ rows: 0 }, HistoryScan.prototype];
  vi.spyOn(HistoryScan.prototype, "slice").mockImplementation(function* (this: HistoryScan, ...parameters) {
    for (const row of slice.apply(this, parameters)) {
      counter.rows++;
      yield row;
    }
  });
  return counter;
}

/** A store and the model, with the same random history. Compactions advance only when the clock does. */
class Twins {
  readonly #data: DataGenerator;
  readonly #options: Partial<MvccOptions>;
  readonly #writes: ReturnType<typeof breakWrites>;
  readonly #model = new Model();
  readonly #clock = new ManualClock();
  #path = `${scratchDirectory()}/db`;
  #store: Mvcc;

  constructor(data: DataGenerator, writes: ReturnType<typeof breakWrites>) {
    this.#data = data;
    this.#writes = writes;
    this.#options = {
      compactionBatchLimit: data.pick([3, 1000]),
      compactionHashBytes: data.pick([0, 100, 5000, 1_000_000, 1_000_000]),
      compactionVerifyBytes: data.pick([0, 0, 10_000]),
      compactionRewriteBytes: data.pick([0, undefined, undefined]),
    };
    this.#store = this.#open();
  }

  async step(): Promise<void> {
    const data = this.#data;
    this.change(data.pick([1, 1, 4, 20]));
    const event = data.pick(["none", "none", "none", "overlap", "hash", "no space", "defragment", "restart", "crash"]);
    const compactions = [this.#compact()];
    // Of more than ten waiting compactions, the first ones take no hash.
    for (let more = event === "overlap" ? data.pick([1, 2, 12]) : 0; more > 0; more--) {
      this.change(data.int(1, 6));
      compactions.push(this.#compact());
    }
    await this.#store.flush();
    this.#clock.advance(data.int(0, 30));
    if (event === "hash") await this.#expectHash(this.#model.revision);
    if (event === "restart" || event === "crash") await this.#restart(event);
    if (event === "no space") {
      this.#writes.with("SQLITE_FULL");
      this.#clock.advance(20);
      this.#writes.with(undefined);
      this.#clock.advance(1000);
    }
    await this.#until(this.#store.whenCompacted());
    if (event === "defragment") await this.#until(this.#store.defragment());
    const remembered = event === "overlap" ? compactions.slice(-10) : compactions;
    for (const at of remembered) await this.#expectHash(at);
  }

  change(count: number): void {
    const data = this.#data;
    for (let n = 0; n < count; n++) {
      const [transaction, number] = [this.#model.begin(), data.int(100, 220)];
      const dice = data.int(0, 300);
      if (dice < 30) {
        const [start, end] = dice === 0 ? ["k", "l"] : [`k${number}`, `k${number + data.int(1, 4)}`];
        transaction.deleteRange({ start, end });
        remove(this.#store, { kind: "span", start: bytes(start), end: bytes(end) });
      } else {
        const value = data.value({ bytes: data.int(0, dice < 35 ? 40_000 : dice < 100 ? 5000 : 300) });
        transaction.put(`k${number}`, value.toString("latin1"), 0n);
        put(this.#store, `k${number}`, value.toString("latin1"));
      }
      transaction.commit();
    }
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  #open(): Mvcc {
    return mustOpen({ ...this.#options, path: this.#path }, buildPorts({ clock: this.#clock }));
  }

  #compact(): number {
    while (this.#model.revision <= Math.max(this.#model.compacted, 1)) this.change(1);
    const { revision: newest, compacted } = this.#model;
    const to = this.#data.pick([newest, this.#data.int(Math.max(compacted, 1) + 1, newest)]);
    expect(this.#model.compact(to, { takesHash: true })).toBeUndefined();
    compact(this.#store, to);
    return to;
  }

  /** A crash leaves the files as they are at this moment. */
  async #restart(kind: "restart" | "crash"): Promise<void> {
    if (kind === "crash") {
      const from = this.#path;
      this.#path = `${scratchDirectory()}/db`;
      for (const suffix of ["", "-wal"])
        if (existsSync(from + suffix)) copyFileSync(from + suffix, this.#path + suffix);
    }
    await this.#until(this.#store.close());
    this.#store = this.#open();
    this.#model.restart();
  }

  async #expectHash(at: number): Promise<void> {
    const { hash, compactRevision = -1 } = await this.#until(this.#store.hashKv(revision(at)));
    expect({ hash, compacted: compactRevision, revision: at }).toEqual(this.#model.hashKv(at));
  }

  async #until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    while (!isSettled) {
      this.#clock.advance(50);
      await new Promise(setImmediate);
    }
    return promise;
  }
}

const open = (options: Partial<MvccOptions> = {}, ports = buildPorts()): Mvcc =>
  mustOpen({ compactionSleepMs: 0, compactionRewriteBytes: Number.MAX_SAFE_INTEGER, ...options }, ports);

describe("the hash of a compaction", () => {
  it("equals the model's, also after overlapping compactions, a full disk, a restart or a crash", async () => {
    const [writes, takeOld] = [breakWrites(), HashSummary.prototype.takePrevious];
    let unmarkedChunks = 0;
    vi.spyOn(HashSummary.prototype, "takePrevious").mockImplementation(function (this: HashSummary) {
      const chunk = takeOld.call(this);
      if (chunk?.isOutdated === false) unmarkedChunks++;
      return chunk;
    });
    const property = fc.property(fc.nat(), async (seed) => {
      const twins = new Twins(new DataGenerator(seed), writes);
      try {
        twins.change(100);
        for (let step = 0; step < 20; step++) await twins.step();
      } finally {
        await twins.close();
      }
    });
    const numRuns = Number(process.env.RUNS ?? (process.env.QUORATE_TESTS === "quick" ? 8 : 40));
    await fc.assert(property, { numRuns, plugins: [fc.unbiased()], endOnFailure: true });
    expect(unmarkedChunks).toBeGreaterThan(numRuns * 10);
  }, 600_000);

  it("reads no more rows in a store that is ten times as large", async () => {
    const counter = countReadRows();
    const rowsIn = async (keys: number): Promise<number> => {
      const [store, entries] = [open({ compactionVerifyBytes: 20_000 }), entriesOf(keys, () => ({}))];
      putAll(store, entries);
      await compactFully(store, store.revision);
      putAll(
        store,
        entries.filter((_, n) => n % (keys / 30) === 0),
      );
      counter.rows = 0;
      await compactFully(store, store.revision);
      const { rows } = counter;
      const { hash } = await store.hashKv(store.revision);
      put(store, "later", "");
      await compactFully(store, store.revision);
      expect((await store.hashKv(revision(store.revision - 1))).hash).toBe(hash);
      await store.close();
      return rows;
    };
    const small = await rowsIn(1500);
    expect(small).toBeLessThan(500);
    expect(await rowsIn(15_000)).toBeLessThan(1.2 * small);
  });

  it("does not read a large record that the compaction removes", async () => {
    const [counter, store] = [countReadRows(), open({ compactionVerifyBytes: 0 })];
    const entries = entriesOf(40, (data) => ({ value: data.bytes(5000) }));
    putAll(store, entries);
    await compactFully(store, store.revision);
    putAll(store, entries.slice(10, 20));
    const { hash } = await store.hashKv(undefined);
    counter.rows = 0;
    await compactFully(store, store.revision);
    expect([counter.rows, (await store.hashKv(store.revision)).hash]).toEqual([10, hash]);
    await store.close();
  });

  it.each([0, 500, 999])("meets a corrupt record within one rotation, while the store grows: record %i", async (n) => {
    const [path, corrupt] = [`${scratchDirectory()}/db`, vi.fn()];
    const store = open({ path, compactionVerifyBytes: 100_000 }, buildPorts({ damaged: corrupt }));
    putAll(
      store,
      entriesOf(1000, () => ({})),
    );
    await compactFully(store, store.revision);
    const db = new Database(path);
    db.prepare(
      "UPDATE history SET record = CAST(substr(record, 1, 99) || 'abcd' || substr(record, 104) AS BLOB) WHERE seq = ?",
    ).run(n + 1);
    db.close();
    await expect(store.hashKv(undefined)).rejects.toMatchObject({ fault: { code: "mvcc/corrupt" } });
    corrupt.mockClear();
    let compactions = 0;
    for (; compactions < 10 && corrupt.mock.calls.length === 0; compactions++) {
      putAll(
        store,
        entriesOf(300 + compactions, () => ({})),
      );
      await compactFully(store, store.revision);
    }
    // A thousand records have 450 kB.
    expect(compactions).toBe({ 0: 1, 500: 3, 999: 5 }[n]);
    await store.close();
  });

  it("reads every row in format 1, which has no checksums", async () => {
    const [counter, store] = [countReadRows(), open({ format: 1, compactionVerifyBytes: 0 })];
    putAll(
      store,
      entriesOf(200, () => ({})),
    );
    await compactFully(store, store.revision);
    put(store, "later", "");
    await compactFully(store, store.revision);
    expect(counter.rows).toBe(401);
    await store.close();
  });
});

describe("a summary", () => {
  it("returns its pieces in order, and joins them to stay within its memory", () => {
    const [summary, chunks] = [new HashSummary({ bytesMax: 100_000, verifyBytes: 0 }), 50_000];
    summary.begin(1, chunks * 4000);
    for (let n = 1; n <= chunks; n++)
      summary.add({ endRowId: n * 2 ** 30 + 1, crc: n, bytes: 4000, isOutdated: n === 20, isOneRow: true });
    summary.end();
    expect(summary.isTooLarge).toBe(false);
    summary.begin(2, chunks * 4000);
    for (let n = 16; n <= chunks; n += 16)
      expect(summary.takePrevious()).toMatchObject({
        endRowId: n * 2 ** 30 + 1,
        bytes: 64_000,
        isOutdated: n === 32,
        isOneRow: false,
      });
    expect(summary.takePrevious()).toBeUndefined();
    for (let n = 0; n < 25; n++) summary.onRowsRemoved(n * 1_000_000, 3);
    expect(summary.isTooLarge).toBe(true);
  });
});

describe("the size in use", () => {
  const drawValue = (data: DataGenerator): Uint8Array => data.bytes(data.pick([200, 2100, data.int(1000, 9000)]));

  it("follows steady updates without a survey, and a change of the content with one", async () => {
    const { seed = 1 } = fc.readConfigureGlobal();
    const [store, data] = [open(), new DataGenerator(seed)];
    const entries = entriesOf(7000, () => ({ value: drawValue(data) }));
    const update = async (value: () => Uint8Array): Promise<void> => {
      putAll(
        store,
        Array.from({ length: 1000 }, (): Entry => ({ ...data.pick(entries), value: value() })),
      );
      await compactFully(store, store.revision);
    };
    const expectPredicted = async (): Promise<void> => {
      const predicted = store.size().inUseBytes;
      await store.defragment();
      expect(Math.abs(predicted / store.size().totalBytes - 1)).toBeLessThan(0.03);
    };
    putAll(store, entries);
    await compactFully(store, store.revision);
    const surveys = vi.spyOn(SizeMeasurement.prototype, "advance");
    const isSurveyed = async (work: () => Promise<void>): Promise<boolean> => {
      surveys.mockClear();
      await work();
      return (surveys.mock.contexts as SizeMeasurement[]).some(({ afterRowId }) => afterRowId === undefined);
    };
    const steady = () => update(() => drawValue(data));
    for (let round = 0; round < 5; round++) expect(await isSurveyed(steady)).toBe(false);
    await expectPredicted();
    for (let round = 0; round < 7; round++) expect(await isSurveyed(steady)).toBe(false);
    expect(await isSurveyed(steady), "every row may have been replaced").toBe(true);
    expect(await isSurveyed(() => update(() => data.bytes(10))), "the values have shrunk").toBe(true);
    await expectPredicted();
    putAll(
      store,
      entriesOf(500, () => ({ value: data.bytes(1) })),
    );
    removeAll(store, entries.slice(0, 1));
    expect(await isSurveyed(() => compactFully(store, store.revision)), "there are more keys").toBe(true);
    await store.close();
  }, 120_000);

  it("is surveyed without the overflow pages of large records", async () => {
    const path = `${scratchDirectory()}/db`;
    const store = open({ path });
    putAll(
      store,
      entriesOf(100, (data) => ({ value: data.bytes(14_000) })),
    );
    await store.close();
    const db = new Database(path);
    const overflowing = db.prepare("SELECT pageno FROM dbstat WHERE pagetype = 'overflow'").pluck().all() as number[];
    db.close();
    expect(overflowing).toHaveLength(300);
    const file = readFileSync(path);
    const survey = () => {
      const reader = new Database(path, { readonly: true });
      const size = { pages: file.length / 4096, freePages: 0, pageBytes: 4096, lastRowId: 100 } as BackendSize;
      const scan = new SizeMeasurement(reader, size);
      while (scan.advance(size) === undefined);
      reader.close();
      return scan.rows;
    };
    const rows = survey();
    for (const page of overflowing) file.fill(0xff, (page - 1) * 4096, page * 4096);
    writeFileSync(path, file);
    expect(survey()).toEqual(rows);
  });

  it("is not surveyed again because of the writes beside a survey", async () => {
    const [store, data] = [open(), new DataGenerator(1)];
    const entries = entriesOf(7000, () => ({ value: drawValue(data) }));
    putAll(store, [...entries, ...entries.slice(0, 200)]);
    const [surveys, { advance }] = [new Set<SizeMeasurement>(), SizeMeasurement.prototype];
    let rowsAtEnd = 0;
    vi.spyOn(SizeMeasurement.prototype, "advance").mockImplementation(function (this: SizeMeasurement, size) {
      if (surveys.size === 0) {
        putAll(store, entries.slice(0, 1000));
        void store.flush();
      }
      surveys.add(this);
      rowsAtEnd = size.historyRows;
      return advance.call(this, size);
    });
    for (let round = 0; round < 3; round++) {
      surveys.clear();
      await compactFully(store, store.revision);
      expect(rowsAtEnd).toBe(8000);
      expect([...surveys].map(({ afterRowId }) => afterRowId === undefined)).toEqual([round === 0]);
    }
    await store.close();
  }, 120_000);

  it.each(["a survey", "a defragmentation"])(
    "notices values that outgrow half a page, after %s",
    async (last) => {
      const [store, data] = [open(), new DataGenerator(1)];
      const entries = entriesOf(9000, () => ({ value: data.bytes(1900) })).map((entry, n) => ({
        ...entry,
        key: bytes(`key/${10_000 + n}`),
      }));
      putAll(store, [...entries, ...entries.slice(0, 200)]);
      await compactFully(store, store.revision);
      if (last === "a defragmentation") await store.defragment();
      const before = store.size().inUseBytes;
      // All in all, the bytes grow by less than 5%.
      putAll(
        store,
        entries.slice(0, 3000).map((entry) => ({ ...entry, value: data.bytes(2100) })),
      );
      await compactFully(store, store.revision);
      const predicted = store.size().inUseBytes;
      await store.defragment();
      expect(store.size().totalBytes / before).toBeGreaterThan(1.25);
      expect(Math.abs(predicted / store.size().totalBytes - 1)).toBeLessThan(0.03);
      await store.close();
    },
    120_000,
  );
});
