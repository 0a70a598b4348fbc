import { resolve } from "node:path";
import { parseServerAddress, proxyFor } from "@quorate/common";
import { authorityOf, joinHostPort } from "@quorate/common/internal";

const defaultPort = 4317;

/**
 * Converts a collector's address, in any form that Go's gRPC accepts, to a URL for the OTLP exporters.
 *
 * It also sets proxy variables in `environment`. The exporters' gRPC library sends even `localhost` to `http_proxy`,
 * ignores `HTTPS_PROXY`, and cannot be given options. So the proxy that Go would choose is passed in `grpc_proxy` and
 * `no_grpc_proxy`, which the library reads first.
 */
export function prepareCollectorUrl(address: string, environment: Record<string, string | undefined>): string {
  const parsed = parseServerAddress(address.trim(), defaultPort);
  if (typeof parsed === "string") return `http://${address}`; // The exporter may still make sense of it.
  const { place: target, isTls } = parsed;
  if ("path" in target) return `unix://${resolve(target.path)}`;
  const proxy = proxyFor(target, "https", environment);
  // The library bypasses the proxy for hosts that end with an entry of this list. ".invalid" matches no host, but keeps
  // the library from falling back to `no_proxy`.
  const direct = environment.no_grpc_proxy || ".invalid";
  environment.no_grpc_proxy = proxy === undefined ? `${direct},${target.host}` : direct;
  if (proxy !== undefined) {
    const user = proxy.credentials?.split(":").map(encodeURIComponent).join(":").concat("@") ?? "";
    environment.grpc_proxy = `http://${user}${joinHostPort(proxy.host, proxy.port)}`;
  }
  return `${isTls === true ? "https" : "http"}://${authorityOf(target)}`;
}
