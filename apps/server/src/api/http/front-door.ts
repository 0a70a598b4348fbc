import type { HttpInfo } from "@quorate/transport/internal";
import { errorText } from "./answers.js";
import { findPath, hostOfTarget } from "./request-path.js";

const anything = "*";

/** The part of a client port's policy that decides which HTTP requests are served. */
export type AccessPolicy = Readonly<{
  isGatewayOn: boolean;
  /** Names in Host headers that are answered on connections without TLS; `*` for all. */
  hostWhitelist: readonly string[];
  /** A client certificate names a user. */
  takesCertificateNames: boolean;
}>;

/** The response to a request that neither the pages nor the gateway may serve, or undefined. */
export function accessRefusal(
  info: HttpInfo,
  policy: AccessPolicy,
  isAuthEnabled: () => boolean,
): Response | undefined {
  if (!isHostWellFormed(info.host ?? "")) return malformedHost();
  if (!info.isTls) {
    const host = hostOfTarget(info.target) ?? info.host;
    return isHostAllowed(host, policy.hostWhitelist) ? undefined : hostNotAllowed(host);
  }
  const namesUser = policy.takesCertificateNames && Boolean(info.commonName) && isAuthEnabled();
  return namesUser && policy.isGatewayOn && isCallPath(findPath(info.target) ?? "") ? certificateIgnored() : undefined;
}

/** Where methods are called by HTTP: those of etcd's API and our own. */
export function isCallPath(path: string): boolean {
  return path.startsWith("/v3/") || path.startsWith("/quorate/");
}

/**
 * True when the name in a Host header may be used. The port does not count; everything else does,
 * case included.
 */
function isHostAllowed(host: string | undefined, whitelist: readonly string[]): boolean {
  return whitelist.includes(anything) || whitelist.includes(nameOf(host ?? ""));
}

/** The name without a port. Brackets stay where no port follows, as in Go. */
function nameOf(host: string): string {
  const found = /^(?:\[([^\]]*)\]|([^:[\]]*)):[^:]*$/.exec(host);
  return found === null ? host : (found[1] ?? found[2] ?? "");
}

/** True when a Host header holds only what names, addresses and ports are made of. */
function isHostWellFormed(host: string): boolean {
  return /^[!$%&'()*+,\-.0-9:;=A-Z[\]_a-z~]*$/.test(host);
}

/** The answer to a Host header that is no name at all. */
function malformedHost(): Response {
  const headers = { "content-type": "text/plain; charset=utf-8", connection: "close" };
  return new Response("400 Bad Request: malformed Host header", { status: 400, headers });
}

/** The answer to a host that is not on the list. */
function hostNotAllowed(host: string | undefined): Response {
  return errorText(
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
 * The answer to a client whose certificate names it, while clients have to say who they are:
 * through the gateway the name would not count, and the client would be taken for nobody.
 */
function certificateIgnored(): Response {
  return errorText(
    400,
    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
  );
}

/**
 * The origin that answers allow, or undefined for none: the same text as the request's, unless all
 * are allowed.
 */
export function allowedOrigin(origin: string | undefined, origins: readonly string[]): string | undefined {
  if (origins.includes(anything)) return anything;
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

/** The same on an answer that is made already. */
export function addCorsHeaders(response: Response, origin: string): Response {
  for (const [name, value] of corsHeaders(origin)) response.headers.set(name, value);
  return response;
}
