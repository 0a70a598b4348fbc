export {
  type Counts,
  type LineFacts,
  type JournalSocket,
  type LogOutputPorts,
  logTime,
  type LogRotation,
  type Exemplar,
  openMetricsContentType,
  type MetricsExport,
  type MetricsExportOptions,
  startMetricsExport,
} from "@quorate/telemetry";
