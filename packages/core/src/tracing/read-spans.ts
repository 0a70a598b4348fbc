import { ROOT_CONTEXT, type Span, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { Clock, LogIndex } from "@quorate/common";
import type { Fault } from "@quorate/state-machine";
import type { ProposalSpans } from "./proposal-spans.js";
import { startPastWait } from "./wait-span.js";
import type { WaitingRequest } from "./waiting-request.js";
import { isSampled } from "./sampled.js";
import { type VerboseTracer, withoutVerboseSpans } from "./verbose-spans.js";

/** Reads traced at once. Further ones are not traced. */
const tracedMax = 10_000;

/** The span of a read that is being executed. */
export type ReadSpan = Readonly<{
  /** The parent of the store's spans. */
  trace: SpanContext;
  end(fault: Fault | undefined): void;
}>;

/** A read that may not be served yet. `applyWaitSpan` starts once its read index is known. */
type Waiting = WaitingRequest & { readonly span: Span; applyWaitSpan: Span | undefined; indexKnownMs: number };

type Shared = Pick<ProposalSpans, "raft" | "entries" | "readyMs">;

/**
 * Spans of reads, under the call's server span: `core.wait-applied` while a read waits for this
 * member to reach its read index, and `core.read-txn` while a transaction is executed. The optional verbose tracer adds
 * `core.read-index` around the whole wait, and `core.range` around the store's span.
 */
export class ReadSpans {
  readonly #tracer: Tracer | undefined;
  readonly #verbose: VerboseTracer;
  readonly #clock: Pick<Clock, "wallMs">;
  /** By the serial of their request. */
  readonly #waiting = new Map<number, Waiting>();
  /** The waiting reads for which no ReadIndex request has been sent yet. */
  readonly #unrequested = new Map<number, SpanContext>();
  readonly #shared: Shared | undefined;
  /** Set while the reads are served that a ReadIndex response has released at once. */
  #releasedMs: number | undefined;

  constructor(
    ports: { clock: Pick<Clock, "wallMs">; tracer?: Tracer | undefined; verboseTracer?: VerboseTracer | undefined },
    shared?: Shared,
  ) {
    this.#tracer = ports.tracer;
    this.#verbose = ports.verboseTracer ?? withoutVerboseSpans;
    this.#clock = ports.clock;
    this.#shared = shared;
  }

  /** True when no traced read waits. */
  get isIdle(): boolean {
    return this.#waiting.size === 0;
  }

  /** The reads that have no read index yet. */
  get waitingRequests(): WaitingRequest[] {
    return [...this.#waiting.values()].filter(({ applyWaitSpan }) => applyWaitSpan === undefined);
  }

  /** A read waits until it may be served. */
  waiting(serial: number, caller: SpanContext | undefined): void {
    if (this.#tracer === undefined || caller === undefined || !isSampled(caller)) return;
    if (this.#waiting.size >= tracedMax) return;
    const parent = trace.setSpanContext(ROOT_CONTEXT, caller);
    const span = this.#verbose.startSpan("core.read-index", {}, parent);
    this.#waiting.set(serial, {
      parent,
      sinceMs: this.#clock.wallMs(),
      span,
      applyWaitSpan: undefined,
      indexKnownMs: 0,
    });
    this.#unrequested.set(serial, span.spanContext());
  }

  /** The reads that have come since the last ReadIndex request share this one. */
  readIndexRequested(context: Uint8Array): void {
    if (this.#unrequested.size === 0) return;
    for (const [serial, parent] of this.#unrequested) this.#traceQueue(parent, this.#waiting.get(serial)?.sinceMs);
    this.#shared?.raft?.readRequested(context, [...this.#unrequested.values()]);
    this.#unrequested.clear();
  }

  /** The request is repeated for a new leader. The spans of the earlier ones have ended with the old leader. */
  readIndexRepeated(context: Uint8Array): void {
    const parents = [...this.#waiting]
      .filter(([serial, { applyWaitSpan }]) => applyWaitSpan === undefined && !this.#unrequested.has(serial))
      .map(([, { span }]) => span.spanContext());
    if (parents.length > 0) this.#shared?.raft?.readRequested(context, parents);
  }

  /** Runs `serve`, which serves the reads whose index has arrived and is applied. Each waits for those before it. */
  releasing(serve: () => void): void {
    this.#releasedMs = this.#shared?.readyMs;
    serve();
    this.#releasedMs = undefined;
  }

  #traceQueue(parent: SpanContext, sinceMs: number | undefined): void {
    if (sinceMs === undefined) return;
    startPastWait({ clock: this.#clock, tracer: this.#tracer }, "core.queue", parent, sinceMs)?.end();
  }

  /** The only voter knows the read index without a request. */
  singleVoterRead(index: LogIndex): void {
    if (this.#unrequested.size === 0) return;
    for (const parent of this.#unrequested.values()) this.#shared?.raft?.traceSingleVoterRead(parent, index);
    this.#unrequested.clear();
  }

  /** The read's index is known, and this member has not applied it yet. */
  awaitingApply(serial: number, index: LogIndex): void {
    const waiting = this.#waiting.get(serial);
    if (waiting === undefined || waiting.applyWaitSpan !== undefined) return;
    const parent = trace.setSpan(ROOT_CONTEXT, waiting.span);
    waiting.indexKnownMs = Math.max(waiting.sinceMs, this.#shared?.readyMs ?? this.#clock.wallMs());
    waiting.applyWaitSpan = this.#tracer?.startSpan(
      "core.wait-applied",
      { attributes: { "raft.index": index }, startTime: waiting.indexKnownMs },
      parent,
    );
  }

  /** A read has stopped waiting, to be served or rejected. */
  endWait(serial: number): void {
    if (this.#waiting.size === 0) return;
    const waiting = this.#waiting.get(serial);
    if (waiting === undefined) return;
    const { span, applyWaitSpan, sinceMs, indexKnownMs } = waiting;
    if (applyWaitSpan !== undefined) this.#shared?.entries.explainWait(applyWaitSpan, indexKnownMs);
    else this.#traceQueue(span.spanContext(), this.#releasedMs && Math.max(this.#releasedMs, sinceMs));
    applyWaitSpan?.end();
    span.end();
    this.#waiting.delete(serial);
    this.#unrequested.delete(serial);
  }

  /** Starts the span of a range, which may take many event loop iterations. Undefined if it is not traced. */
  range(caller: SpanContext | undefined): ReadSpan | undefined {
    return this.#start(this.#verbose, "core.range", caller);
  }

  /** The same for a read-only transaction. */
  readTxn(caller: SpanContext | undefined): ReadSpan | undefined {
    return this.#start(this.#tracer, "core.read-txn", caller);
  }

  #start(tracer: VerboseTracer | undefined, name: string, caller: SpanContext | undefined): ReadSpan | undefined {
    if (tracer === undefined || caller === undefined || !isSampled(caller)) return undefined;
    const span = tracer.startSpan(name, {}, trace.setSpanContext(ROOT_CONTEXT, caller));
    return {
      trace: span.spanContext(),
      end: (fault) => {
        if (fault !== undefined) span.setAttribute("error.type", fault.code);
        span.end();
      },
    };
  }
}
