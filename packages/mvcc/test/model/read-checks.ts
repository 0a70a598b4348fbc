import { runSteps } from "@quorate/common";
import { expect } from "vitest";
import {
  type Change,
  Mirror,
  type MirrorState,
  type Mvcc,
  type RangeQuery,
  type RangeResult,
} from "../../src/index.js";
import { arrangeRecords, recordsNeeded } from "../../src/read/filter-and-sort.js";
import { at, changeLine, leaseOf, modelChange, modelLine, queryOf, rangeOf, recordLine } from "../support/compare.js";
import { buildPorts, bytes, text } from "../support/open.js";
import { ChunkRead } from "../support/chunk-read.js";
import type { Model, ModelQuery, ModelResult, ModelSpan } from "./model.js";

/** News that a mirror takes at most before it can be read: the file is opened, then followed. */
const updateMax = 3;
/** The model takes long to find a previous value, so a large batch has only this many checked. */
const previousChecksMax = 40;

export function expectResult(found: Omit<RangeResult, "revision">, expected: ModelResult): void {
  const { count, more, records } = found;
  expect({ count, more, records: records.map(recordLine) }).toEqual({
    ...expected,
    records: expected.records.map(modelLine),
  });
}

/** Compares every way of reading an open store, and a mirror of it, with the model. */
export class ReadChecks {
  /** Reads that the mirror has answered. */
  mirrored = 0;
  readonly #store: Mvcc;
  readonly #model: Model;
  readonly #hasThread: boolean;
  readonly #mirror: Mirror;
  /** What the mirror knew when it was last read. */
  #seen: MirrorState | undefined;

  constructor(store: Mvcc, model: Model, { storeThread = true, cacheBytes = 1_000_000 }) {
    this.#store = store;
    this.#model = model;
    this.#hasThread = storeThread;
    this.#mirror = new Mirror(store.replicaLocation, { cacheBytes }, buildPorts());
  }

  close(): void {
    this.#mirror.close();
  }

  range(query: ModelQuery): void {
    const rejection = query.revision === undefined ? undefined : this.#model.rejection(query.revision);
    if (rejection !== undefined) {
      expect(() => this.#store.range(queryOf(query))).toThrow(`mvcc/${rejection}`);
      if (!this.#hasThread) expect(() => this.#readMirror(queryOf(query))).toThrow(`mvcc/${rejection}`);
      return;
    }
    const expected = this.#model.range(query);
    for (const found of [this.#store.range(queryOf(query)), this.#readMirror(queryOf(query))]) {
      if (found === undefined) continue;
      expectResult(found, expected);
      expect(found.revision).toBe(this.#model.revision);
    }
    if (query.target === undefined || query.countOnly === true) return;
    // A caller may also read the plain range, and arrange it itself.
    const { records, count } = this.#store.range(queryOf({ span: query.span, revision: query.revision }));
    const needed = records.slice(0, recordsNeeded(queryOf(query)));
    expectResult({ ...arrangeRecords(queryOf(query), needed), count }, expected);
  }

  /** Reads in steps of little memory. `meanwhile` runs after the first step, and must not change the result. */
  async snapshot(
    query: ModelQuery,
    { stepBytes, sortBytes }: { stepBytes: number; sortBytes: number },
    meanwhile: () => Promise<void>,
    tick: () => void = () => {},
  ): Promise<void> {
    const oldest = query.revision === undefined ? undefined : at(query.revision);
    const rejection = oldest === undefined ? undefined : this.#model.rejection(oldest);
    if (rejection !== undefined) return expect(() => this.#store.openSnapshot({ oldest })).toThrow(`mvcc/${rejection}`);
    let reserved = 0;
    const memory = {
      stepBytes: () => stepBytes,
      reserveSort: () => {
        reserved += sortBytes;
        return sortBytes;
      },
      releaseSort: (released: number) => {
        reserved -= released;
      },
      sortedBytesMax: Number.POSITIVE_INFINITY,
      allocated: () => {},
    };
    const expected = this.#model.range(query);
    const first = this.#model.find(query.span.start, this.#model.revision);
    const snapshot = this.#store.openSnapshot({ oldest, memory });
    try {
      const records: Uint8Array[] = [];
      const steps = snapshot.range(queryOf(query), (found) => records.push(...found.map((one) => Buffer.from(one))));
      const step = steps.next();
      // Whatever the query, its span is also read in pieces, with a part of them requested before the change.
      const plain = { span: query.span, revision: query.revision, limit: query.limit };
      const expectedPlain = query.countOnly === true ? undefined : this.#model.range(plain);
      const fetched = new ChunkRead(snapshot, queryOf(plain));
      for (let i = 0; i < 5 && expectedPlain !== undefined; i++) await fetched.step(tick);
      await meanwhile();
      if (expectedPlain !== undefined) {
        expectResult({ ...(await fetched.finish(tick)), records: fetched.records }, expectedPlain);
        const measured = new ChunkRead(snapshot, { ...queryOf(plain), needsValues: () => false });
        await measured.finish(tick);
        expect(measured.length).toBe(fetched.length);
      }
      expectResult({ ...(step.done === true ? step.value : runSteps(steps)), records }, expected);
      const record = snapshot.get(bytes(query.span.start));
      expect(record && recordLine(record)).toBe(first && modelLine(first));
      expect(snapshot.getMeta(bytes(query.span.start))?.version).toBe(first?.version);
      expect(reserved).toBe(0);
    } finally {
      snapshot.close();
    }
  }

  cursor(span: ModelSpan, revision: number, maxRecords: number): void {
    const cursor = this.#store.openRange({ range: rangeOf(span), revision: at(revision) });
    const records: Uint8Array[] = [];
    for (let done = false; !done;) {
      const chunk = cursor.next({ maxRecords, maxBytes: 10000 });
      if (chunk.records.length > maxRecords) expect.fail(`a chunk has ${chunk.records.length} records`);
      records.push(...chunk.records);
      done = chunk.done;
    }
    cursor.close();
    expectResult({ records, count: cursor.count, more: false }, this.#model.range({ span, revision }));
  }

  history(first: number, span: ModelSpan, limits: { revisionsMax: number; bytesMax: number }): void {
    const model = this.#model;
    // Deletions and overwritten values at the compaction revision itself may be gone or not, so begin after it.
    let from = Math.max(first, model.compacted + 1);
    const expected = model.history(from, span).map(modelChange);
    const lines: string[] = [];
    while (from <= model.revision) {
      const { changes, next } = this.#store.history(at(from), { ...limits, range: rangeOf(span) });
      const every = Math.ceil(changes.length / previousChecksMax);
      for (const [index, change] of changes.entries()) {
        lines.push(changeLine(change));
        if (index % every === 0) this.#checkPrevious(change);
      }
      expect(new Set(changes.map((change) => change.revision)).size).toBeLessThanOrEqual(limits.revisionsMax);
      expect(next).toBeGreaterThan(from);
      from = next;
    }
    expect(lines).toEqual(expected);
  }

  leasedKeys(lease: bigint, from: string | undefined): void {
    const found = this.#store.leasedKeys(leaseOf(lease) as never, from === undefined ? undefined : bytes(from));
    const alive = this.#model.aliveAt(this.#model.revision, { start: from ?? "", end: undefined });
    expect(Array.from(found, text)).toEqual(alive.filter((record) => record.lease === lease).map(({ key }) => key));
  }

  /** What a store knows as soon as it has opened a file. */
  opened(): void {
    const [store, model] = [this.#store, this.#model];
    expect([store.revision, store.compactedRevision ?? -1]).toEqual([model.revision, model.compacted]);
    const leased = model.aliveAt(model.revision).filter(({ lease }) => lease !== 0n);
    expect(Array.from(store.attachments(), ({ lease, key }) => `${lease} ${text(key)}`).sort()).toEqual(
      leased.map(({ lease, key }) => `${lease} ${key}`).sort(),
    );
    this.totals();
  }

  totals(): void {
    expect(this.#store.keyCount()).toBe(this.#model.aliveAt(this.#model.revision).length);
    const bucket = Array.from(this.#store.bucket("side"), ([key, value]) => [key, text(value)] as const);
    expect(new Map(bucket)).toEqual(this.#model.bucket);
  }

  #checkPrevious({ revision, keyLatin1, previous }: Change): void {
    if (revision - 1 < this.#model.compacted) return;
    const before = this.#model.find(keyLatin1, revision - 1);
    expect(previous && recordLine(previous)).toBe(before && modelLine(before));
  }

  /** Undefined: the store has not been told yet of the file's newest state, which its thread has written. */
  #readMirror(query: RangeQuery): RangeResult | undefined {
    for (let i = 0; i < updateMax; i++) {
      // Every other time it had asked before it took the news of another question.
      const seen = i === 0 && this.mirrored % 2 === 0 ? this.#seen : undefined;
      if (!this.#mirror.applyUpdate(Buffer.concat(this.#store.news(seen ?? this.#mirror.state)))) continue;
      this.mirrored++;
      this.#seen = this.mirrored % 2 === 0 ? this.#mirror.state : this.#seen;
      try {
        return this.#mirror.range(query);
      } finally {
        this.#mirror.releaseSnapshot();
      }
    }
    expect(this.#hasThread).toBe(true);
    return undefined;
  }
}
