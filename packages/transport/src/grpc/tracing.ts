import {
  createTraceState,
  ROOT_CONTEXT,
  type Span,
  type SpanContext,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import type { Clock, SamplingTracer } from "@quorate/common";
import { type Context, RpcConventions } from "@quorate/common/internal";
import type { CallInfo } from "./call.js";
import type { Route } from "./registry.js";
import { Code } from "./status.js";

/** A call that may get a span. */
export interface TracedCall extends Pick<CallInfo, "metadata" | "peer"> {
  readonly route: Route;
  span: Span | undefined;
}

/** A request that arrives faster than this after its headers gets no `transport.receive` span. */
const receiveMsMin = 5;

/** The codes that mark a server span as an error, according to OpenTelemetry's RPC conventions. */
export const serverFailures: ReadonlySet<number> = new Set([
  Code.Unknown,
  Code.DeadlineExceeded,
  Code.Unimplemented,
  Code.Internal,
  Code.Unavailable,
  Code.DataLoss,
]);

/**
 * Creates the server spans of gRPC calls, by OpenTelemetry's RPC conventions. A call gets a span if its `traceparent`
 * says that the caller's trace is sampled. A call without that header can start a new trace only with `tracesRoots`.
 * Other calls cost only a metadata lookup. If the tracer has a `sample` method, it decides before any span is built.
 */
export class CallTracing {
  private readonly tracer: SamplingTracer;
  private readonly conventions = new RpcConventions(process.env);
  private readonly tracesRoots: boolean;
  private readonly clock: Pick<Clock, "wallMs">;
  /** The spans of the calls whose request is not complete yet, and since when on the wall clock. */
  private readonly receiving = new WeakMap<Span, number>();

  constructor(options: { tracesRoots: boolean }, ports: { tracer: SamplingTracer; clock: Pick<Clock, "wallMs"> }) {
    this.clock = ports.clock;
    this.tracer = ports.tracer;
    this.tracesRoots = options.tracesRoots;
  }

  begin(call: TracedCall): void {
    const parent = parseTraceparent(call.metadata.get("traceparent"), call.metadata.get("tracestate"));
    if (parent === undefined && !this.tracesRoots) return;
    const context = this.tracer.sample === undefined ? this.contextOf(parent) : this.tracer.sample(parent);
    if (context === undefined) return;
    const { peer, route } = call;
    const attributes = {
      ...this.conventions.call(route.service, route.method),
      "network.peer.address": peer.remoteAddress,
      "network.peer.port": peer.remotePort,
    };
    call.span = this.tracer.startSpan(
      `${route.service}/${route.method}`,
      { kind: SpanKind.SERVER, attributes },
      context,
    );
  }

  /** The call's one request follows its headers. A large one can wait for the client, the network or memory. */
  awaitRequest(span: Span): void {
    this.receiving.set(span, this.clock.wallMs());
  }

  requestReceived(span: Span): void {
    const startTime = this.receiving.get(span);
    this.receiving.delete(span);
    if (startTime === undefined || this.clock.wallMs() - startTime < receiveMsMin) return;
    this.tracer.startSpan("transport.receive", { startTime }, trace.setSpan(ROOT_CONTEXT, span)).end();
  }

  end(call: TracedCall, code: number): void {
    const { span } = call;
    if (span === undefined) return;
    this.requestReceived(span);
    span.setAttributes(this.conventions.status(code));
    if (code !== Code.OK) span.setAttribute("error.type", this.conventions.errorType(code));
    if (serverFailures.has(code)) span.setStatus({ code: SpanStatusCode.ERROR });
    span.end();
  }

  private contextOf(parent: SpanContext | undefined): Context | undefined {
    if (parent === undefined) return ROOT_CONTEXT;
    return (parent.traceFlags & 1) === 0 ? undefined : trace.setSpanContext(ROOT_CONTEXT, parent);
  }
}

/** Parses a W3C `traceparent`. Later versions are read as version 00. Returns undefined if it is absent or invalid. */
export function parseTraceparent(text: string | undefined, state: string | undefined): SpanContext | undefined {
  if (text === undefined) return undefined;
  const match = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/.exec(text);
  const [, version, traceId, spanId, flags, more] = match ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return undefined;
  if (version === "ff" || (version === "00" && more !== undefined)) return undefined;
  if (/^0+$/.test(traceId) || /^0+$/.test(spanId)) return undefined;
  const context = { traceId, spanId, traceFlags: Number.parseInt(flags, 16) & 1, isRemote: true };
  return state === undefined ? context : { ...context, traceState: createTraceState(state) };
}
