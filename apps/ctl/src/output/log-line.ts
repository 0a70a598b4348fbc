import type { World } from "../world.js";

/** A log entry without its timestamp. */
export type LogEntry = {
  readonly level: "info" | "warn" | "fatal";
  readonly logger?: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, string | number>>;
};

/** Formats an entry as one line of JSON, like the zap logger of etcd's tools. `world` provides the current time. */
export function logLine(world: World, entry: LogEntry): string {
  const { level, logger, message, fields } = entry;
  const ts = world.now().toISOString().replace("Z", "+0000");
  return `${JSON.stringify({ level, ts, ...(logger === undefined ? {} : { logger }), msg: message, ...fields })}\n`;
}
