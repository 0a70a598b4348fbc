// etcd's access checks for HTTP requests on a client port: the Host header, client certificates and CORS.
import type { HttpInfo } from "@quorate/transport/internal";
import { plainTextResponse } from "./responses.js";
import { findPath, hostOfTarget } from "./request-path.js";

const wildcard = "*";

/** The part of a client port's policy that decides which HTTP requests are served. */
export type AccessPolicy = Readonly<{
  isGatewayOn: boolean;
  /** The host names that are accepted in the Host header on connections without TLS; `*` for all. */
  hostWhitelist: readonly string[];
  /** Whether the common name of a client certificate authenticates a user. */
  authenticatesByCertificate: boolean;
}>;

/** Returns the error response for a request that may not be served, or undefined if it may. */
export function checkAccess(info: HttpInfo, policy: AccessPolicy, isAuthEnabled: () => boolean): Response | undefined {
  if (!isHostWellFormed(info.host ?? "")) return malformedHost();
  if (!info.isTls) {
    const host = hostOfTarget(info.target) ?? info.host;
    return isHostAllowed(host, policy.hostWhitelist) ? undefined : hostNotAllowed(host);
  }
  const certificateNamesUser = policy.authenticatesByCertificate && Boolean(info.commonName) && isAuthEnabled();
  return certificateNamesUser && policy.isGatewayOn && isCallPath(findPath(info.target) ?? "")
    ? certificateIgnored()
    : undefined;
}

/** Whether the path belongs to the JSON gateway, for etcd's API or Quorate's extensions. */
export function isCallPath(path: string): boolean {
  return path.startsWith("/v3/") || path.startsWith("/quorate/");
}

/** Whether the Host header is whitelisted. The port is ignored, and the comparison is case-sensitive. */
function isHostAllowed(host: string | undefined, whitelist: readonly string[]): boolean {
  return whitelist.includes(wildcard) || whitelist.includes(nameOf(host ?? ""));
}

/** The name without a port. Brackets stay where no port follows, as in Go. */
function nameOf(host: string): string {
  const found = /^(?:\[([^\]]*)\]|([^:[\]]*)):[^:]*$/.exec(host);
  return found === null ? host : (found[1] ?? found[2] ?? "");
}

/** Whether a Host header has only characters that are valid in host names, addresses and ports. */
function isHostWellFormed(host: string): boolean {
  return /^[!$%&'()*+,\-.0-9:;=A-Z[\]_a-z~]*$/.test(host);
}

function malformedHost(): Response {
  const headers = { "content-type": "text/plain; charset=utf-8", connection: "close" };
  return new Response("400 Bad Request: malformed Host header", { status: 400, headers });
}

function hostNotAllowed(host: string | undefined): Response {
  return plainTextResponse(
    421,
    `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(nameOf(host ?? ""))}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).

`,
  );
}

/**
 * The response to a gateway request with a client certificate that names a user, while authentication is enabled. The
 * gateway would ignore the name and treat the client as anonymous.
 */
function certificateIgnored(): Response {
  return plainTextResponse(
    400,
    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
  );
}

/** The value for `Access-Control-Allow-Origin`: `*`, the request's origin, or undefined if that is not allowed. */
export function allowedOrigin(origin: string | undefined, origins: readonly string[]): string | undefined {
  if (origins.includes(wildcard)) return wildcard;
  return origin !== undefined && origins.includes(origin) ? origin : undefined;
}

/** Headers that tell browsers which pages may read the answer. */
export function corsHeaders(origin: string): readonly (readonly [string, string])[] {
  return [
    ["access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"],
    ["access-control-allow-origin", origin],
    ["access-control-allow-headers", "accept, content-type, authorization"],
  ];
}

/** Adds the CORS headers to an existing response. */
export function addCorsHeaders(response: Response, origin: string): Response {
  for (const [name, value] of corsHeaders(origin)) response.headers.set(name, value);
  return response;
}
