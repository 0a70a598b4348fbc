import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Page } from "@quorate/api/http";
import type { Metrics } from "@quorate/telemetry";
import { openMetricsContentType } from "@quorate/telemetry/internal";

/**
 * `/metrics`: exactly etcd's metric families, so that dashboards for etcd work unchanged. With `?quorate` it adds
 * Quorate's own, in OpenMetrics format if the client prefers that. The body is compressed if the client accepts gzip.
 */
export async function metricsPage(
  request: { headers: Pick<Headers, "get"> },
  query: URLSearchParams,
  metrics: Metrics,
): Promise<Page> {
  const withOwn = query.has("quorate");
  const isOpenMetrics = withOwn && prefersOpenMetrics(request.headers.get("accept") ?? "");
  const body = await metrics.expose({ withOwn, isOpenMetrics });
  const headers = { "content-type": isOpenMetrics ? openMetricsContentType : metrics.contentType };
  if (!acceptsGzip(request.headers.get("accept-encoding") ?? "")) return { status: 200, headers, body };
  const compressed = await promisify(gzip)(body);
  return { status: 200, body: compressed, headers: { ...headers, "content-encoding": "gzip" } };
}

/** Prometheus names several formats, each with a weight. */
function prefersOpenMetrics(accepted: string): boolean {
  const weightOf = (type: string): number => {
    const weights = accepted
      .split(",")
      .map((part) => part.trim().toLowerCase())
      .filter((part) => part.startsWith(type))
      .map((part) => Number(/;\s*q=([\d.]+)/.exec(part)?.[1] ?? 1));
    return Math.max(0, ...weights);
  };
  const weight = weightOf("application/openmetrics-text");
  return weight > 0 && weight >= weightOf("text/plain");
}

function acceptsGzip(accepted: string): boolean {
  return accepted.split(",").some((part) => {
    const [coding = "", ...parameters] = part.split(";").map((word) => word.trim().toLowerCase());
    return coding === "gzip" && !parameters.some((parameter) => /^q=0(\.0*)?$/.test(parameter));
  });
}
