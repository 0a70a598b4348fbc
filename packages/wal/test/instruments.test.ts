import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { type Meter, type MetricDefinition, silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it, vi } from "vitest";
import { Instruments } from "../src/instruments.js";
import { buildEntry } from "./fixtures.js";

const startMs = 1_800_000_000_000;
const sampled = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };
const counts = { appends: 2, entries: 3 };
const batchAttributes = { "wal.batch.bytes": 100, "wal.batch.appends": 2, "wal.batch.entries": 3 };

function build() {
  const definitions: MetricDefinition[] = [];
  const recorded: [string, number][] = [];
  const metric = (definition: MetricDefinition) => {
    definitions.push(definition);
    const record = (value: number): void => void recorded.push([definition.name, value]);
    return { add: record, set: record, record };
  };
  const meter: Meter = { counter: metric, gauge: metric, histogram: metric };
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const clock = new SimulatedClock({ wallMs: startMs });
  const [warn, noteSync] = [vi.fn(), vi.fn()];
  const pacing = { noteSync };
  const instruments = new Instruments({ clock, meter, tracer, pacing, logger: { ...silentLogger, warn } });
  const msOf = ([seconds, nanos]: [number, number]): number => seconds * 1000 - startMs + Math.round(nanos / 1e6);
  const spans = () =>
    exporter.getFinishedSpans().map((span) => [span.name, msOf(span.startTime), msOf(span.endTime), span.attributes]);
  return { instruments, definitions, recorded, clock, warn, noteSync, spans };
}

it("declares each metric with its unit, its buckets and a description", () => {
  const { definitions } = build();
  expect(definitions.map(({ name, unit, buckets }) => [name, unit, buckets?.[0], buckets?.at(-1)])).toEqual([
    ["wal.sync.duration", "s", 0.001, 8.192],
    ["wal.write.duration", "s", 0.001, 8.192],
    ["wal.written", "By", undefined, undefined],
    ["wal.batch.entries", "1", 1, 4096],
  ]);
  for (const { description } of definitions) expect(description).toMatch(/\w\.$/);
});

it("records times in seconds, and nothing for an empty batch without a sync", () => {
  const { instruments, recorded, noteSync, spans } = build();
  instruments.recordBatch({ bytes: 0, writeMs: 0, syncMs: undefined }, { appends: 1, entries: 0 }, []);
  instruments.recordBatch({ bytes: 100, writeMs: 2, syncMs: 5 }, counts, []);
  expect(recorded).toEqual([
    ["wal.written", 100],
    ["wal.write.duration", 0.002],
    ["wal.batch.entries", 3],
    ["wal.sync.duration", 0.005],
  ]);
  expect(noteSync.mock.calls).toEqual([[5]]);
  expect(spans()).toEqual([["wal.sync", -7, 0, batchAttributes]]);
});

it("warns of a sync that takes more than a second", () => {
  const { instruments, warn } = build();
  for (const syncMs of [1000, 1500]) instruments.recordBatch({ bytes: 1, writeMs: 0, syncMs }, counts, []);
  expect(warn.mock.calls).toEqual([["slow fdatasync", { took: "1.5s", "expected-duration": "1s" }]]);
});

it.each([
  [4, [["wal.sync", 6, 10, batchAttributes]]],
  [30, [["wal.sync", 0, 10, batchAttributes]]],
  [undefined, []],
])("shows a sync of %s ms within the append of each sampled request", async (syncMs, syncSpans) => {
  const { instruments, clock, spans } = build();
  const batch = { entries: [buildEntry(7)], mustSync: true };
  expect(instruments.beginAppend({ ...batch, links: [] })).toBeUndefined();
  const traced = instruments.beginAppend({ ...batch, links: [sampled, { ...sampled, traceFlags: 0 }] });
  await clock.advance(10);
  traced?.end({ bytes: 100, syncMs }, counts);
  expect(spans()).toEqual([...syncSpans, ["wal.append", 0, 10, { "wal.entries": 1, "wal.index": 7 }]]);
});
