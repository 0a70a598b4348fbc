import { resolve } from "node:path";
import { type HttpProxy, parseServerAddress, proxyFor, type SocketPlace } from "@quorate/common";
import { authorityOf, joinHostPort, withCode } from "@quorate/common/internal";

const otlpGrpcPort = 4317;
const httpsPort = 443;

/** Where a collector that speaks gRPC listens. */
export type Collector = Readonly<{ place: SocketPlace; isTls: boolean }>;

/**
 * Parses a collector's address, in any form that Go's gRPC accepts. The default port is 443 with TLS, and else 4317.
 * @param defaults for an address without a scheme.
 * @throws an error that names the address and what is wrong with it.
 */
export function parseCollector(address: string, defaults: { isTls: boolean }): Collector {
  const text = address
    .trim()
    // These schemes say nothing about TLS. `dns:4317` is a host and a port.
    .replace(/^(grpc:\/\/|dns:(?!\/|\d+$))/i, "")
    // gRPC ignores the path, which people copy from the address of a collector's HTTP port.
    .replace(/^([^/]+:\d+)\/.*$/s, "$1");
  const parse = (defaultPort: number) => {
    const parsed = parseServerAddress(text, defaultPort);
    if (typeof parsed !== "string") return parsed;
    const shown = JSON.stringify(address.replace(/:(?!\/\/).*@/s, ":***@"));
    throw withCode("argument/invalid", new TypeError(`invalid collector address ${shown}: ${parsed}`));
  };
  const isTls = parse(otlpGrpcPort).isTls ?? defaults.isTls;
  return { place: parse(isTls ? httpsPort : otlpGrpcPort).place, isTls };
}

/**
 * The URL for the OTLP exporters. Its scheme does not decide about TLS, because they are given credentials.
 *
 * It also sets proxy variables in `environment`. The exporters' gRPC library sends even `localhost` to `http_proxy`,
 * ignores `HTTPS_PROXY`, and cannot be given options. So the proxy that Go would choose is passed in `grpc_proxy` and
 * `no_grpc_proxy`, which the library reads first.
 */
export function prepareCollectorUrl(target: SocketPlace, environment: Record<string, string | undefined>): string {
  if ("path" in target) return `unix://${resolve(target.path)}`;
  const proxy = proxyFor(target, "https", environment);
  // The library bypasses the proxy for hosts that end with an entry of this list. ".invalid" matches no host, but keeps
  // the library from falling back to `no_proxy`.
  const direct = environment.no_grpc_proxy || ".invalid";
  environment.no_grpc_proxy = proxy === undefined ? `${direct},${target.host}` : direct;
  if (proxy !== undefined) environment.grpc_proxy = proxyUrlOf(proxy);
  // The exporters drop a port that is the scheme's default, and gRPC then dials 443.
  return `${target.port === 80 ? "https" : "http"}://${authorityOf(target)}`;
}

export function proxyUrlOf({ host, port, credentials }: HttpProxy): string {
  const user = credentials?.split(":").map(encodeURIComponent).join(":").concat("@") ?? "";
  return `http://${user}${joinHostPort(host, port)}`;
}
