import type { SpanExporter } from "@opentelemetry/sdk-trace";
import type { Logger } from "@quorate/common";
import { otlpVariable } from "./collector-settings.js";
import { parseCollector } from "./collector-url.js";
import { exportFailureLog } from "./export-failures.js";

const defaultTimeoutMs = 5000;

const variable = (name: string): string | undefined => otlpVariable("TRACES", name);

/**
 * Opens the OpenTelemetry exporter for `OTEL_EXPORTER_OTLP_PROTOCOL`, which reads the variables for headers and
 * compression itself.
 */
export async function openSpanExporter(address: string | undefined, logger: Logger): Promise<SpanExporter> {
  const exporter = await exporterFor(address, logger);
  const logFailure = exportFailureLog("failed to export spans", address ?? variable("ENDPOINT") ?? "localhost", logger);
  return {
    export: (spans, done) => {
      exporter.export(spans, (result) => {
        logFailure(result, { spans: spans.length });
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
    const { collectorAgent } = await import("./collector-http.js");
    const url = address === undefined ? undefined : httpUrlOf(address);
    return new OTLPTraceExporter({
      ...timeout,
      ...(url === undefined ? {} : { url }),
      httpAgentOptions: (scheme: string) => collectorAgent("TRACES", scheme, url ?? variable("ENDPOINT") ?? ""),
    });
  }
  if (protocol !== "grpc")
    logger.warn("ignored unsupported OTEL_EXPORTER_OTLP_PROTOCOL, using grpc", { value: protocol });
  const { OTLPTraceExporter } = await import("@opentelemetry/exporter-trace-otlp-grpc");
  const { grpcConnection } = await import("./collector-grpc.js");
  const endpoint = address === undefined ? variable("ENDPOINT") : undefined;
  // Without a scheme, OpenTelemetry's variable means TLS, and etcd's flag does not.
  const isTls = endpoint !== undefined && variable("INSECURE")?.toLowerCase() !== "true";
  const collector = parseCollector(address ?? endpoint ?? "localhost", { isTls });
  return new OTLPTraceExporter({ ...timeout, ...grpcConnection("TRACES", collector) });
}

function httpUrlOf(address: string): string {
  const url = /^https?:\/\//.test(address) ? address : `http://${address.replace(/^:/, "localhost:")}`;
  return /^https?:\/\/[^/]*\/?$/.test(url) ? `${url.replace(/\/$/, "")}/v1/traces` : url;
}
