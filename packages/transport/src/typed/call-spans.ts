import {
  type Attributes,
  type Context,
  context,
  isSpanContextValid,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  type TextMapGetter,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import type { SocketPlace } from "@quorate/common";
import { RpcConventions } from "@quorate/common/internal";
import { globalTracer } from "@quorate/common/internal/tracing";
import type { CallInfo } from "../grpc/call.js";
import type { Metadata } from "../grpc/metadata.js";
import { Code } from "../grpc/status.js";
import { parseTraceparent, serverFailures } from "../grpc/tracing.js";

export type CallSpan = Readonly<{ context: Context; end(code: Code): void }>;

const metadataGetter: TextMapGetter<Metadata> = {
  get: (metadata, name) => metadata.get(name),
  keys: (metadata) => metadata.wireFields.map(([name]) => name),
};

/**
 * Creates the OpenTelemetry spans of typed calls. The trace context travels through the propagator that the application
 * has registered, or as `traceparent` if there is none.
 */
export class CallSpans {
  readonly #tracer: Tracer;
  readonly #conventions = new RpcConventions(process.env);

  constructor(tracer: Tracer = globalTracer("@quorate/transport")) {
    this.#tracer = tracer;
  }

  server({ path, metadata, peer }: CallInfo): CallSpan {
    const remote = hasPropagator()
      ? undefined
      : parseTraceparent(metadata.get("traceparent"), metadata.get("tracestate"));
    const parent =
      remote === undefined
        ? propagation.extract(ROOT_CONTEXT, metadata, metadataGetter)
        : trace.setSpanContext(ROOT_CONTEXT, remote);
    const attributes = { "network.peer.address": peer.remoteAddress, "network.peer.port": peer.remotePort };
    return this.#start(path, { kind: SpanKind.SERVER, attributes }, parent);
  }

  /** Adds the trace context to `metadata`. */
  client(path: string, socketAddress: SocketPlace, metadata: Map<string, string>): CallSpan {
    const attributes =
      "path" in socketAddress
        ? { "server.address": socketAddress.path }
        : { "server.address": socketAddress.host, "server.port": socketAddress.port };
    const span = this.#start(path, { kind: SpanKind.CLIENT, attributes }, context.active());
    propagation.inject(span.context, metadata, { set: (map, name, value) => map.set(name.toLowerCase(), value) });
    const own = trace.getSpanContext(span.context);
    if (own !== undefined && !hasPropagator())
      metadata.set("traceparent", `00-${own.traceId}-${own.spanId}-0${own.traceFlags & 1}`);
    return span;
  }

  #start(path: string, options: { kind: SpanKind; attributes: Attributes }, parent: Context): CallSpan {
    const span = this.#tracer.startSpan(path.slice(1), options, parent);
    if (!span.isRecording()) {
      // A decision not to sample must reach the child spans too.
      return { context: isSpanContextValid(span.spanContext()) ? trace.setSpan(parent, span) : parent, end: () => {} };
    }
    const [, service = "", method = ""] = path.split("/");
    span.setAttributes(this.#conventions.call(service, method));
    const end = (code: Code): void => {
      span.setAttributes(this.#conventions.status(code));
      if (code !== Code.OK) {
        span.setAttribute("error.type", this.#conventions.errorType(code));
        if (options.kind === SpanKind.CLIENT || serverFailures.has(code))
          span.setStatus({ code: SpanStatusCode.ERROR });
      }
      span.end();
    };
    return { context: trace.setSpan(parent, span), end };
  }
}

function hasPropagator(): boolean {
  return propagation.fields().length > 0;
}
