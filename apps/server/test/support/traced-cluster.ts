import { ROOT_CONTEXT, type Span, SpanKind } from "@opentelemetry/api";
import { TracerProvider, type ReadableSpan } from "@opentelemetry/sdk-trace";
import { type MemberId, preciseTracer, type Tracer } from "@quorate/common";
import type { TimedSpan } from "@quorate/tests-harness";
import type { ClusterHarness, ClusterHarnessOptions } from "./cluster-harness.js";

export type RecordedSpan = TimedSpan &
  Pick<ReadableSpan, "attributes"> &
  Readonly<{ at: MemberId; traceId: string; spanId: string; parentId: string | undefined; links: readonly string[] }>;

const millisecondsOf = ([seconds, nanoseconds]: readonly [number, number]): number => seconds * 1e3 + nanoseconds / 1e6;

/** Records the spans of a simulated cluster, in its virtual time. */
export class SpanRecorder {
  readonly spans: RecordedSpan[] = [];
  readonly #tracers = new Map<MemberId, Tracer>();

  /** For the option `ports` of the harness. */
  readonly ports: NonNullable<ClusterHarnessOptions["ports"]> = ({ member: at, clock }) => {
    const onEnd = (span: ReadableSpan): void => {
      const { name, attributes, startTime, endTime, parentSpanContext } = span;
      const { traceId, spanId } = span.spanContext();
      const times = { startMs: millisecondsOf(startTime), endMs: millisecondsOf(endTime) };
      const links = span.links.map(({ context }) => context.spanId);
      this.spans.push({ at, name, attributes, traceId, spanId, parentId: parentSpanContext?.spanId, links, ...times });
    };
    const processor = { onStart() {}, onEnd, async forceFlush() {}, async shutdown() {} };
    const tracer = preciseTracer(new TracerProvider({ spanProcessors: [processor] }).getTracer("test"), clock);
    this.#tracers.set(at, tracer);
    return { tracer };
  };

  /** Starts the server span of a call, as the transport does. */
  start(at: MemberId, method: string): Span {
    return (this.#tracers.get(at) as Tracer).startSpan(method, { kind: SpanKind.SERVER }, ROOT_CONTEXT);
  }

  /** Makes a sampled call that has to succeed. @returns its trace ID. */
  async call(
    harness: ClusterHarness,
    ...[at, method, request, options]: Parameters<ClusterHarness["must"]>
  ): Promise<string> {
    const span = this.start(at, method);
    await harness.must(at, method, request, { ...options, span });
    return span.spanContext().traceId;
  }

  /** The spans with this name, of one trace or of all. */
  named(name: string, traceId?: string): RecordedSpan[] {
    return this.spans.filter((span) => span.name === name && (traceId ?? span.traceId) === span.traceId);
  }

  /** The spans to which a span links. */
  linkedFrom(span: RecordedSpan | undefined): RecordedSpan[] {
    return (span?.links ?? []).flatMap((id) => this.spans.filter(({ spanId }) => spanId === id));
  }
}
