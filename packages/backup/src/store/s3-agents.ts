import { readFileSync } from "node:fs";
import { type ClientRequestArgs, Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import type { Duplex } from "node:stream";
import { connect, createSecureContext, type SecureContext } from "node:tls";
import { announcedName, dial, proxyFor, trustedBySystem } from "@quorate/common";
import { StoreError } from "./store-error.js";

type Connected = (error: Error | null, socket: Duplex) => void;

/**
 * Agents that connect as a member's other clients do: with Go's name resolution, the proxy variables
 * and the system's authorities. `AWS_CA_BUNDLE` adds to those.
 * @throws StoreError if that file cannot be read.
 */
export function s3Agents(connectTimeoutMs: number): { httpAgent: HttpAgent; httpsAgent: HttpsAgent } {
  const bundle = readBundle(process.env.AWS_CA_BUNDLE);
  let secureContext: SecureContext | undefined;
  const open = async (scheme: "http" | "https", options: ClientRequestArgs): Promise<Duplex> => {
    const place = { host: options.host ?? "", port: Number(options.port) };
    const proxy = proxyFor(place, scheme, process.env);
    const socket = await dial(place, { proxy, signal: AbortSignal.timeout(connectTimeoutMs) });
    if (scheme === "http") return socket;
    secureContext ??= createSecureContext({ ca: [...trustedBySystem(), ...(bundle ? [bundle] : [])] });
    const servername = announcedName(place.host);
    return connect({ socket, host: place.host, secureContext, ...(servername === undefined ? {} : { servername }) });
  };
  const using = <Agent extends HttpAgent>(scheme: "http" | "https", agent: Agent): Agent =>
    Object.assign(agent, {
      createConnection(options: ClientRequestArgs, done: Connected): undefined {
        open(scheme, options).then((socket) => done(null, socket), done as (error: Error) => void);
      },
    });
  return {
    httpAgent: using("http", new HttpAgent({ keepAlive: true })),
    httpsAgent: using("https", new HttpsAgent({ keepAlive: true })),
  };
}

function readBundle(path: string | undefined): Buffer | undefined {
  try {
    return path === undefined || path === "" ? undefined : readFileSync(path);
  } catch (error) {
    const reason = (error as Error).message.replace(/, \w+( '.*)?$/s, "");
    throw new StoreError({ code: "store/failed", operation: "read", name: `AWS_CA_BUNDLE ${path}`, reason });
  }
}
