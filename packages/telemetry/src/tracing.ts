import type { Attributes, Context, TextMapPropagator } from "@opentelemetry/api";
import type { SamplingTracer } from "@quorate/common";

/** The destination and sampling rate of spans. These options take precedence over the `OTEL_*` variables. */
export type TracingOptions = Readonly<{
  /** `host:port` or URL of an OTLP collector. Absent: `OTEL_EXPORTER_OTLP_ENDPOINT`, or the protocol's port on localhost. */
  address?: string | undefined;
  /** Absent: `OTEL_SERVICE_NAME`, or `etcd`. */
  serviceName?: string | undefined;
  /** Names this process among those of the service. Empty: `OTEL_RESOURCE_ATTRIBUTES`, or `defaultInstanceId`. */
  instanceId: string;
  defaultInstanceId?: string | undefined;
  /**
   * The sampling rate of traces that begin here. A request with a trace context follows its caller's decision.
   * With 0, `OTEL_TRACES_SAMPLER` decides if it is set.
   */
  samplingPerMillion: number;
}>;

/** The running trace export of an app. */
export interface Tracing {
  /** @param name of the package that makes the spans. */
  readonly tracer: (name: string) => SamplingTracer;
  /** Reads and writes the `traceparent` and `tracestate` headers of W3C. */
  readonly propagator: TextMapPropagator;
  /**
   * The context that a request came with.
   * @param get gives a header by its lower-case name.
   */
  contextOf(get: (name: string) => string | undefined): Context;
  /** Sets the function that gives further attributes to each sampled span when it ends. It gets those that the span has. */
  addAttributes(source: (attributes: Attributes) => Attributes): void;
  /** Changes `samplingPerMillion`. */
  setSamplingRate(perMillion: number): void;
  /** Exports the spans that have ended so far. */
  flush(): Promise<void>;
  /** Sends what is left, then stops. Resolves also when the collector cannot be reached. */
  shutdown(): Promise<void>;
}
