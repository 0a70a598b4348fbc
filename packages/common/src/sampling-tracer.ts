import type { Context, SpanContext, Tracer } from "@opentelemetry/api";

/** A tracer that may be asked about a request before a span is built, so that unsampled requests cost almost nothing. */
export interface SamplingTracer extends Tracer {
  /**
   * @param parent the trace context that came with the request.
   * @returns the context to start the request's span in, or undefined when it would not be sampled.
   */
  sample?(parent: SpanContext | undefined): Context | undefined;
}
