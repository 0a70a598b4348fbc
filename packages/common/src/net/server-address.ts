import process from "node:process";
import type { PeerCertificate } from "node:tls";
import { canonicalAddress, type HostPort, joinHostPort, nodeNet, splitHostPort, withoutZone } from "./address.js";

/** Where a server listens: a TCP address, or the path of a Unix socket. A path that begins with `@` is in Linux's abstract namespace. */
export type SocketPlace = HostPort | Readonly<{ path: string }>;

/** A parsed address. `isTls` is undefined where the scheme leaves it to the client's settings. */
export type ServerAddress = Readonly<{ place: SocketPlace; isTls: boolean | undefined }>;

/**
 * Parses an address in any form that etcd's Go client takes: `host:port`, `:port`, `[host]:port`, `http(s)://host:port`, and
 * `unix(s):` with none to three slashes. As there, a URL's user, path and query are ignored. gRPC's own names (`dns:///host:port`,
 * `passthrough:///host:port`, `unix-abstract:name`) are taken too.
 * @returns the address, or the reason why the text is not an address.
 */
export function parseServerAddress(text: string, defaultPort: number): ServerAddress | string {
  const [, unix, slashes, path = ""] = /^(unixs?|unix-abstract):(\/\/)?(.*)$/is.exec(text) ?? [];
  if (unix !== undefined) {
    if (path === "") return "the path of the socket is missing";
    const scheme = unix.toLowerCase();
    const name = slashes === undefined ? path : unescaped(path);
    return { place: { path: scheme === "unix-abstract" ? `@${name}` : name }, isTls: scheme === "unixs" || undefined };
  }
  const [, given, rest = text] = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/is.exec(text) ?? [];
  const scheme = given?.toLowerCase();
  const isGrpcName = scheme === "dns" || scheme === "passthrough";
  if (isGrpcName && !rest.startsWith("/")) return `it names a resolver: write ${scheme}:///host:port`;
  if (scheme !== undefined && scheme !== "http" && scheme !== "https" && !isGrpcName) {
    return `the scheme "${scheme}" is not one of http, https, unix, unixs`;
  }
  const isUrl = scheme !== undefined && !isGrpcName;
  const authority = isUrl ? /^(?:[^/?#]*@)?([^/?#]*)/.exec(rest)?.[1] : rest.replace(isGrpcName ? /^\// : /\/$/, "");
  const socketAddress = parseHostPort(authority ?? "", { defaultPort, isUrl });
  return typeof socketAddress === "string"
    ? socketAddress
    : { place: socketAddress, isTls: isUrl ? scheme === "https" : undefined };
}

function parseHostPort(
  text: string,
  { defaultPort, isUrl }: { defaultPort: number; isUrl: boolean },
): HostPort | string {
  if (text === "" || text === ":") return "the host is missing";
  if (text.includes("/")) return "it has a path";
  const parts = splitHostPort(text);
  if (parts === undefined) return "it is no address: write host:port, with brackets around an IPv6 address";
  if (!/^\d*$/.test(parts.port) || Number(parts.port) > 65_535) return "the port is not a number from 0 to 65535";
  const host = parseHost(isUrl ? parts.host.replace("%25", "%") : parts.host);
  if (host === undefined) return "the host is neither a name nor an IP address";
  return { host, port: parts.port === "" ? defaultPort : Number(parts.port) };
}

function parseHost(text: string): string | undefined {
  if (text === "") return "localhost";
  if (text.includes(":")) return canonicalAddress(text);
  if (/^[\w.-]+$/.test(text)) return text.toLowerCase();
  // An international name, which is looked up in its ASCII form.
  return /[/\\?#@]/.test(text) ? undefined : URL.parse(`http://${text}`)?.hostname;
}

function unescaped(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path; // The percent sign is part of the file's name.
  }
}

/** The server's name for the `Host` or `:authority` header. */
export function authorityOf(socketAddress: SocketPlace): string {
  return "path" in socketAddress ? "localhost" : joinHostPort(withoutZone(socketAddress.host), socketAddress.port);
}

/** What the server's certificate must name. For a socket that is its file name without a `:port`, as in etcd. */
export function serverNameOf(socketAddress: SocketPlace): string {
  return "path" in socketAddress
    ? socketAddress.path.replace(/^.*\//s, "").replace(/:[^:]*$/, "")
    : withoutZone(socketAddress.host);
}

/** The name to send as SNI. It is undefined for an IP address, which SNI does not allow (RFC 6066 section 3). */
export function sniNameOf(serverName: string): string | undefined {
  return nodeNet().isIP(serverName) === 0 && /^[\w.-]+$/.test(serverName) ? serverName.replace(/\.$/, "") : undefined;
}

/** A server's certificate must have one of these names. For a Unix socket, `localhost` is accepted by default too. */
export function acceptedNames(socketAddress: SocketPlace, serverName: string): readonly string[] {
  return "path" in socketAddress && serverName === serverNameOf(socketAddress)
    ? [serverName, "localhost"]
    : [serverName];
}

/** Node's check that a certificate is for `serverName`. `connectTls` also applies Go's rules. */
export function checkServerName(
  socketAddress: SocketPlace,
  serverName: string,
  certificate: PeerCertificate,
): Error | undefined {
  const { checkServerIdentity } = process.getBuiltinModule("node:tls");
  const mismatches = acceptedNames(socketAddress, serverName).map((name) => checkServerIdentity(name, certificate));
  return mismatches.includes(undefined) ? undefined : mismatches[0];
}
