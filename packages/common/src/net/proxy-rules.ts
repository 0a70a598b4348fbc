import { canonicalAddress, type HostPort, nodeNet, splitHostPort, withoutZone } from "./address.js";
import { parseServerAddress, type SocketPlace } from "./server-address.js";

/** An HTTP proxy that supports CONNECT. */
export type HttpProxy = HostPort & Readonly<{ /** `user:password`, unescaped. */ credentials?: string }>;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The proxy that the environment names for a server, by the rules of Go's `http.ProxyFromEnvironment`: upper-case variables win,
 * loopback and what `NO_PROXY` lists are reached directly, and a value that is no address is ignored.
 * @param scheme chooses `HTTPS_PROXY` or `HTTP_PROXY`. gRPC clients use the former even without TLS.
 */
export function proxyFor(
  socketAddress: SocketPlace,
  scheme: "http" | "https",
  environment: Environment,
): HttpProxy | undefined {
  const read = (name: string): string => environment[name.toUpperCase()] || environment[name] || "";
  const url = read(`${scheme}_proxy`).trim();
  if (url === "" || "path" in socketAddress || isLoopback(socketAddress.host)) return undefined;
  const exemptions = read("no_proxy").toLowerCase().split(",");
  return exemptions.some((entry) => isExempt(socketAddress, entry.trim())) ? undefined : parseProxy(url);
}

/** As in Go's gRPC, the scheme only chooses the default port: the proxy itself is always spoken to in plain HTTP. */
function parseProxy(url: string): HttpProxy | undefined {
  const [, scheme, user, rest] = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(?:([^/?#]*)@)?(.*)$/is.exec(url) ?? [];
  const address = parseServerAddress(`http://${rest}`, scheme?.toLowerCase() === "https" ? 443 : 80);
  if (typeof address === "string" || "path" in address.place) return undefined;
  if (user === undefined) return address.place;
  try {
    return { ...address.place, credentials: decodeURIComponent(user.includes(":") ? user : `${user}:`) };
  } catch {
    return undefined; // A malformed escape makes it no URL.
  }
}

function isLoopback(host: string): boolean {
  const address = canonicalAddress(host);
  return address === undefined ? host === "localhost" : address === "::1" || address.startsWith("127.");
}

/** Whether one entry of `NO_PROXY` covers a server: `*`, a CIDR range, or an address or domain with an optional port. */
function isExempt({ host, port }: HostPort, entry: string): boolean {
  if (entry === "*") return true;
  const address = canonicalAddress(withoutZone(host));
  if (entry.includes("/")) return address !== undefined && isInRange(address, entry);
  const listed = splitHostPort(entry) ?? { host: entry, port: "" };
  if (listed.host === "" || (listed.port !== "" && listed.port !== String(port))) return false;
  if (address !== undefined) return address === canonicalAddress(listed.host);
  // "example.com" covers itself and its subdomains, ".example.com" and "*.example.com" only the subdomains.
  const domain = listed.host.replace(/^\*\./, ".");
  const name = host.toLowerCase();
  return domain.startsWith(".") ? name.endsWith(domain) : name === domain || name.endsWith(`.${domain}`);
}

function isInRange(address: string, range: string): boolean {
  const { BlockList, isIP } = nodeNet();
  const [, network = "", bits = ""] = /^(.*)\/(\d+)$/.exec(range) ?? [];
  const family = isIP(network);
  if (family !== isIP(address) || Number(bits) > (family === 4 ? 32 : 128)) return false;
  const type = family === 4 ? "ipv4" : "ipv6";
  const list = new BlockList();
  list.addSubnet(network, Number(bits), type);
  return list.check(address, type);
}
