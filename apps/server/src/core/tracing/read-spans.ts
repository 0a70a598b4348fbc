import { ROOT_CONTEXT, type Span, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { LogIndex } from "@quorate/common";
import type { RaftSpans } from "@quorate/raft";
import type { Fault } from "@quorate/state-machine";
import { isSampled } from "./sampled.js";

/** Reads traced at once. Further ones are not traced. */
const tracedMax = 10_000;

/** The span of a read that is being answered. */
export type ReadSpan = Readonly<{
  /** The parent of the store's spans. */
  trace: SpanContext;
  end(fault: Fault | undefined): void;
}>;

/**
 * Spans of reads, under the call's server span: `core.read-index` while a read waits until it may
 * be served, `core.range` or `core.read-txn` while it is answered. The spans of raft and of the
 * store are their children.
 */
export class ReadSpans {
  readonly #tracer: Tracer | undefined;
  readonly #waiting = new Map<number, Span>();
  /** Those of the waiting reads for which the leader has not been asked yet. */
  readonly #unasked = new Map<number, SpanContext>();
  readonly #raft: Pick<RaftSpans, "readRequested" | "readAlone"> | undefined;

  constructor(tracer: Tracer | undefined, raft?: Pick<RaftSpans, "readRequested" | "readAlone">) {
    this.#tracer = tracer;
    this.#raft = raft;
  }

  /** A read waits until it may be served. */
  waiting(serial: number, caller: SpanContext | undefined): void {
    if (this.#tracer === undefined || caller === undefined || !isSampled(caller)) return;
    if (this.#waiting.size >= tracedMax) return;
    const span = this.#tracer.startSpan("core.read-index", {}, trace.setSpanContext(ROOT_CONTEXT, caller));
    this.#waiting.set(serial, span);
    this.#unasked.set(serial, span.spanContext());
  }

  /** The reads that have come since the last ReadIndex request share this one. */
  asking(context: Uint8Array): void {
    if (this.#unasked.size === 0) return;
    this.#raft?.readRequested(context, [...this.#unasked.values()]);
    this.#unasked.clear();
  }

  /** The only voter knows the read index without a request. */
  allowedAlone(index: LogIndex): void {
    if (this.#unasked.size === 0) return;
    for (const parent of this.#unasked.values()) this.#raft?.readAlone(parent, index);
    this.#unasked.clear();
  }

  /** The wait of a read is over: it is served or refused. */
  waited(serial: number): void {
    if (this.#waiting.size === 0) return;
    this.#waiting.get(serial)?.end();
    this.#waiting.delete(serial);
    this.#unasked.delete(serial);
  }

  /** Starts the span of a range, which may take many turns. Undefined: it is not traced. */
  range(caller: SpanContext | undefined): ReadSpan | undefined {
    return this.#start("core.range", caller);
  }

  /** The same for a read-only transaction. */
  readTxn(caller: SpanContext | undefined): ReadSpan | undefined {
    return this.#start("core.read-txn", caller);
  }

  #start(name: string, caller: SpanContext | undefined): ReadSpan | undefined {
    if (this.#tracer === undefined || caller === undefined || !isSampled(caller)) return undefined;
    const span = this.#tracer.startSpan(name, {}, trace.setSpanContext(ROOT_CONTEXT, caller));
    return {
      trace: span.spanContext(),
      end: (fault) => {
        if (fault !== undefined) span.setAttribute("error.type", fault.code);
        span.end();
      },
    };
  }
}
