import process from "node:process";

/** A TCP address. The host is a name or an IP address, without brackets. */
export type HostPort = Readonly<{ host: string; port: number }>;

/** Idle time after which a TCP connection gets keepalive probes; etcd's value. */
export const tcpKeepAliveMs = 30_000;

/** `host:port`, with brackets around an IPv6 address. */
export function joinHostPort(host: string, port: number | string): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Splits `host`, `host:port`, `[host]` or `[host]:port`. A part that is absent is empty.
 * @returns undefined for any other text, such as an IPv6 address without brackets.
 */
export function splitHostPort(text: string): { host: string; port: string } | undefined {
  const found = /^(?:\[([^[\]]*)\]|([^:[\]]*))(?::([^:[\]]*))?$/.exec(text);
  return found === null ? undefined : { host: found[1] ?? found[2] ?? "", port: found[3] ?? "" };
}

/** An IPv6 address without its zone (`%eth0`), which is local to a machine and never in a certificate. */
export function withoutZone(address: string): string {
  return address.replace(/%.*$/, "");
}

/** A dual-stack socket reports IPv4 peers as `::ffff:10.0.0.1`. Go, and so etcd's logs and checks, say `10.0.0.1`. */
export function unmappedAddress(address: string): string {
  return address.startsWith("::ffff:") && address.includes(".") ? address.slice("::ffff:".length) : address;
}

/** The canonical form of an IP address, which can be compared as a string. @returns undefined for a host name. */
export function canonicalAddress(host: string): string | undefined {
  const { isIPv4, isIPv6, SocketAddress } = nodeNet();
  if (!host.includes(":")) return isIPv4(host) ? host : undefined;
  if (!isIPv6(host)) return undefined;
  const bare = withoutZone(host);
  return unmappedAddress(new SocketAddress({ address: bare, family: "ipv6" }).address) + host.slice(bare.length);
}

/** Loads `node:net` lazily. The bundled CLI can connect to an IPv4 address without it, and so starts faster. */
export function nodeNet(): typeof import("node:net") {
  return process.getBuiltinModule("node:net");
}
