import type { ProcessIo } from "../process-io.js";

/** A log entry without its timestamp. */
export type LogEntry = {
  readonly level: "info" | "warn" | "fatal";
  readonly logger?: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, string | number>>;
};

/** Formats an entry as one line of JSON, like the zap logger of etcd's tools. */
export function logLine(io: ProcessIo, entry: LogEntry): string {
  const { level, logger, message, fields } = entry;
  const ts = io.now().toISOString().replace("Z", "+0000");
  return `${JSON.stringify({ level, ts, ...(logger === undefined ? {} : { logger }), msg: message, ...fields })}\n`;
}
