import { readFileSync } from "node:fs";
import { type ClientRequestArgs, Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import type { Duplex } from "node:stream";
import { connect, createSecureContext, type SecureContext } from "node:tls";
import { dial, proxyFor } from "@quorate/common";
import { allowUnreadHandshake, sniNameOf, normalizedPem, systemCaCertificates } from "@quorate/common/internal";
import { StoreError } from "./store-error.js";

type Connected = (error: Error | null, socket: Duplex) => void;

/**
 * Agents that connect as a member's other clients do: with Go's name resolution, the proxy variables
 * and the system's authorities. `AWS_CA_BUNDLE` adds to those, and is read for each connection.
 * @throws StoreError if that file cannot be read.
 */
export function s3Agents(connectTimeoutMs: number): { httpAgent: HttpAgent; httpsAgent: HttpsAgent } {
  let bundle = readBundle(process.env.AWS_CA_BUNDLE);
  let secureContext: SecureContext | undefined;
  const open = async (scheme: "http" | "https", options: ClientRequestArgs): Promise<Duplex> => {
    const socketAddress = { host: options.host ?? "", port: Number(options.port) };
    const proxy = proxyFor(socketAddress, scheme, process.env);
    const signal = AbortSignal.timeout(connectTimeoutMs);
    if (scheme === "http") return dial(proxy ?? socketAddress, { signal });
    const socket = await dial(socketAddress, { proxy, signal });
    const latest = reloadBundle(bundle);
    if (latest !== bundle) [bundle, secureContext] = [latest, undefined];
    secureContext ??= createSecureContext({
      ca: [...systemCaCertificates(), ...(bundle ? [bundle] : [])],
      allowPartialTrustChain: true,
    });
    const servername = sniNameOf(socketAddress.host);
    const secure = connect({
      socket,
      host: socketAddress.host,
      secureContext,
      ...(servername === undefined ? {} : { servername }),
    });
    return allowUnreadHandshake(secure);
  };
  const withConnector = <Agent extends HttpAgent>(scheme: "http" | "https", agent: Agent): Agent =>
    Object.assign(agent, {
      createConnection(options: ClientRequestArgs, done: Connected): undefined {
        open(scheme, options).then((socket) => done(null, socket), done as (error: Error) => void);
      },
    });
  return {
    httpAgent: withConnector("http", new HttpAgent({ keepAlive: true })),
    httpsAgent: withConnector("https", new HttpsAgent({ keepAlive: true })),
  };
}

/** The parts of the SDK's signed request that a proxy needs. */
export type SignedRequest = Readonly<{
  protocol: string;
  hostname: string;
  port?: number | undefined;
  path: string;
  headers: Readonly<Record<string, string>>;
}>;

/**
 * Rewrites a plain HTTP request for a proxy to forward, as Go and the AWS CLI do, because many proxies allow tunnels
 * only to port 443.
 */
export function addressedToProxy(request: SignedRequest): SignedRequest {
  const { protocol, hostname, port = 80, path, headers } = request;
  const socketAddress = { host: hostname.replace(/^\[(.*)\]$/, "$1"), port };
  const proxy = protocol === "http:" ? proxyFor(socketAddress, "http", process.env) : undefined;
  if (proxy === undefined) return request;
  const login = proxy.credentials && {
    "proxy-authorization": `Basic ${Buffer.from(proxy.credentials).toString("base64")}`,
  };
  return { ...request, path: `http://${headers.host}${path}`, headers: { ...headers, ...login } };
}

/** The bundle may have been replaced. While it is missing or empty, the known one stays. */
function reloadBundle(known: string | undefined): string | undefined {
  try {
    return readBundle(process.env.AWS_CA_BUNDLE) || known;
  } catch {
    return known;
  }
}

function readBundle(path: string | undefined): string | undefined {
  try {
    return path === undefined || path === "" ? undefined : normalizedPem(readFileSync(path));
  } catch (error) {
    const reason = (error as Error).message.replace(/, \w+( '.*)?$/s, "");
    throw new StoreError({ code: "store/failed", operation: "read", name: `AWS_CA_BUNDLE ${path}`, reason });
  }
}
