import { resolve } from "node:path";
import { authorityOf, joinHostPort, parseServerAddress, proxyFor } from "@quorate/common";

const defaultPort = 4317;

/**
 * The URL that the OTLP exporters take for a collector's address, which may have any form that Go's gRPC accepts.
 *
 * Their gRPC library has its own rules for proxies: it sends even `localhost` to `http_proxy`, and ignores `HTTPS_PROXY`. The
 * exporters pass it no options, so Go's choice is handed over in the two variables that it reads first.
 */
export function prepareCollectorUrl(address: string, environment: Record<string, string | undefined>): string {
  const parsed = parseServerAddress(address.trim(), defaultPort);
  if (typeof parsed === "string") return `http://${address}`; // The exporter may still make sense of it.
  const { place, isTls } = parsed;
  if ("path" in place) return `unix://${resolve(place.path)}`;
  const proxy = proxyFor(place, "https", environment);
  // The library matches the end of a host with each entry. ".invalid" matches none, and keeps it from reading `no_proxy`.
  const direct = environment.no_grpc_proxy || ".invalid";
  environment.no_grpc_proxy = proxy === undefined ? `${direct},${place.host}` : direct;
  if (proxy !== undefined) {
    const user = proxy.credentials?.split(":").map(encodeURIComponent).join(":").concat("@") ?? "";
    environment.grpc_proxy = `http://${user}${joinHostPort(proxy.host, proxy.port)}`;
  }
  return `${isTls === true ? "https" : "http"}://${authorityOf(place)}`;
}
