import { ROOT_CONTEXT, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { Clock } from "@quorate/common";
import { WatchResponse } from "@quorate/proto";
import { WatchTraces } from "@quorate/proto/internal";
import type { TracedChange, TracedRevisions } from "../tracing/traced-revisions.js";

/** Thousands of watchers can read one revision from the history. Only the first of them add a span to its trace. */
const lateSpansMax = 16;

/** `trace` is the span of the stream's own call. With `wantsTraces`, its client has asked for the traces of its events. */
type Stream = Readonly<{ trace: SpanContext | undefined; wantsTraces: boolean }>;

type Revisions = Readonly<{ firstRevision: number; lastRevision: number }>;

/** The span of the publication of a sampled entry, the watchers that it has reached, and the spans of their streams. */
type Publication = {
  readonly change: TracedChange;
  readonly span: SpanContext;
  watchers: number;
  streams: Set<SpanContext>;
};

/** The parent of the spans for the watchers that an entry cancels. */
type Cause = Pick<TracedChange, "apply" | "appliedMs" | "lateSpans">;

/**
 * Continues the trace of an entry to the watchers that it affects. Synced watchers share one `core.watch` span. One that
 * gets the events later, or is cancelled, has its own.
 */
export class DeliverySpans {
  readonly #revisions: TracedRevisions;
  readonly #tracer: Tracer | undefined;
  readonly #clock: Clock;
  #publication: Publication | undefined;

  constructor(revisions: TracedRevisions, ports: { clock: Clock; tracer?: Tracer | undefined }) {
    this.#revisions = revisions;
    this.#tracer = ports.tracer;
    this.#clock = ports.clock;
  }

  /** A sampled entry has made these revisions. @param publish delivers them, and is absent if no stream is open. */
  applied(revisions: { first: number; last: number }, apply: SpanContext, publish: (() => void) | undefined): void {
    const change = { ...revisions, ...(this.causeOf(apply) as Cause) };
    this.#revisions.add(change);
    if (publish === undefined || this.#tracer === undefined) return publish?.();
    const span = this.#tracer.startSpan("core.watch", {}, trace.setSpanContext(ROOT_CONTEXT, apply));
    const publication: Publication = { change, span: span.spanContext(), watchers: 0, streams: new Set() };
    this.#publication = publication;
    publish();
    this.#publication = undefined;
    span.addLinks([...publication.streams].map((context) => ({ context })));
    span.setAttribute("watch.watchers", publication.watchers).end();
  }

  /** False if a batch that begins at this revision needs no call of `delivering`. */
  isTracedFrom(revision: number): boolean {
    return this.#revisions.hasAnyFrom(revision);
  }

  /**
   * A watcher gets events.
   * @param events the encoded events. They may be left out if all have one revision.
   * @returns a field to add to the response, only for a stream that has asked for it.
   */
  delivering(stream: Stream, { firstRevision, lastRevision }: Revisions, events?: Uint8Array): Uint8Array | undefined {
    const publication = this.#publication;
    if (publication !== undefined) {
      publication.watchers++;
      if (stream.trace !== undefined) publication.streams.add(stream.trace);
      if (!stream.wantsTraces) return undefined;
    }
    const changes = this.#revisions.between(firstRevision, lastRevision);
    if (!changes.some(({ lateSpans }) => stream.wantsTraces || lateSpans < lateSpansMax)) return undefined;
    // The watcher has no events of most revisions in between, and must not learn of their traces.
    const revisions = events === undefined || firstRevision === lastRevision ? [firstRevision] : revisionsOf(events);
    const traces = revisions.flatMap((revision) => {
      const change = this.#revisions.find(revision);
      if (change === undefined) return [];
      const { traceId, spanId } = change === publication?.change ? publication.span : this.#lateSpan(change, stream);
      return [{ revision: BigInt(revision), traceId, spanId }];
    });
    return stream.wantsTraces && traces.length > 0 ? WatchTraces.encode({ traces }) : undefined;
  }

  /** The entry with this span may cancel watchers, now or when they have fallen behind. */
  causeOf(apply: SpanContext | undefined): Cause | undefined {
    return apply && { apply, appliedMs: this.#clock.wallMs(), lateSpans: 0 };
  }

  cancelled(stream: Stream, cause: Cause | undefined, errorType: string): void {
    if (cause !== undefined) this.#lateSpan(cause, stream, errorType);
  }

  /** @returns the new span, which begins at the entry's apply, or that of the apply if there are too many. */
  #lateSpan(cause: Cause, stream: Stream, errorType?: string): SpanContext {
    if (this.#tracer === undefined || cause.lateSpans >= lateSpansMax) return cause.apply;
    cause.lateSpans++;
    const attributes = { "watch.watchers": 1, "watch.late": errorType === undefined, "error.type": errorType };
    const links = stream.trace === undefined ? [] : [{ context: stream.trace }];
    const parent = trace.setSpanContext(ROOT_CONTEXT, cause.apply);
    const span = this.#tracer.startSpan("core.watch", { startTime: cause.appliedMs, attributes, links }, parent);
    span.end();
    return span.spanContext();
  }
}

function revisionsOf(events: Uint8Array): number[] {
  return [...new Set(WatchResponse.decode(events).events.map(({ kv }) => Number(kv?.modRevision)))];
}
