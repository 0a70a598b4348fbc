import type { Context, TextMapPropagator } from "@opentelemetry/api";
import type { SamplingTracer } from "@quorate/common";

/** Where spans go and which. What is given here takes precedence over the standard `OTEL_*` variables. */
export type TracingOptions = Readonly<{
  /** `host:port` or URL of an OTLP collector. Absent: `OTEL_EXPORTER_OTLP_ENDPOINT`, or the protocol's port on localhost. */
  address?: string | undefined;
  /** Absent: `OTEL_SERVICE_NAME`, or `etcd`. */
  serviceName?: string | undefined;
  /** Names this process among those of the service. Empty: `OTEL_RESOURCE_ATTRIBUTES`, or `defaultInstanceId`. */
  instanceId: string;
  defaultInstanceId?: string | undefined;
  /**
   * Traces begun here that are kept, of each million; a request that comes with a trace context follows the decision made there.
   * With 0, `OTEL_TRACES_SAMPLER` decides if it is set.
   */
  samplingPerMillion: number;
}>;

/** Tracing while an app runs. */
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
  /** Sends what has been finished so far. */
  flush(): Promise<void>;
  /** Sends what is left, then stops. Resolves also when the collector cannot be reached. */
  shutdown(): Promise<void>;
}
