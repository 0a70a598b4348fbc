import { plainTextResponse, methodNotAllowed, notFound, withoutBody, responseOf } from "@quorate/api/http";
import { parseEndpoint } from "@quorate/client/internal";
import type { Logger } from "@quorate/common";
import { joinHostPort } from "@quorate/common/internal";
import type { Metrics } from "@quorate/telemetry";
import type { HttpHandler, PeerTls } from "@quorate/transport";
import { type ProcessInfo, profilePage } from "../../serving/http/debug-pages.js";
import { metricsPage } from "../../serving/http/metrics-page.js";
import { Profiler, type Wait } from "../../serving/http/profiles.js";
import type { GetFromPeer } from "../../lifecycle/start/cluster/peer-get.js";
import type { MemberPool } from "../members/member-pool.js";
import { membersHealth, proxyHealth } from "./health.js";

/** The dependencies of a proxy's HTTP endpoints. */
export type PagesPorts = Readonly<{
  members: MemberPool;
  metrics: Metrics;
  logger: Logger;
  fetchFromMember: GetFromPeer;
  tls: PeerTls;
  /** The scheme for members whose addresses have none. */
  defaultScheme: "http" | "https";
  process: ProcessInfo;
  /** Sleeps for the duration of a profile. */
  wait: Wait;
}>;

type Page = (request: Request, query: URLSearchParams) => Promise<Response> | Response;

const memberTimeoutMs = 5_000;
const profilesPath = "/debug/pprof/";

/** The HTTP endpoints of a proxy: its own health and metrics, and those of the members behind it. */
export function proxyPages(options: { hasProfiles: boolean }, ports: PagesPorts): HttpHandler {
  const profiler = new Profiler(ports.wait);
  const pages: Readonly<Record<string, Page>> = {
    "/metrics": () => memberMetrics(ports),
    "/health": () => membersHealth(ports.members),
    "/proxy/metrics": (request, query) => metricsPage(request, query, ports.metrics).then(responseOf),
    "/proxy/health": () => proxyHealth(ports.members),
  };
  return async (request, { target, method }) => {
    const [path = "", ...rest] = target.split("?");
    const query = new URLSearchParams(rest.join("?"));
    if (options.hasProfiles && path.startsWith(profilesPath)) {
      return profilePage(path.slice(profilesPath.length), query, request.signal, { process: ports.process, profiler });
    }
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    if (page === undefined) return notFound();
    if (method !== "GET" && method !== "HEAD") return methodNotAllowed();
    const response = await page(request, query);
    return method === "HEAD" ? withoutBody(response) : response;
  };
}

/** An endpoint of any form as a URL that a path can follow. */
function baseUrl(endpoint: string, defaultScheme: "http" | "https"): string {
  const { host, port, isTls } = parseEndpoint(endpoint, defaultScheme === "https");
  if (port === undefined) return `${isTls ? "unixs" : "unix"}:${host}`;
  return `${isTls ? "https" : "http"}://${joinHostPort(host, port)}`;
}

/** The metrics of the first member that responds, starting with those that have failed least. */
async function memberMetrics(ports: PagesPorts): Promise<Response> {
  const { members, fetchFromMember, tls, defaultScheme, metrics, logger } = ports;
  const states = members.client.endpoints();
  const urls = [...states].sort((a, b) => a.failures - b.failures).map(({ url }) => url);
  for (const url of urls) {
    try {
      const { body } = await fetchFromMember(`${baseUrl(url, defaultScheme)}/metrics`, {
        timeoutMs: memberTimeoutMs,
        tls,
      });
      return new Response(body, { headers: { "content-type": metrics.contentType } });
    } catch (error) {
      logger.warn("a member does not show its metrics", { endpoint: url, error: String(error) });
    }
  }
  return plainTextResponse(500, "Internal server error\n");
}
