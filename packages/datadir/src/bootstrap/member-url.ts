import { isIP } from "node:net";
import { quoteGoText } from "@quorate/common/internal";

/** A URL that a member listens on or is reached at. */
export type MemberUrl = Readonly<{
  scheme: "http" | "https" | "unix" | "unixs";
  /** Host without port and without brackets; empty for none. */
  host: string;
  /** The port as it was written, empty for none. */
  port: string;
  /** What follows the host. Only the unix schemes have a path. */
  path: string;
  /** The URL as Go prints it, which is what enters ids, messages and comparisons. */
  text: string;
}>;

/** The parsed URLs, or the reason why they are invalid. */
export type ParsedUrls = { kind: "urls"; urls: readonly MemberUrl[] } | { kind: "invalid"; reason: string };

const schemes: readonly string[] = ["http", "https", "unix", "unixs"];

/** Reads a list of URLs and sorts it, as etcd does. */
export function parseUrls(texts: readonly string[]): ParsedUrls {
  if (texts.length === 0) return { kind: "invalid", reason: "no valid URLs given" };
  const urls: MemberUrl[] = [];
  for (const text of texts) {
    const url = parseUrl(text.trim());
    if (typeof url === "string") return { kind: "invalid", reason: url };
    urls.push(url);
  }
  return { kind: "urls", urls: urls.sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0)) };
}

/** @returns the URL, or why the text is invalid. Reasons that begin with `parse` are those of Go's own parser. */
function parseUrl(text: string): MemberUrl | string {
  const unparsable = (reason: string): string => `parse ${quoteGoText(text)}: ${reason}`;
  if (hasControlCharacter(text)) return unparsable("net/url: invalid control character in URL");
  const [, given, rest = ""] = /^([a-z][a-z0-9+.-]*):(.*)$/is.exec(text) ?? [];
  if (given === undefined && text.startsWith(":")) return unparsable("missing protocol scheme");
  if (given === undefined && /^[^/?#]*:/.test(text)) {
    return unparsable("first path segment in URL cannot contain colon");
  }
  const scheme = given?.toLowerCase() ?? "";
  if (!isScheme(scheme)) return `URL scheme must be http, https, unix, or unixs: ${text}`;
  const [, authority = "", path = "", queryAndFragment = ""] = /^(?:\/\/([^/?#]*))?([^?#]*)([\s\S]*)$/.exec(rest) ?? [];
  const address = authority.slice(authority.lastIndexOf("@") + 1);
  const problem =
    findAddressError(address) ??
    findEscapeError(path, /^%[0-9a-f]{2}/i) ??
    findEscapeError(queryAndFragment, /^%[0-9a-f]{2}/i);
  if (problem !== undefined) return unparsable(problem);
  const { host, port } = splitHostPort(decodeEscapes(address));
  const url = {
    scheme,
    host,
    port: port ?? "",
    path: `${decodeEscapes(path)}${queryAndFragment}`,
    text: `${scheme}:${escapeRest(rest)}`,
  };
  if (scheme.startsWith("unix")) return url;
  if (port === undefined) return `URL address does not have the form "host:port": ${text}`;
  if (path !== "") return `URL must not contain a path: ${text}`;
  return url;
}

function isScheme(scheme: string): scheme is MemberUrl["scheme"] {
  return schemes.includes(scheme);
}

function hasControlCharacter(text: string): boolean {
  return [...text].some((character) => character < " " || character === "\u007f");
}

/** What is wrong with the host and the port of an authority, in Go's words. */
function findAddressError(address: string): string | undefined {
  const isBracketed = address.startsWith("[");
  if (isBracketed && !address.includes("]")) return "missing ']' in host";
  const [, host = "", port = ""] = (isBracketed ? /^(.*\])(.*)$/s : /^([^:]*)(.*)$/s).exec(address) ?? [];
  if (!/^(?::\d*)?$/.test(port)) return `invalid port ${quoteGoText(port)} after host`;
  // An escape in a host stands for a character that is not ASCII, or begins the zone of an address.
  const problem = findEscapeError(host, /^%(?:[89a-f][0-9a-f]|25)/i);
  if (problem !== undefined) return problem;
  const character = /[^\w.~!$&'()*+,;=:[\]<>"%\u0080-\uffff-]/.exec(host)?.[0];
  if (character !== undefined) return `invalid character ${quoteGoText(character)} in host name`;
  if (!isBracketed || isIP(host.slice(1, -1).replace("%25", "%")) === 6) return undefined;
  return `invalid host: ParseAddr(${quoteGoText(host.slice(1, -1))}): unable to parse IP`;
}

function findEscapeError(text: string, allowed: RegExp): string | undefined {
  for (let at = text.indexOf("%"); at >= 0; at = text.indexOf("%", at + 1)) {
    if (!allowed.test(text.slice(at))) return `invalid URL escape ${quoteGoText(text.slice(at, at + 3))}`;
  }
  return undefined;
}

/** Percent-decodes a text. If the result would not be valid UTF-8, the text is returned unchanged. */
function decodeEscapes(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Percent-encodes non-ASCII characters as Go does, because the printed URL is hashed into the member's ID. */
function escapeRest(rest: string): string {
  return rest.replaceAll(/[^!-~]+/g, (part) => encodeURIComponent(part));
}

/** Splits `host:port`, `[v6]:port`. The port is undefined when there is none. */
function splitHostPort(authority: string): { host: string; port: string | undefined } {
  const found = /^(?:\[([^\]]*)\]|([^:[\]]*))(?::([^:]*))?$/.exec(authority);
  if (found === null) return { host: authority, port: undefined };
  return { host: found[1] ?? found[2] ?? "", port: found[3] };
}

/** Whether the URL can be bound without a DNS lookup. */
export function isBindable(url: MemberUrl): boolean {
  return url.scheme.startsWith("unix") || url.host === "localhost" || isIP(url.host) !== 0;
}

/** True when clients or peers must use TLS with it. */
export function isSecure(url: MemberUrl): boolean {
  return url.scheme === "https" || url.scheme === "unixs";
}

/** The file of a unix socket: its host and port, or its path, whichever was given. */
export function socketPath(url: MemberUrl): string {
  const authority = url.port === "" ? url.host : `${url.host}:${url.port}`;
  return `${authority}${url.path}`;
}

/** A list as it stands in messages. */
export function joinUrls(urls: readonly MemberUrl[]): string {
  return urls.map((url) => url.text).join(",");
}
