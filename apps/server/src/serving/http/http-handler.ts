import {
  type AccessPolicy,
  addCorsHeaders,
  allowedOrigin,
  checkAccess,
  cleanPath,
  isCallPath,
  methodNotAllowed,
  notFound,
  parseTarget,
  plainTextResponse,
  redirect,
  responseOf,
  rewriteLegacyPath,
  textResponse,
  withoutBody,
} from "@quorate/api/http";
import type { HttpHandler } from "@quorate/transport";
import type { HttpInfo } from "@quorate/transport/internal";
import { type ConsoleMode, ConsolePages, type ConsolePorts, consoleRoot } from "./console-pages.js";
import { type ProcessInfo, profilePage, varsPage } from "./debug-pages.js";
import { type HealthPorts, healthPage } from "./health-page.js";
import { metricsPage } from "./metrics-page.js";
import { isProbePath, type Probe, probePage } from "./probe-pages.js";
import { Profiler, type Wait } from "./profiles.js";

/** Which HTTP endpoints are enabled, and who may use them. */
export type HttpOptions = AccessPolicy &
  Readonly<{
    isPprofOn: boolean;
    /** The web console, which works through the gateway and is off without it. */
    console: ConsoleMode;
    /** Origins of web pages that may read answers; `*` for all. */
    corsOrigins: readonly string[];
  }>;

/** The dependencies of the HTTP pages, which are the endpoints other than RPCs. */
export type HttpPorts = HealthPorts &
  Readonly<{
    process: ProcessInfo;
    wait: Wait;
    console: ConsolePorts;
    /** Responds to a request under `/v3/` or `/quorate/` that has an unknown path or the wrong HTTP method. */
    unroutedResponse(path: string): Response;
  }>;

type PageRequest = Readonly<{ request: Request; info: HttpInfo; path: string; query: URLSearchParams }>;
/** Returns undefined for a path that it does not serve. */
type PageHandler = (pageRequest: PageRequest) => Promise<Response> | Response | undefined;

/**
 * Handles the requests on a client port that are not RPCs. The steps are in etcd's order: rewriting of legacy paths,
 * the Host check, CORS headers, and then the page.
 * @see etcd 3.7.1, embed/serve.go.
 */
export function createClientHandler(options: HttpOptions, ports: HttpPorts): HttpHandler {
  const pages = firstOf([
    gatewayPages(options, ports),
    debugPages(options, ports),
    consolePages(options, ports),
    memberPages(ports),
  ]);
  return async (request, info) => {
    const rejection = checkAccess(info, options, () => ports.member.isAuthEnabled());
    if (rejection !== undefined) return finish(rejection, info);
    const origin = allowedOrigin(request.headers.get("origin") ?? undefined, options.corsOrigins);
    const response =
      info.method === "OPTIONS"
        ? new Response(null, { status: 200 })
        : await route(pages, request, info, redirectedPrefixes(options));
    return finish(origin === undefined ? response : addCorsHeaders(response, origin), info);
  };
}

/** Handles the ports of `--listen-metrics-urls`, which serve metrics and health without access checks. */
export function createMetricsHandler(ports: HealthPorts): HttpHandler {
  const pages = firstOf([healthPages("metrics", ports)]);
  return async (request, info) => finish(await route(pages, request, info, []), info);
}

function finish(response: Response, info: HttpInfo): Response {
  return info.method === "HEAD" ? withoutBody(response) : response;
}

/** Paths that are redirected to the same path with a trailing slash. */
function redirectedPrefixes(options: HttpOptions): readonly string[] {
  return [
    ...(options.isGatewayOn ? ["/v3"] : []),
    ...(options.isPprofOn ? ["/debug/pprof"] : []),
    ...(consoleModeOf(options) === "off" ? [] : [consoleRoot.slice(0, -1)]),
  ];
}

function firstOf(all: readonly PageHandler[]): PageHandler {
  return (pageRequest) => {
    for (const pages of all) {
      const response = pages(pageRequest);
      if (response !== undefined) return response;
    }
    return undefined;
  };
}

async function route(
  pages: PageHandler,
  request: Request,
  info: HttpInfo,
  prefixes: readonly string[],
): Promise<Response> {
  const target = parseTarget(info.target);
  if (target.kind === "invalid") return plainTextResponse(400, "400 Bad Request", { connection: "close" });
  const escaped = rewriteLegacyPath(target.escaped);
  // The target of CONNECT is not a path, so it is not normalized.
  const clean = info.method === "CONNECT" ? escaped : cleanPath(escaped);
  if (prefixes.includes(clean)) return redirect(info.method, `${clean}/`, target.query);
  if (clean !== escaped) return redirect(info.method, clean, target.query);
  // An escaped slash is part of a segment. Leave such a path escaped, so that it matches no page.
  const path = target.segments.some((segment) => segment.includes("/")) ? escaped : decodeURIComponent(escaped);
  const response = pages({ request, info, path, query: new URLSearchParams(target.query) });
  return response === undefined ? notFound() : response;
}

function gatewayPages(options: HttpOptions, ports: HttpPorts): PageHandler {
  return ({ path }) => (options.isGatewayOn && isCallPath(path) ? ports.unroutedResponse(path) : undefined);
}

function debugPages(options: HttpOptions, ports: HttpPorts): PageHandler {
  const profiler = new Profiler(ports.wait);
  const root = "/debug/pprof/";
  return ({ request, info, path, query }) => {
    if (path === "/debug/vars") return varsPage(info.method, ports.member, ports.process);
    if (!options.isPprofOn || !path.startsWith(root)) return undefined;
    return profilePage(path.slice(root.length), query, request.signal, { process: ports.process, profiler });
  };
}

function consoleModeOf(options: HttpOptions): ConsoleMode {
  return options.isGatewayOn ? options.console : "off";
}

function consolePages(options: HttpOptions, ports: HttpPorts): PageHandler {
  const pages = new ConsolePages(consoleModeOf(options), ports.console);
  return ({ request, info, path }) => pages.page(path, { method: info.method, headers: request.headers });
}

function memberPages(ports: HttpPorts): PageHandler {
  const health = healthPages("client", ports);
  return (pageRequest) => {
    if (pageRequest.path !== "/version") return health(pageRequest);
    return onlyGet(pageRequest, () => versionPage(ports));
  };
}

function healthPages(port: "client" | "metrics", ports: HealthPorts): PageHandler {
  return (pageRequest) => {
    const { request, path, query } = pageRequest;
    if (path === "/metrics") return metricsPage(request, query, ports.metrics).then(responseOf);
    if (path === "/health") return onlyGet(pageRequest, () => healthPage(query, request.signal, ports));
    const found = /^\/(livez|readyz)(?:\/(.*))?$/s.exec(path);
    if (found === null) return undefined;
    const [, probe = "", name] = found as unknown as [string, Probe, string | undefined];
    if (!isProbePath(probe as Probe, name)) return undefined;
    const probeRequest = { probe: probe as Probe, name, query, signal: request.signal, port };
    return onlyGet(pageRequest, () => probePage(probeRequest, ports).then(responseOf));
  };
}

function onlyGet({ info }: PageRequest, page: () => Promise<Response> | Response): Promise<Response> | Response {
  return info.method === "GET" ? page() : methodNotAllowed();
}

function versionPage({ member }: HttpPorts): Response {
  const { server, cluster, storage } = member.versions();
  const body = { etcdserver: server, etcdcluster: cluster ?? "not_decided", storage: storage ?? "unknown" };
  const response = textResponse(JSON.stringify(body));
  response.headers.set("content-type", "application/json");
  return response;
}
