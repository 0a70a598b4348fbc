import { plainTextPage, type Page } from "@quorate/api/http";
import { AssertionError } from "@quorate/common";
import type { HttpCall, HttpCalls } from "@quorate/transport/internal";
import type { HealthPorts } from "./health-page.js";
import { metricsPage } from "./metrics-page.js";
import { type Probe, probePage } from "./probe-pages.js";

/**
 * Serves the periodic requests of a kubelet and of Prometheus on a metrics port, so that a member need not
 * load Node's Fetch and web streams for them. `createMetricsHandler` gets all other requests.
 */
export function monitoringCalls(ports: HealthPorts): HttpCalls {
  const failed = ({ info }: HttpCall, error: unknown): Page => {
    if (error instanceof AssertionError) throw error;
    ports.logger.error("http handler failed", { "url.path": info.target, error: String(error) });
    return plainTextPage(500, "Internal Server Error\n");
  };
  const handle = (call: HttpCall): boolean => {
    const [, name, query] = /^\/(livez|readyz|metrics)(?:\?([\w=&]*))?$/.exec(call.info.target) ?? [];
    if (name === undefined || call.info.method !== "GET") return false;
    void pageOf(call, name as Probe | "metrics", new URLSearchParams(query), ports)
      .catch((error) => failed(call, error))
      .then(({ status, headers, body }) => call.answer(status, Object.entries(headers), body));
    return true;
  };
  return { handle, upgrades: () => false, webSocketBytesMax: 0 };
}

/** A `Page` is a complete HTTP response as plain data. */
function pageOf(call: HttpCall, name: Probe | "metrics", query: URLSearchParams, ports: HealthPorts): Promise<Page> {
  if (name === "metrics") {
    const get = (wanted: string): string =>
      call.headers.flatMap(([header, value]) => (header.toLowerCase() === wanted ? [value] : [])).join(", ");
    return metricsPage({ headers: { get } }, query, ports.metrics);
  }
  const gone = new AbortController();
  call.onGone(() => gone.abort());
  return probePage({ probe: name, name: undefined, query, signal: gone.signal, port: "metrics" }, ports);
}
