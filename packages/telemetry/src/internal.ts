// Exports for the other packages of this repository. They can change in any release.
export { BackgroundFile } from "./background-file.js";
export { CounterCell, GaugeCell } from "./cells.js";
export { parseCollector } from "./collector-url.js";
// The increments of counters and histograms that one thread posts to another.
export type { MetricIncrements } from "./counts.js";
export { Family, type FamilySpec } from "./family.js";
export { readFileDescriptors } from "./file-descriptors.js";
export type { GrpcMethod } from "./grpc-metrics.js";
export type { JournalSocket } from "./journal-writer.js";
export { logLevels } from "./log-level.js";
export { LogOutputError, openLogOutputs } from "./log-output.js";
export { logTime } from "./log-time.js";
export { readMemoryUsage } from "./memory-usage.js";
export type { MetricsExport, MetricsExportOptions } from "./metrics-export-types.js";
export type { EtcdMetrics } from "./metrics.js";
export { type Exemplar, openMetricsContentType } from "./open-metrics.js";
export type { LogRotation } from "./rotated-files.js";
export { startMetricsExport } from "./start-metrics-export.js";
export { hideUrlPasswords } from "./url-passwords.js";
