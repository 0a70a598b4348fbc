import { INVALID_SPAN_CONTEXT, type Tracer, trace } from "@opentelemetry/api";

/** Starts the `core.*` spans that repeat those of Raft, the WAL and the store. */
export type VerboseTracer = Pick<Tracer, "startSpan">;

/**
 * Omits those spans. Each placeholder records nothing and has its parent's context, so its children attach to that
 * parent.
 */
export const withoutVerboseSpans: VerboseTracer = {
  startSpan: (_name, _options, parent) =>
    trace.wrapSpanContext((parent && trace.getSpanContext(parent)) ?? INVALID_SPAN_CONTEXT),
};
