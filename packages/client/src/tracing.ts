import {
  type Context,
  context,
  isSpanContextValid,
  type Link,
  propagation,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import { RpcConventions } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";
import type { Endpoint } from "./endpoint.js";

/** The span of one call, and the headers that make the member's spans its children. */
export type TracedCall = { readonly span: Span; readonly headers: ReadonlyMap<string, string> };

const conventions = new RpcConventions(globalThis.process?.env ?? {});

const setter = { set: (carrier: Map<string, string>, name: string, value: string) => carrier.set(name, value) };

type OperationName =
  | "client.lock"
  | "client.try-lock"
  | "client.unlock"
  | "client.campaign"
  | "client.proclaim"
  | "client.resign"
  | "client.wait-lock"
  | "client.transact"
  | "client.hold";

/** Runs an operation of several calls in a span under the active context. */
export async function traced<T>(tracer: Tracer, name: OperationName, work: (span: Span) => Promise<T>): Promise<T> {
  const span = tracer.startSpan(name);
  try {
    return await context.with(trace.setSpan(context.active(), span), work, undefined, span);
  } catch (error) {
    recordFailure(span, error);
    throw error;
  } finally {
    span.end();
  }
}

/** Gives the creation of a watch a span, if the caller has one. The watch itself may outlive any trace. */
export function traceWatch<Watch extends { ready: Promise<unknown> }>(tracer: Tracer, create: () => Watch): Watch {
  const watch = create();
  if (linkToCaller() === undefined) return watch;
  const span = tracer.startSpan("client.watch");
  void watch.ready.catch((error) => recordFailure(span, error)).then(() => span.end());
  return watch;
}

/** The message is left out, because it can contain a key. */
function recordFailure(span: Span, error: unknown): void {
  span.setAttribute("error.type", error instanceof ClientError ? error.code : "_OTHER");
  span.setStatus({ code: SpanStatusCode.ERROR });
}

/** Runs work that is shared or outlives its caller, outside the caller's trace. */
export function detached<T>(work: () => T): T {
  return context.with(ROOT_CONTEXT, work);
}

/** Runs `work` in the trace of the write that has caused a watch event, if the event has one. */
export function inEventTrace<T>(event: { traceContext?: Context } | undefined, work: () => T): T {
  return event?.traceContext === undefined ? work() : context.with(event.traceContext, work);
}

/** Links a span to the trace of the write that has caused a watch event, if the event has one. */
export function linkToEvent(span: Span, { traceContext }: { traceContext?: Context }): void {
  const cause = traceContext && trace.getSpanContext(traceContext);
  if (cause !== undefined) span.addLink({ context: cause });
}

/** A link to the active span, or undefined if there is none. */
export function linkToCaller(): Link | undefined {
  const caller = trace.getSpanContext(context.active());
  return caller !== undefined && isSpanContextValid(caller) ? { context: caller } : undefined;
}

/** Starts the span of a call under the caller's active one. Conventions: OpenTelemetry's for RPC and database clients. */
export function startCall(tracer: Tracer, path: string, links: Link[] = []): TracedCall {
  const [, service = "", method = ""] = path.split("/");
  const parent = context.active();
  const span = tracer.startSpan(
    `${service}/${method}`,
    {
      kind: SpanKind.CLIENT,
      links,
      attributes: { ...conventions.call(service, method), "db.system.name": "etcd", "db.operation.name": method },
    },
    parent,
  );
  const headers = headersOf(trace.setSpan(parent, span));
  // Only an application with an SDK has a valid span, and can continue the traces of the writes that it watches.
  if (method === "Watch" && isSpanContextValid(span.spanContext())) headers.set("quorate-watch-traces", "1");
  return { span, headers };
}

/**
 * The W3C trace headers of a context. The application's propagator writes whatever it was configured to, such as
 * baggage. The trace context is passed on even without a propagator.
 */
function headersOf(active: Context): Map<string, string> {
  const headers = new Map<string, string>();
  propagation.inject(active, headers, setter);
  const span = trace.getSpanContext(active);
  if (span === undefined || !isSpanContextValid(span) || headers.has("traceparent")) return headers;
  const flags = (span.traceFlags & 0xff).toString(16).padStart(2, "0");
  headers.set("traceparent", `00-${span.traceId}-${span.spanId}-${flags}`);
  const state = span.traceState?.serialize();
  if (state !== undefined && state !== "") headers.set("tracestate", state);
  return headers;
}

/** Sets the span's endpoint attributes. A later attempt overwrites them. */
export function setEndpointAttributes(span: Span, endpoint: Endpoint, attempt: number): void {
  span.setAttribute("server.address", endpoint.host);
  if (endpoint.port !== undefined) span.setAttribute("server.port", endpoint.port);
  if (attempt > 1) span.setAttribute("client.attempts", attempt);
}

/** Starts the span of one attempt of a call that is recorded. */
export function startAttempt(tracer: Tracer, call: Span, endpoint: Endpoint, reason: string): TracedCall | undefined {
  if (!call.isRecording()) return undefined;
  const span = tracer.startSpan("client.attempt", {}, trace.setSpan(ROOT_CONTEXT, call));
  setEndpointAttributes(span, endpoint, 1);
  span.setAttribute("client.attempt.reason", reason);
  return { span, headers: headersOf(trace.setSpan(context.active(), span)) };
}

/**
 * Ends the span. A rejection only sets `error.type`. A broken connection or a lost response also sets the error status.
 */
export function endCall(span: Span, error: ClientError | undefined): void {
  if (!span.isRecording()) return span.end();
  if (error === undefined) span.setAttributes(conventions.status(0));
  else {
    if (error.status !== undefined)
      span.setAttributes({ ...conventions.status(error.status), "db.response.status_code": String(error.status) });
    span.setAttribute("error.type", error.code);
    if (error.mayHaveRun || error.code === "client/unreachable") {
      span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
    }
  }
  span.end();
}
