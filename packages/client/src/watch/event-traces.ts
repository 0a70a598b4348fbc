import {
  ROOT_CONTEXT,
  type Span,
  type SpanContext,
  SpanKind,
  TraceFlags,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import { WatchTraces } from "@quorate/proto/internal";
import type { WatchEvent } from "./watch-event.js";

/** The member's spans that have delivered the sampled revisions of a response. */
export type EventTraces = ReadonlyMap<bigint, SpanContext>;

/** @param response the bytes of a `WatchResponse`. @returns undefined if it has no sampled revision. */
export function readEventTraces(response: Uint8Array): EventTraces | undefined {
  const { traces } = WatchTraces.decode(response);
  if (traces.length === 0) return undefined;
  return new Map(
    traces.map(({ revision, traceId, spanId }) => [
      revision,
      { traceId, spanId, traceFlags: TraceFlags.SAMPLED, isRemote: true },
    ]),
  );
}

/**
 * Starts a span for each sampled revision, and gives its context to the revision's events.
 * @param bufferedMs how long the events have waited for their consumer.
 */
export function traceEvents<K, V>(
  tracer: Tracer,
  events: readonly WatchEvent<K, V>[],
  { traces, bufferedMs }: { traces: EventTraces; bufferedMs: number },
): { events: WatchEvent<K, V>[]; end(): void } {
  const spans = new Map<bigint, Span>();
  const options = { kind: SpanKind.CONSUMER, attributes: { "client.buffered_ms": bufferedMs } };
  return {
    events: events.map((event) => {
      const parent = traces.get(event.revision);
      if (parent === undefined) return event;
      const span =
        spans.get(event.revision) ??
        tracer.startSpan("client.watch-event", options, trace.setSpanContext(ROOT_CONTEXT, parent));
      spans.set(event.revision, span);
      return { ...event, traceContext: trace.setSpan(ROOT_CONTEXT, span) };
    }),
    end() {
      for (const span of spans.values()) span.end();
    },
  };
}
