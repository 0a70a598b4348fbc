import type { LogFields } from "@quorate/common";
import type { LogLevel } from "@quorate/telemetry";

/** A line that is to be logged once there is a logger. */
export type LogLine = Readonly<{ level: LogLevel; message: string; fields?: LogFields }>;

/** Writes lines that were decided before there was a logger. */
export function writeLines(
  logger: { write(level: LogLine["level"], message: string, fields?: LogLine["fields"]): void },
  lines: readonly LogLine[],
): void {
  for (const { level, message, fields } of lines) logger.write(level, message, fields);
}
