import { createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { setImmediate, setTimeout } from "node:timers/promises";
import type { LogIndex, Term } from "@quorate/common";
import { expect, vi } from "vitest";
import { DatabaseBuilder, type Mvcc, type MvccOptions, openMvcc } from "../../src/index.js";
import { at } from "../support/compare.js";
import { buildPorts, ManualClock, nextEntry, realClock } from "../support/open.js";
import { encodeModelRecord } from "./hash.js";
import { HistoryData } from "./history-data.js";
import { Model, type ModelQuery, type ModelState } from "./model.js";
import type { Operation, QueryChoice, SpanChoice, Start } from "./operations.js";
import type { ReachedPaths } from "./reached-paths.js";
import { ReadChecks } from "./read-checks.js";
import { checkTransaction, checkWrite } from "./write-checks.js";

const all = { start: "\0", end: undefined };

/** A store and its model that go through the same history. */
export class HistoryRun {
  readonly model = new Model();
  readonly data: HistoryData;
  store: Mvcc;
  readonly #options: MvccOptions;
  readonly #reached: ReachedPaths;
  /** Without a store thread, time passes only when the history says so. */
  readonly #clock = new ManualClock();
  #reads: ReadChecks;
  #backup: Readonly<{ path: string; state: ModelState }> | undefined;
  /** A compaction was asked for and not waited for. */
  #isCompacting = false;

  constructor(start: Start, keyCount: number, options: MvccOptions, reached: ReachedPaths) {
    this.data = new HistoryData(start.seed, keyCount);
    this.#options = { ...start.options, compactionSleepMs: 0, ...options };
    this.#reached = reached;
    if (start.restored) this.#restore();
    [this.store, this.#reads] = this.#open();
  }

  async run(operation: Operation): Promise<void> {
    const { store, data } = this;
    const reads = this.#reads;
    switch (operation.kind) {
      case "transaction":
        checkTransaction(this, operation.steps, operation.aborts);
        return reads.totals();
      case "write":
        if (await this.#whileTimePasses(checkWrite(this, operation.writes))) this.#reached.add("large write");
        return reads.totals();
      case "compact":
        return this.#compact(this.#revision(operation.part), operation.waits);
      case "read":
        return reads.range(this.query(operation.query));
      case "sweep":
        return this.#sweep(operation.span, operation.limit);
      case "snapshot": {
        const query = this.query(operation.query);
        const revision = query.revision ?? this.model.revision;
        return reads.snapshot(
          query,
          operation,
          async () => {
            for (const other of operation.meanwhile) await this.run(other);
            if (this.model.compacted > revision) this.#reached.add("snapshot read across a compaction");
          },
          () => this.#clock.advance(0),
        );
      }
      case "count-after-reopen": {
        // A store that was opened after a revision must count its keys from the history on disk.
        const query = { span: data.span(operation.span), revision: this.model.revision, countOnly: true };
        checkTransaction(this, operation.before, false);
        await this.#reopen();
        checkTransaction(this, operation.after, false);
        return this.#reads.snapshot(query, { stepBytes: 5000, sortBytes: 20_000 }, async () => {});
      }
      case "cursor":
        return reads.cursor(data.span(operation.span), this.#revision(operation.part), operation.maxRecords);
      case "history":
        return reads.history(this.#revision(operation.part), data.span(operation.span), operation);
      case "leased":
        return reads.leasedKeys(data.lease(operation.lease), operation.from && data.key(operation.from));
      case "hash":
        return this.#hash(this.#revision(operation.part));
      case "flush":
        await store.flush();
        return expect(store.flushed).toEqual(store.applied);
      case "checkpoint":
        await store.checkpoint();
        return expect(store.durable).toEqual(store.applied);
      case "defragment":
        return this.#whileTimePasses(store.defragment());
      case "upgrade":
        if (store.format === 1) this.#reached.add("format upgrade");
        return store.upgradeFormat();
      case "scrub":
        return void (await store.scrub());
      case "release-pages":
        return store.releasePages();
      case "evict-caches":
        return store.evictCaches();
      case "wait":
        return this.#clock.advance(2500);
      case "backup":
        return this.#takeBackup();
      case "install":
        return this.#install();
      case "reopen":
        return this.#reopen();
    }
  }

  query(choice: QueryChoice): ModelQuery {
    const query = { ...choice, span: this.data.span(choice.span) };
    for (const name of ["revision", "minMod", "maxMod", "minCreate", "maxCreate"] as const) {
      const part = choice[name];
      query[name] = part === undefined ? undefined : this.#revision(part);
    }
    return query;
  }

  /** Compares revisions from all over the history, and then the newest one again with empty caches. */
  async checkAll(): Promise<void> {
    const { model, data } = this;
    const isSmall = data.keys.length < 100;
    for (const revision of new Set(
      Array.from({ length: isSmall ? 11 : 3 }, (_, i) => this.#revision(i * (isSmall ? 10 : 50))),
    )) {
      this.#reads.range({ span: all, revision });
      const memory = { stepBytes: 2000, sortBytes: 0 };
      await this.#reads.snapshot(
        { span: all, revision },
        memory,
        async () => {},
        () => this.#clock.advance(0),
      );
      for (const key of isSmall ? data.keys : data.hotKeys) {
        this.#reads.range({ span: { start: key, end: `${key}\0` }, revision });
      }
    }
    // All reads so far may have come while the store had not yet heard what its thread has written.
    await vi.waitUntil(() => {
      this.#reads.range({ span: all, limit: 1 });
      return this.#reads.mirrored > 0;
    }, 60_000);
    this.#reached.add("mirror read");
    await this.#reopen();
    this.#reads.range({ span: all });
    this.#reads.history(1, all, { revisionsMax: 10_000, bytesMax: 1e9 });
    await this.#hash(model.revision);
    await this.store.scrub();
    const compresses = this.store.isConverted && this.store.uncompressedBytes() > this.store.size().inUseBytes;
    if (
      compresses &&
      model.records.some(({ value, lease }) => lease !== 0n && value.startsWith('{"app') && value.length >= 2048)
    ) {
      this.#reached.add("compressed record with a lease");
    }
  }

  close(): Promise<void> {
    this.#reads.close();
    return this.store.close();
  }

  #restore(): void {
    const records = this.data.restoredRecords();
    const revision = at(records[0]?.main as number);
    const builder = new DatabaseBuilder(this.#options.path, { format: this.#options.format });
    for (const record of records) builder.add({ ...record, isDeletion: false, record: encodeModelRecord(record) });
    const applied = { index: 1 as LogIndex, term: 1 as Term };
    builder.finish({ applied, revision, compactedRevision: revision, finishedCompaction: revision });
    this.model.restart({ revision, compacted: revision, records, bucket: new Map() });
  }

  #open(): [Mvcc, ReadChecks] {
    const ports = buildPorts({ clock: this.#options.storeThread ? realClock : this.#clock });
    const store = openMvcc(this.#options, { ...ports, damaged: ports.fatal });
    const reads = new ReadChecks(store, this.model, this.#options);
    reads.opened();
    return [store, reads];
  }

  async #reopen(): Promise<void> {
    await this.close();
    [this.store, this.#reads] = this.#open();
    this.model.restart();
    await this.#finishCompaction();
  }

  async #takeBackup(): Promise<void> {
    const live = this.model.revision % 2 === 0 ? await this.store.liveBackup() : undefined;
    if (live !== undefined) this.#reached.add("live backup");
    const backup = live ?? (await this.store.backup());
    const path = `${this.#options.path}.saved`;
    expect([backup.revision, backup.applied]).toEqual([this.model.revision, this.store.applied]);
    await pipeline(backup.chunks(65_536), createWriteStream(path));
    backup.close();
    this.#backup = { path, state: { ...this.model } };
  }

  /** Goes back to the last backup, or to one that is taken now. */
  async #install(): Promise<void> {
    if (this.#backup === undefined) await this.#takeBackup();
    const { path, state } = this.#backup as { path: string; state: ModelState };
    this.#backup = undefined;
    await this.store.install(path);
    this.model.restart(state);
    this.#reads.opened();
    await this.#finishCompaction();
    this.#reached.add("install");
  }

  /** Reads a span in pages and by single keys, twice, which is what makes the store keep blocks. */
  async #sweep(span: SpanChoice, limit: number): Promise<void> {
    const keys = this.data.keysIn(span);
    const { end } = this.data.span(span);
    for (let pass = 0; pass < 2; pass++) {
      for (let index = pass; index < keys.length; index += Math.ceil(keys.length / 8)) {
        const start = keys[index] as string;
        this.#reads.range({ span: { start, end: `${start}\0` } });
        this.#reads.range({ span: { start, end }, limit });
      }
      // This gives the store thread a chance to gather blocks. No result depends on it.
      if (pass === 0 && this.#options.storeThread) await setTimeout(30);
    }
  }

  async #compact(to: number, waits: boolean): Promise<void> {
    const rejection = this.model.compact(to, { takesHash: true });
    const transaction = this.store.begin(nextEntry(this.store));
    if (rejection !== undefined) {
      expect(() => transaction.compact(at(to))).toThrow(`mvcc/${rejection}`);
      transaction.abort();
      return;
    }
    transaction.compact(at(to));
    transaction.commit();
    this.#isCompacting = true;
    if (waits) await this.#finishCompaction();
  }

  async #finishCompaction(): Promise<void> {
    await this.store.whenCompacted();
    this.#isCompacting = false;
  }

  async #hash(revision: number): Promise<void> {
    const rejection = this.model.rejection(revision);
    if (rejection === "future") await expect(this.store.hashKv(at(revision))).rejects.toThrow("mvcc/future");
    if (rejection !== undefined || this.#isCompacting) return;
    const { hash, compactRevision, hashRevision } = await this.store.hashKv(at(revision));
    expect({ hash, compacted: compactRevision ?? -1, revision: hashRevision }).toEqual(this.model.hashKv(revision));
  }

  #revision(part: number): number {
    const oldest = Math.max(this.model.compacted, 1);
    if (part < 0) return Math.max(1, oldest - 1);
    return part > 100 ? this.model.revision + 1 : oldest + Math.round(((this.model.revision - oldest) * part) / 100);
  }

  /** Fires the timers that `work` waits for. */
  async #whileTimePasses<T>(work: Promise<T>): Promise<T> {
    const pending = Symbol("pending");
    while (!this.#options.storeThread && (await Promise.race([work, setImmediate(pending)])) === pending) {
      this.#clock.advance(0);
    }
    return work;
  }
}
