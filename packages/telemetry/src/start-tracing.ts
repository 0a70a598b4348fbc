import { type Logger, silentLogger } from "@quorate/common";
import type { Tracing, TracingOptions } from "./tracing.js";

/**
 * Starts to export spans by OTLP. The exporter is loaded only here: an app that does not trace does not pay for it.
 * Nothing global is set; pass the tracers on.
 * @param ports `logger` is told of failed exports and of variables that cannot be used.
 */
export async function startTracing(options: TracingOptions, ports: { logger?: Logger } = {}): Promise<Tracing> {
  const { startExport } = await import("./tracing-export.js");
  return startExport(options, ports.logger ?? silentLogger);
}
