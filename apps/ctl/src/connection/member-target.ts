import process from "node:process";
import { type Endpoint, socketAddressOf } from "@quorate/client/internal";
import { clientContext, proxyFor } from "@quorate/common";
import { serverNameOf } from "@quorate/common/internal";
import type { ClientTls, DialTarget } from "@quorate/transport/internal";
import type { TlsSettings } from "./transport-options.js";
import { tlsOptions } from "./node-tls-options.js";

/** How an endpoint is reached: its address, its TLS, and the proxy that `HTTPS_PROXY` names for it. */
export function memberTarget(endpoint: Endpoint, settings: TlsSettings | undefined): DialTarget {
  const address = socketAddressOf(endpoint);
  const tls = endpoint.isTls ? clientTls(serverNameOf(address), settings) : undefined;
  return { socketAddress: address, tls, route: { proxy: proxyFor(address, "https", process.env) } };
}

function clientTls(serverName: string, settings: TlsSettings | undefined): ClientTls {
  const { rejectUnauthorized, ...material } = tlsOptions(settings);
  return { ...clientContext(material), serverName, verifiesServer: rejectUnauthorized };
}
