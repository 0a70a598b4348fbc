import { type Logger, silentLogger } from "@quorate/common";
import type { MetricsExport, MetricsExportOptions } from "./metrics-export-types.js";

/** Begins to send all metrics by OTLP over gRPC. The exporter is loaded only here. `logger` gets the failures. */
export async function startMetricsExport(
  options: MetricsExportOptions,
  ports: { logger?: Logger } = {},
): Promise<MetricsExport> {
  const { exportMetrics } = await import("./metrics-export.js");
  return exportMetrics(options, ports.logger ?? silentLogger);
}
