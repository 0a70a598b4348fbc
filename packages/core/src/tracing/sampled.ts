import { type SpanContext, TraceFlags } from "@opentelemetry/api";

/** True when the caller records its trace: only then is anything of its request traced here. */
export function isSampled(caller: SpanContext): boolean {
  return (caller.traceFlags & TraceFlags.SAMPLED) !== 0;
}

/** The caller's span if it is sampled. */
export function ifSampled(caller: SpanContext | undefined): SpanContext | undefined {
  return caller !== undefined && isSampled(caller) ? caller : undefined;
}

/** The field by which a log viewer links a line to an exported trace. */
export function traceField(traceId: string | undefined): { trace_id?: string } {
  return traceId ? { trace_id: traceId } : {};
}
