import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { expect, it } from "vitest";
import { CatchUpSpans } from "../../src/tracing/catch-up-spans.js";

it("makes one span for each catch-up of a sampled stream, up to a limit", () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const spans = new CatchUpSpans(tracer);
  for (const stream of [{}, { trace: tracer.startSpan("stream").spanContext() }]) {
    for (let round = 0; round < 1001; round++) {
      for (const progress of ["more", "waiting", "idle"] as const) {
        spans.behind(stream);
        spans.stepped(stream, progress);
      }
    }
  }
  const attributes = exporter.getFinishedSpans().map((span) => span.attributes);
  expect(attributes).toEqual(Array(1000).fill({ "watch.steps": 3, "watch.client_waits": 1 }));
});
