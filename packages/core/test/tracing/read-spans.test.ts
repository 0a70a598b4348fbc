import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { LogIndex, Term } from "@quorate/common";
import { SimulatedRandom, SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { ReadIndexQueue } from "../../src/lead/read-index-queue.js";
import { ReadSpans } from "../../src/tracing/read-spans.js";

const caller = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };

it.each([
  [5, []],
  [6, [["core.wait-applied", caller.spanId, { "raft.index": 6 }]]],
])("shows a wait for apply only if there is one: read index %d at applied index 5", (index, expected) => {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const spans = new ReadSpans({ clock: { wallMs: () => 0 }, tracer: provider.getTracer("test") });
  const progress = { applied: { index: 5 as LogIndex, term: 1 as Term } };
  let context: Uint8Array = new Uint8Array();
  const inputQueue = {
    stepNow: (input: unknown) => {
      ({ context } = input as { context: Uint8Array });
    },
  };
  const observe = { readIndexSlow: () => {}, readIndexFailed: () => {} };
  const gate = new ReadIndexQueue(
    { raft: { singleVoterReadIndex: undefined }, inputQueue, progress, spans },
    { clock: new SimulatedClock(), random: new SimulatedRandom(1), turn: (run) => run(), observe },
  );
  spans.waiting(1, caller);
  gate.wait({ serial: 1, serve: () => spans.endWait(1), reject: () => {} });
  gate.handleReadState({ context, index: index as LogIndex });
  expect(spans.isIdle).toBe(index === 5);
  progress.applied.index = 6 as LogIndex;
  gate.applied();
  const ended = exporter.getFinishedSpans();
  expect(ended.map((span) => [span.name, span.parentSpanContext?.spanId, span.attributes])).toEqual(expected);
});
