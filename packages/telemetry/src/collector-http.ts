import { type ClientRequestArgs, Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import process from "node:process";
import type { Duplex } from "node:stream";
import { connectTls, dial, proxyFor } from "@quorate/common";
import { collectorTls, type Signal } from "./collector-settings.js";
import { proxyUrlOf } from "./collector-url.js";

const connectTimeoutMs = 5000;

/** The agent of an HTTP exporter, which follows the proxy variables and verifies certificates as other connections do. */
export function collectorAgent(signal: Signal, protocol: string, url: string): HttpAgent {
  const scheme = protocol === "https:" ? "https" : "http";
  const forwarding = scheme === "http" ? forwardingAgent(url) : undefined;
  if (forwarding !== undefined) return forwarding;
  const tlsFor = collectorTls(signal);
  const open = async ({ host, port }: ClientRequestArgs): Promise<Duplex> => {
    const place = { host: host ?? "", port: Number(port) };
    const tls = scheme === "https" ? ({ ...tlsFor(place), protocol: "http/1.1" } as const) : undefined;
    const timeout = AbortSignal.timeout(connectTimeoutMs);
    const socket = await dial(place, { proxy: proxyFor(place, scheme, process.env), signal: timeout });
    return tls === undefined ? socket : connectTls(socket, { place, tls }, timeout);
  };
  return Object.assign(new (scheme === "https" ? HttpsAgent : HttpAgent)({ keepAlive: true }), {
    createConnection(options: ClientRequestArgs, done: (error: Error | null, socket: Duplex) => void): undefined {
      open(options).then((socket) => done(null, socket), done as (error: Error) => void);
    },
  });
}

/**
 * Has the proxy forward plain HTTP requests, as Go does, because many proxies allow tunnels only to port 443.
 * @returns undefined if no proxy applies to the collector.
 */
function forwardingAgent(url: string): HttpAgent | undefined {
  const parsed = URL.parse(url);
  const place = parsed && { host: parsed.hostname.replace(/^\[(.*)\]$/, "$1"), port: Number(parsed.port || 80) };
  const proxy = place ? proxyFor(place, "http", process.env) : undefined;
  return proxy && new HttpAgent({ keepAlive: true, proxyEnv: { HTTP_PROXY: proxyUrlOf(proxy) } });
}
