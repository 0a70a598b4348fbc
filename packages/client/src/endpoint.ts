import { parseServerAddress, type SocketPlace } from "@quorate/common";
import { joinHostPort } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";

/** Where a member listens for clients. */
export type Endpoint = {
  /** As it was given, apart from a login, and as errors name it. */
  readonly url: string;
  readonly isTls: boolean;
  /** Form of gRPC's name syntax: "dns:host:port", "unix:path". */
  readonly target: string;
  /** Host or path, for certificates and traces. */
  readonly host: string;
  readonly port: number | undefined;
};

const defaultPort = 2379;

/**
 * The addresses in a comma list as people write it and shells hand it over: with blanks around them, quotes that an environment
 * file left in, and nothing where a variable was not set.
 */
export function splitEndpoints(list: string): string[] {
  const edges = /^[\s"']+|[\s"']+$/g;
  return list
    .split(",")
    .map((one) => one.replaceAll(edges, ""))
    .filter((one) => one !== "");
}

/** Signs that a word processor or a web page puts into an address. URL takes them for part of a name. */
function strayCharacter(url: string): string | undefined {
  if (/^[\x21-\x7e]*$/.test(url)) return undefined; // The other expression takes more than a millisecond to be made.
  return /(?![\x21-\x7e])[^\p{L}\p{M}\p{N}]/u.exec(url)?.[0];
}

/**
 * Reads an endpoint in any form that etcd's Go client takes: "http://host:2379", "https://host:2379", "host:2379", ":2379",
 * "unix:///path", "unixs:path", ...
 * @param isTlsDefault what an address means whose scheme is none of http, https and unixs.
 * @throws ClientError "client/bad-endpoint"
 */
export function parseEndpoint(url: string, isTlsDefault: boolean): Endpoint {
  const stray = strayCharacter(url);
  if (stray !== undefined && !url.startsWith("unix")) {
    const code = stray.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
    throw badEndpoint(url, `the character ${JSON.stringify(stray)} (U+${code}) cannot be part of it`);
  }
  const address = parseServerAddress(url, defaultPort);
  if (typeof address === "string") throw badEndpoint(url, address);
  const { place, isTls = isTlsDefault } = address;
  if ("path" in place) return { url, isTls, target: `unix:${place.path}`, host: place.path, port: undefined };
  return { url: withoutLogin(url), isTls, target: `dns:${joinHostPort(place.host, place.port)}`, ...place };
}

/** The TCP address of an endpoint, or the path of its socket. */
export function placeOf({ host, port }: Endpoint): SocketPlace {
  return port === undefined ? { path: host } : { host, port };
}

/** An address as it may be shown: people write logins into it, which are ignored, and messages end in logs. */
export function withoutLogin(url: string): string {
  return /^unix(?:s|-abstract)?:/i.test(url) ? url : url.replace(/(^|\/\/)[^/]*@/, "$1***@");
}

function badEndpoint(url: string, why: string): ClientError {
  const endpoint = withoutLogin(url);
  const message = `cannot use the endpoint "${endpoint}": ${why}`;
  return new ClientError({ code: "client/bad-endpoint", message, endpoint });
}
