import process from "node:process";
import { type ExportResult, ExportResultCode, getStringFromEnv } from "@opentelemetry/core";
import type { SpanExporter } from "@opentelemetry/sdk-trace";
import { type Logger, RealClock } from "@quorate/common";
import { RejectionLog } from "@quorate/common/internal";
import { prepareCollectorUrl } from "./collector-url.js";

const defaultTimeoutMs = 5000;

/** Reads an OTLP environment variable, preferring its trace-specific form. */
const variable = (name: string): string | undefined =>
  (getStringFromEnv(`OTEL_EXPORTER_OTLP_TRACES_${name}`) ?? getStringFromEnv(`OTEL_EXPORTER_OTLP_${name}`))?.trim();

/**
 * Opens the OpenTelemetry exporter for `OTEL_EXPORTER_OTLP_PROTOCOL`, which reads the other `OTEL_EXPORTER_OTLP_*`
 * variables itself. Failures are logged here, at most every ten seconds, because OpenTelemetry reports them only to its
 * global error handler, which belongs to the application.
 */
export async function openSpanExporter(address: string | undefined, logger: Logger): Promise<SpanExporter> {
  const exporter = await exporterFor(address, logger);
  const failures = new RejectionLog("failed to export spans", { clock: new RealClock(), logger });
  const collector = (address ?? variable("ENDPOINT") ?? "localhost").replace(/\/\/[^/]*@/, "//");
  return {
    export: (spans, done) => {
      exporter.export(spans, (result) => {
        if (result.code !== ExportResultCode.SUCCESS)
          failures.add(reasonOf(result), { collector, spans: spans.length });
        done(result);
      });
    },
    forceFlush: async () => exporter.forceFlush?.(),
    shutdown: () => exporter.shutdown(),
  };
}

async function exporterFor(address: string | undefined, logger: Logger): Promise<SpanExporter> {
  const protocol = variable("PROTOCOL") ?? "grpc";
  const timeout = variable("TIMEOUT") === undefined ? { timeoutMillis: defaultTimeoutMs } : {};
  if (protocol === "http/protobuf" || protocol === "http/json") {
    const { OTLPTraceExporter } = await (protocol === "http/json"
      ? import("@opentelemetry/exporter-trace-otlp-http")
      : import("@opentelemetry/exporter-trace-otlp-proto"));
    return new OTLPTraceExporter({ ...timeout, ...(address === undefined ? {} : { url: httpUrlOf(address) }) });
  }
  if (protocol !== "grpc")
    logger.warn("ignored unsupported OTEL_EXPORTER_OTLP_PROTOCOL, using grpc", { value: protocol });
  const { OTLPTraceExporter } = await import("@opentelemetry/exporter-trace-otlp-grpc");
  const endpoint = variable("ENDPOINT");
  // This also chooses the proxy, so it is called for an endpoint that the exporter reads itself, too.
  const url = prepareCollectorUrl(address ?? endpoint ?? "localhost:4317", process.env);
  return new OTLPTraceExporter({ ...timeout, ...(address === undefined && endpoint !== undefined ? {} : { url }) });
}

function httpUrlOf(address: string): string {
  const url = /^https?:\/\//.test(address) ? address : `http://${address.replace(/^:/, "localhost:")}`;
  return /^https?:\/\/[^/]*\/?$/.test(url) ? `${url.replace(/\/$/, "")}/v1/traces` : url;
}

/** A failed connection to a name with several addresses has a code and no message. */
function reasonOf({ error }: ExportResult): string {
  return error?.message || (error as { code?: string } | undefined)?.code || "unknown error";
}
