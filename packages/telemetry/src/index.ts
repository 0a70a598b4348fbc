// `LineFacts` is the level and source location of a log line.
export type { LineFacts } from "./journal-entry.js";
export type { LogOutput, LogOutputPorts } from "./log-output.js";
export type { LogLevel } from "./log-level.js";
export {
  type AppLogger,
  createLogger,
  type LogFormat,
  type LoggerOptions,
} from "./logger.js";
export { createMeter } from "./meter.js";
export { createMetrics, type EtcdFamilyName, type Metrics, type MetricsOptions } from "./metrics.js";
export { startTracing } from "./start-tracing.js";
export type { Tracing, TracingOptions } from "./tracing.js";
