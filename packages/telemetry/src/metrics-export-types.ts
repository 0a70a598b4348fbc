import type { Metrics } from "./metrics.js";

/** The settings of the periodic OTLP export of metrics. */
export type MetricsExportOptions = Readonly<{
  /** `host:port` or URL of an OTLP collector that speaks gRPC. */
  address: string;
  /** If empty: `OTEL_SERVICE_NAME`, or else `etcd`. */
  serviceName: string;
  /**
   * Names this process among those of the service. If empty, the ID comes from `OTEL_RESOURCE_ATTRIBUTES`, or else is
   * `defaultInstanceId`.
   */
  instanceId: string;
  defaultInstanceId?: string;
  intervalMs: number;
  metrics: Pick<Metrics, "read">;
  /** Milliseconds since the Unix epoch. */
  wallMs: () => number;
}>;

/** A running export. */
export interface MetricsExport {
  /** Sends the last values, then stops. Resolves also when the collector cannot be reached. */
  shutdown(): Promise<void>;
}
