import { valueBytesMax } from "@quorate/tests-data";
import * as fc from "fast-check";
import type { MvccOptions } from "../../src/index.js";
import type { ModelQuery } from "./model.js";

// Operations hold small numbers instead of data, so that a failing history is short enough to read.
// `HistoryData` turns them into keys, values and leases.

/** `hot` chooses among a few keys, which so collect many versions. */
export type KeyChoice = Readonly<{ index: number; hot: boolean }>;
export type ValueChoice = Readonly<{ seed: number; bytesMax: number }>;
/** `percent` is the part of all keys that a `span` covers. It begins and ends between keys unless it is `exact`. */
export type SpanChoice =
  | Readonly<{ kind: "key" | "from"; key: KeyChoice }>
  | Readonly<{ kind: "span"; key: KeyChoice; percent: number; exact: boolean }>
  | Readonly<{ kind: "all" }>;
/** Revisions are given in percent of the way from the oldest to the newest one. */
export type QueryChoice = Omit<ModelQuery, "span"> & Readonly<{ span: SpanChoice }>;

/** An undefined value or lease keeps the present one. Lease 0 is none. */
export type Put = Readonly<{ kind: "put"; key: KeyChoice; value: ValueChoice | undefined; lease: number | undefined }>;
type Delete = Readonly<{ kind: "delete"; span: SpanChoice }>;
type SetBucket = Readonly<{ kind: "bucket"; key: string; value: string | undefined }>;
type NextRevision = Readonly<{ kind: "next-revision" }>;
/** Puts every `every`th key of a span. */
export type Fill = Readonly<{ kind: "fill"; span: SpanChoice; every: number; value: ValueChoice; lease: number }>;

export type Step = Put | Delete | SetBucket | NextRevision | Readonly<{ kind: "range"; query: QueryChoice }>;
export type WriteChoice = Put | Delete | SetBucket | NextRevision | Fill | Readonly<{ kind: "revoke"; lease: number }>;

const maintenance = [
  "checkpoint",
  "reopen",
  "defragment",
  "upgrade",
  "scrub",
  "release-pages",
  "evict-caches",
  "wait",
  "backup",
  "install",
] as const;

export type Operation =
  | { kind: "transaction"; steps: readonly Step[]; aborts: boolean }
  | { kind: "write"; writes: readonly WriteChoice[] }
  | { kind: "compact"; part: number; waits: boolean }
  | { kind: "read"; query: QueryChoice }
  | { kind: "sweep"; span: SpanChoice; limit: number }
  | { kind: "snapshot"; query: QueryChoice; stepBytes: number; sortBytes: number; meanwhile: readonly Operation[] }
  | { kind: "count-after-reopen"; span: SpanChoice; before: readonly Step[]; after: readonly Step[] }
  | { kind: "cursor"; span: SpanChoice; part: number; maxRecords: number }
  | { kind: "history"; part: number; span: SpanChoice; revisionsMax: number; bytesMax: number }
  | { kind: "leased"; lease: number; from: KeyChoice | undefined }
  | { kind: "hash"; part: number }
  | { kind: "flush" | (typeof maintenance)[number] };

const kind = <const T>(name: T) => fc.constant(name);
const weighted = <T>(...choices: [weight: number, arbitrary: fc.Arbitrary<T>][]): fc.Arbitrary<T> =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));
/** Undefined, except in one of `times` cases. */
const onceIn = <T>(times: number, arbitrary: fc.Arbitrary<T>) =>
  weighted<T | undefined>([times - 1, fc.constant(undefined)], [1, arbitrary]);
/** Undefined in one of ten cases. */
const mostly = <T>(arbitrary: fc.Arbitrary<T>) => weighted<T | undefined>([9, arbitrary], [1, fc.constant(undefined)]);
const rarely = (times: number) => weighted([times - 1, fc.constant(false)], [1, fc.constant(true)]);

const key: fc.Arbitrary<KeyChoice> = fc.record({ index: fc.nat(9999), hot: fc.boolean() });
const value: fc.Arbitrary<ValueChoice> = fc.record({
  seed: fc.nat(99_999),
  bytesMax: weighted(
    [10, fc.constant(2)],
    [20, fc.constant(600)],
    [20, fc.constantFrom(9000, 70_000)],
    [1, fc.constant(valueBytesMax)],
  ),
});
const lease = fc.constantFrom(0, 0, 1, 2, 3);
const spanOf = (percent: fc.Arbitrary<number>) => fc.record({ kind: kind("span"), key, percent, exact: fc.boolean() });
const oneKey = fc.record({ kind: kind("key"), key });
const span = weighted<SpanChoice>(
  [2, oneKey],
  [4, spanOf(fc.integer({ min: -5, max: 80 }))],
  [1, fc.record({ kind: kind("from"), key })],
  [2, fc.constant({ kind: "all" })],
);
const within = fc.nat(100);
/** Includes revisions that are compacted or in the future. */
const part = fc.integer({ min: -5, max: 105 });
const query: fc.Arbitrary<QueryChoice> = fc.record({
  span,
  revision: onceIn(2, part),
  limit: onceIn(2, fc.oneof(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 1, max: 700 }))),
  order: fc.constantFrom("none", "none", "ascend", "descend"),
  target: fc.constantFrom("key", "key", "key", "version", "create", "mod", "value"),
  keysOnly: rarely(4),
  countOnly: rarely(6),
  minMod: onceIn(8, within),
  maxMod: onceIn(8, within),
  minCreate: onceIn(8, within),
  maxCreate: onceIn(8, within),
});

const put = fc.record({ kind: kind("put"), key, value: mostly(value), lease: mostly(lease) });
const remove = fc.record({
  kind: kind("delete"),
  span: weighted<SpanChoice>([3, oneKey], [2, spanOf(fc.nat(5))], [1, span]),
});
const bucket = fc.record({ kind: kind("bucket"), key: fc.constantFrom("a", "\xff"), value: mostly(fc.string()) });
const nextRevision = fc.record({ kind: kind("next-revision") });
const fill = fc.record({ kind: kind("fill"), span, every: fc.constantFrom(1, 1, 2, 40), value, lease });
const step = weighted<Step>(
  [16, put],
  [4, remove],
  [3, fc.record({ kind: kind("range"), query })],
  [2, nextRevision],
  [1, bucket],
);
const writes = weighted<WriteChoice[]>(
  [3, fc.array(weighted<WriteChoice>([6, put], [3, remove], [1, bucket]), { maxLength: 8 })],
  [2, fc.tuple(fill)],
  [1, fc.tuple(fc.record({ kind: kind("delete"), span }), put)],
  [
    1,
    fc.array(fc.oneof(fc.record({ kind: kind("revoke"), lease: fc.constantFrom(1, 2, 3) }), nextRevision), {
      maxLength: 4,
    }),
  ],
);

const transaction = fc.record({
  kind: kind("transaction"),
  steps: fc.array(step, { minLength: 1, maxLength: 6 }),
  aborts: rarely(10),
});
const write = fc.record({ kind: kind("write"), writes });
const fewChanges = fc.array(fc.oneof(put, fc.record({ kind: kind("delete"), span: oneKey })), {
  minLength: 3,
  maxLength: 8,
});
const flush = fc.record({ kind: kind("flush") });
/** What can happen while a snapshot is open. It would keep a compaction that waits from finishing. */
const concurrent = weighted<Operation>(
  [2, transaction],
  [2, write],
  [2, flush],
  [1, fc.record({ kind: kind("compact"), part: within, waits: fc.constant(false) })],
);
const operation = weighted<Operation>(
  [24, transaction],
  [12, write],
  [8, flush],
  [4, fc.record({ kind: kind("compact"), part, waits: fc.boolean() })],
  [16, fc.record({ kind: kind("read"), query })],
  [4, fc.record({ kind: kind("sweep"), span, limit: fc.constantFrom(1, 20, 100) })],
  [
    6,
    fc.record({
      kind: kind("snapshot"),
      query,
      stepBytes: fc.constantFrom(200, 5000, 100_000),
      sortBytes: fc.constantFrom(20_000, 100_000, 10_000_000),
      meanwhile: fc.array(concurrent, { maxLength: 3 }),
    }),
  ],
  [2, fc.record({ kind: kind("count-after-reopen"), span, before: fewChanges, after: fewChanges })],
  [3, fc.record({ kind: kind("cursor"), span, part: within, maxRecords: fc.constantFrom(1, 2, 5, 300) })],
  [
    4,
    fc.record({
      kind: kind("history"),
      part,
      span,
      revisionsMax: fc.integer({ min: 1, max: 20 }),
      bytesMax: fc.constantFrom(1, 200, 1e6),
    }),
  ],
  [3, fc.record({ kind: kind("leased"), lease: fc.constantFrom(1, 2, 3), from: onceIn(2, key) })],
  [3, fc.record({ kind: kind("hash"), part })],
  [10, fc.record({ kind: fc.constantFrom(...maintenance) })],
);

/** How a history begins. A `restored` store has revisions and versions that are about to need another byte. */
export type Start = Readonly<{ seed: number; restored: boolean; options: Partial<MvccOptions> }>;

export const starts: fc.Arbitrary<Start> = fc.record({
  seed: fc.nat(),
  restored: fc.boolean(),
  options: fc.record({
    format: fc.constantFrom(2, 2, 2, 1),
    flushBytes: fc.constantFrom(1, 20_000, 16_000_000, 16_000_000),
    transactionBytes: fc.constantFrom(300, 20_000, 2_000_000),
    cacheBytes: fc.constantFrom(1000, 600_000, 16_000_000),
    pageBytes: fc.constantFrom(4096, 4096, 16_384),
    checkpointBytes: fc.constantFrom(100_000, 96_000_000),
    compactionBatchLimit: fc.constantFrom(1, 3, 1000),
    compactionRewriteBytes: fc.constantFrom(0, 8_000_000),
  }),
});

export const histories: fc.Arbitrary<Operation[]> = fc.array(operation, { minLength: 5, maxLength: 100 });
