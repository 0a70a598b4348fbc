import { type Span, SpanStatusCode, type Tracer } from "@opentelemetry/api";
import { CodedError } from "@quorate/common";

/** Runs one attempt of a backup job as a trace of its own. */
export async function withSpan(
  tracer: Tracer | undefined,
  name: "core.backup-open" | "core.backup-log" | "core.backup-base" | "core.backup-retention",
  work: (span: Span | undefined) => Promise<void>,
): Promise<void> {
  const span = tracer?.startSpan(name, { root: true });
  try {
    await work(span);
  } catch (error) {
    // The error message is left out of the span, because the message about a corrupt record contains the record's key.
    span?.setAttribute("error.type", error instanceof CodedError ? error.code : "backup/failed");
    span?.setStatus({ code: SpanStatusCode.ERROR });
    throw error;
  } finally {
    span?.end();
  }
}
