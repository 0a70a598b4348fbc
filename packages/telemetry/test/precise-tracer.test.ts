import { type ReadableSpan, TracerProvider } from "@opentelemetry/sdk-trace";
import { preciseTracer } from "@quorate/common";
import { expect, it } from "vitest";

it("takes the start, the events and the end of a span from the clock, unless they are given", () => {
  const secondMs = 1_800_000_000_000;
  let ticks = 0;
  const tracer = preciseTracer(new TracerProvider().getTracer("test"), { wallMs: () => secondMs + ++ticks / 4 });
  const nanosOf = (span: unknown): number[] => {
    const { startTime, events, endTime } = span as ReadableSpan;
    return [startTime, ...events.map(({ time }) => time), endTime].map(([, nanos]) => nanos);
  };
  const clocked = tracer.startActiveSpan("clocked", (span) => span.addEvent("event", { a: 1 }));
  clocked.end();
  expect(nanosOf(clocked)).toEqual([250_000, 500_000, 750_000]);
  const given = tracer.startSpan("given", { startTime: secondMs + 1 }).addEvent("event", secondMs + 2);
  given.end(secondMs + 3);
  expect(nanosOf(given)).toEqual([1_000_000, 2_000_000, 3_000_000]);
});
