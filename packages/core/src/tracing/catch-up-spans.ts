import type { SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { WatchProgress } from "@quorate/mvcc";
import { startChildSpan } from "./child-span.js";

/** A slow consumer can fall behind again and again for hours, and all its spans are in one trace. */
const spansMax = 1000;

export type TracedStream = Readonly<{ trace?: SpanContext | undefined }>;

/**
 * `spans` counts the stream's spans so far, `steps` the reads of the history in this one, and `waits` those that found
 * the stream full.
 */
type CatchUp = { span: Span | undefined; spans: number; steps: number; waits: number };

/** One span for each period in which a sampled watch stream has watchers that are behind. */
export class CatchUpSpans {
  readonly #tracer: Tracer | undefined;
  readonly #streams = new WeakMap<TracedStream, CatchUp>();

  constructor(tracer: Tracer | undefined) {
    this.#tracer = tracer;
  }

  behind(stream: TracedStream): void {
    const { span: open, spans = 0 } = this.#streams.get(stream) ?? {};
    if (open !== undefined || spans >= spansMax) return;
    const span = startChildSpan(this.#tracer, "core.catch-up", stream.trace);
    if (span !== undefined) this.#streams.set(stream, { span, spans: spans + 1, steps: 0, waits: 0 });
  }

  stepped(stream: TracedStream, progress: WatchProgress): void {
    const catchUp = this.#streams.get(stream);
    if (catchUp === undefined) return;
    catchUp.steps++;
    if (progress === "waiting") catchUp.waits++;
    if (progress === "idle") this.end(stream);
  }

  end(stream: TracedStream): void {
    const catchUp = this.#streams.get(stream);
    if (catchUp?.span === undefined) return;
    catchUp.span.setAttributes({ "watch.steps": catchUp.steps, "watch.client_waits": catchUp.waits }).end();
    catchUp.span = undefined;
  }
}
