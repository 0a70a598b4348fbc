export { CounterCell, GaugeCell, HistogramCell } from "./cells.js";
export type { Counts } from "./counts.js";
export { etcdFamilies, exponential } from "./etcd-families.js";
export { expositionContentType } from "./exposition.js";
export { type CellOf, Family, type FamilySpec, type FamilyType, type Series } from "./family.js";
export { readFileDescriptors } from "./file-descriptors.js";
export { readMemoryUsage } from "./memory-usage.js";
export { type GrpcMethod, type GrpcMethodMetrics, GrpcMetrics, grpcCodeNames } from "./grpc-metrics.js";
export type { LineFacts } from "./journal-entry.js";
export type { JournalSocket } from "./journal-writer.js";
export {
  type LogOutput,
  LogOutputError,
  type LogOutputFault,
  type LogOutputPorts,
  openLogOutputs,
} from "./log-output.js";
export { type LogLevel, logLevels } from "./log-level.js";
export { logTime } from "./log-time.js";
export {
  type AppLogger,
  createLogger,
  type LogFormat,
  type LoggerOptions,
} from "./logger.js";
export type { LogRotation } from "./rotating-file.js";
export { createMeter, etcdFamilyOf } from "./meter.js";
export {
  createMetrics,
  type EtcdFamilyName,
  type EtcdMetrics,
  type LabelledFamily,
  type Metrics,
  type MetricsOptions,
} from "./metrics.js";
export { type Exemplar, openMetricsContentType } from "./open-metrics.js";
export type { MetricsExport, MetricsExportOptions } from "./metrics-export-types.js";
export { startMetricsExport } from "./start-metrics-export.js";
export { startTracing } from "./start-tracing.js";
export type { Tracing, TracingOptions } from "./tracing.js";
