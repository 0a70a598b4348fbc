import { ROOT_CONTEXT, type Span, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import { isSampled } from "./sampled.js";

/** Starts a span below that of a request, if the request is sampled. */
export function startChildSpan(
  tracer: Tracer | undefined,
  name: "core.ask" | "core.move-leader" | "core.snapshot" | "core.scrub" | "core.catch-up" | "core.disk-usage",
  parent: SpanContext | undefined,
): Span | undefined {
  if (parent === undefined || !isSampled(parent)) return undefined;
  return tracer?.startSpan(name, {}, trace.setSpanContext(ROOT_CONTEXT, parent));
}
