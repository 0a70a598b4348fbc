import type { Attributes, HrTime } from "@opentelemetry/api";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-grpc";
import {
  AggregationTemporality,
  type DataPoint,
  DataPointType,
  type Histogram,
  MeterProvider,
  type MetricData,
  PeriodicExportingMetricReader,
} from "@opentelemetry/sdk-metrics";
import type { Logger } from "@quorate/common";
import type { MetricObjectWithValues, MetricValue } from "prom-client";
import { grpcConnection } from "./collector-grpc.js";
import { parseCollector } from "./collector-url.js";
import { exportFailureLog } from "./export-failures.js";
import type { MetricsExport, MetricsExportOptions } from "./metrics-export-types.js";
import { serviceResource } from "./service-resource.js";

const exportTimeoutMs = 5000;

type Value = MetricValue<string> & { readonly metricName?: string };
/** The timestamps that all data points of one collection share. */
type Times = Readonly<{ startTime: HrTime; endTime: HrTime }>;

/** The part of the export that needs the exporter; `startMetricsExport` loads it. */
export function exportMetrics(options: MetricsExportOptions, logger: Logger): MetricsExport {
  const { address, intervalMs, metrics, wallMs } = options;
  const startTime = timeOf(wallMs());
  const resource = serviceResource(options);
  const collect = async () => {
    const times = { startTime, endTime: timeOf(wallMs()) };
    const families = (await metrics.read()).flatMap((family) => dataOf(family, times));
    return {
      resourceMetrics: { resource, scopeMetrics: [{ scope: { name: "@quorate/telemetry" }, metrics: families }] },
      errors: [],
    };
  };
  const exporter = new OTLPMetricExporter({
    ...grpcConnection("METRICS", parseCollector(address, { isTls: false })),
    timeoutMillis: exportTimeoutMs,
  });
  const logFailure = exportFailureLog("failed to export metrics", address, logger);
  const reader = new PeriodicExportingMetricReader({
    exporter: {
      export: (batch, done) => {
        exporter.export(batch, (result) => {
          logFailure(result);
          done(result);
        });
      },
      forceFlush: () => exporter.forceFlush(),
      shutdown: () => exporter.shutdown(),
    },
    exportIntervalMillis: intervalMs,
    exportTimeoutMillis: Math.min(exportTimeoutMs, intervalMs),
    metricProducers: [{ collect }],
  });
  const provider = new MeterProvider({ resource, readers: [reader] });
  // A collector that is gone must not keep a member from stopping.
  return { shutdown: () => provider.shutdown().catch(() => {}) };
}

function timeOf(ms: number): HrTime {
  return [Math.floor(ms / 1000), Math.round((ms % 1000) * 1_000_000)];
}

/** Converts a family to OpenTelemetry's data model, keeping its Prometheus name. Summaries are skipped. */
function dataOf(family: MetricObjectWithValues<MetricValue<string>>, times: Times): MetricData[] {
  const { name, help, values } = family;
  const type = String(family.type);
  if (type === "summary" || values.length === 0) return [];
  const common = {
    descriptor: { name, description: help, unit: "", valueType: 1 },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
  };
  if (type === "histogram") {
    return [{ ...common, dataPointType: DataPointType.HISTOGRAM, dataPoints: histogramsOf(name, values, times) }];
  }
  const dataPoints = values.map(({ labels, value }) => ({ ...times, attributes: labels as Attributes, value }));
  if (type === "gauge") return [{ ...common, dataPointType: DataPointType.GAUGE, dataPoints }];
  return [{ ...common, dataPointType: DataPointType.SUM, isMonotonic: true, dataPoints }];
}

/** Converts Prometheus's cumulative buckets to OpenTelemetry's per-bucket counts. */
function histogramsOf(name: string, values: readonly Value[], times: Times): DataPoint<Histogram>[] {
  const found = new Map<
    string,
    { attributes: Attributes; bounds: number[]; totals: number[]; sum: number; count: number }
  >();
  for (const { labels, value, metricName } of values) {
    const { le, ...attributes } = labels as Record<string, string | number>;
    const key = JSON.stringify(attributes);
    const one = found.getOrInsertComputed(key, () => ({ attributes, bounds: [], totals: [], sum: 0, count: 0 }));
    if (metricName === `${name}_sum`) one.sum = value;
    else if (metricName === `${name}_count`) one.count = value;
    else if (le !== "+Inf") {
      one.bounds.push(Number(le));
      one.totals.push(value);
    }
  }
  return [...found.values()].map(({ attributes, bounds, totals, sum, count }) => {
    const counts = [...totals, count].map((total, at) => total - (at === 0 ? 0 : (totals[at - 1] as number)));
    return { ...times, attributes, value: { buckets: { boundaries: bounds, counts }, sum, count } };
  });
}
