import { type Attributes, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import type { SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";

/** Requests traced at once; further ones are not. */
const tracedMax = 10_000;

/** The `raft.read-index` spans of requests that wait for their index, by their context. */
export class ReadIndexSpans {
  readonly #tracer: Tracer;
  readonly #waiting = new Map<string, { age: number; readonly spans: readonly Span[] }>();

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  start(parent: SpanContext, attributes: Attributes): Span {
    return this.#tracer.startSpan("raft.read-index", { attributes }, trace.setSpanContext(ROOT_CONTEXT, parent));
  }

  /** Starts one span for each parent. A request that is repeated keeps its spans. */
  requested(context: Uint8Array, parents: readonly SpanContext[], attributes: Attributes): void {
    const key = context.join();
    if (this.#waiting.has(key) || this.#waiting.size >= tracedMax) return;
    this.#waiting.set(key, { age: 0, spans: parents.map((parent) => this.start(parent, attributes)) });
  }

  contextsOf(context: Uint8Array): readonly SpanContext[] {
    return this.#waiting.get(context.join())?.spans.map((span) => span.spanContext()) ?? [];
  }

  end(context: Uint8Array, attributes: Attributes): void {
    this.#end(context.join(), attributes);
  }

  /** Counts one tick, and ends the spans of the requests that have waited for more than `ticksMax` ticks. */
  ticked(ticksMax: number): void {
    for (const [key, waiting] of this.#waiting) {
      if (++waiting.age > ticksMax) this.#end(key, { "error.type": "raft/no-response" });
    }
  }

  /** Ends all open spans with an error. */
  abandon(errorType: string): void {
    for (const key of this.#waiting.keys()) this.#end(key, { "error.type": errorType });
  }

  #end(key: string, attributes: Attributes): void {
    for (const span of this.#waiting.get(key)?.spans ?? []) span.setAttributes(attributes).end();
    this.#waiting.delete(key);
  }
}
