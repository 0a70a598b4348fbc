import type { Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";

/** Samples every span of one process, and keeps only which ones have not ended. */
export class SimTracer implements Tracer {
  readonly open = new Map<Span, string>();
  #count = 0;

  startSpan(name: string): Span {
    const spanId = (++this.#count).toString(16).padStart(16, "0");
    const ignore = (): Span => span;
    const span: Span = {
      spanContext: () => ({ traceId: spanId.repeat(2), spanId, traceFlags: 1 }),
      isRecording: () => this.open.has(span),
      end: () => void this.open.delete(span),
      setAttribute: ignore,
      setAttributes: ignore,
      addEvent: ignore,
      addLink: ignore,
      addLinks: ignore,
      setStatus: ignore,
      updateName: ignore,
      recordException: ignore,
    };
    this.open.set(span, name);
    return span;
  }

  startActiveSpan(): never {
    throw new Error("a member passes the context of a span explicitly");
  }
}
