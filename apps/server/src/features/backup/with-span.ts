import { type Span, SpanStatusCode, type Tracer } from "@opentelemetry/api";
import { CodedError } from "@quorate/common";

/** Runs one attempt of an uploader's job as a trace of its own. */
export async function withSpan(
  tracer: Tracer | undefined,
  name: "core.backup-open" | "core.backup-log" | "core.backup-base" | "core.backup-retention",
  work: (span: Span | undefined) => Promise<void>,
): Promise<void> {
  const span = tracer?.startSpan(name, { root: true });
  try {
    await work(span);
  } catch (error) {
    // The message is left out, because that of a corrupt record names its key.
    span?.setAttribute("error.type", error instanceof CodedError ? error.code : "backup/failed");
    span?.setStatus({ code: SpanStatusCode.ERROR });
    throw error;
  } finally {
    span?.end();
  }
}
