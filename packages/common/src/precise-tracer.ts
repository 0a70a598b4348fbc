import type { Span, Tracer } from "@opentelemetry/api";
import type { Clock } from "./clock.js";

type WallClock = Pick<Clock, "wallMs">;

/**
 * A tracer whose spans take their times from `clock`. OpenTelemetry's SDK starts spans at `Date.now()`, a whole
 * millisecond, which puts the steps of a fast request in the wrong order.
 */
export function preciseTracer(tracer: Tracer, clock: WallClock): Tracer {
  const precise: Tracer = Object.create(tracer);
  precise.startSpan = (name, options, context) => {
    const span = tracer.startSpan(name, { ...options, startTime: options?.startTime ?? clock.wallMs() }, context);
    if (span.isRecording()) useClock(span, clock);
    return span;
  };
  return precise;
}

/** For a span with a given start, the SDK would use `Date.now()` for the end and for events. */
function useClock(span: Span, clock: WallClock): void {
  const { end, addEvent } = span;
  span.end = (time) => end.call(span, time ?? clock.wallMs());
  span.addEvent = (name, attributes, time) =>
    addEvent.call(span, name, attributes, time ?? (isTimeInput(attributes) ? undefined : clock.wallMs()));
}

function isTimeInput(value: unknown): boolean {
  return typeof value === "number" || Array.isArray(value) || value instanceof Date;
}
