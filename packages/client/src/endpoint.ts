import { parseServerAddress, type SocketPlace } from "@quorate/common";
import { joinHostPort } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";

/** Where a member listens for clients. */
export type Endpoint = {
  /** The URL as it was given, with its user name and password redacted. Errors show it. */
  readonly url: string;
  readonly isTls: boolean;
  /** The address in gRPC's name syntax: "dns:host:port" or "unix:path". */
  readonly target: string;
  /** Host or path, for certificates and traces. */
  readonly host: string;
  readonly port: number | undefined;
};

const defaultPort = 2379;

/**
 * Splits a comma-separated list. Ignores surrounding spaces, quotes left by an environment file, and empty items from
 * unset variables.
 */
export function splitEndpoints(list: string): string[] {
  const edges = /^[\s"']+|[\s"']+$/g;
  return list
    .split(",")
    .map((one) => one.replaceAll(edges, ""))
    .filter((one) => one !== "");
}

/** Finds an invisible or typographic character from copy and paste, which `URL` would accept as part of a name. */
function strayCharacter(url: string): string | undefined {
  if (/^[\x21-\x7e]*$/.test(url)) return undefined; // Creating the Unicode pattern below takes more than a millisecond.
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
  const { place: socketAddress, isTls = isTlsDefault } = address;
  if ("path" in socketAddress)
    return { url, isTls, target: `unix:${socketAddress.path}`, host: socketAddress.path, port: undefined };
  return {
    url: redactUserinfo(url),
    isTls,
    target: `dns:${joinHostPort(socketAddress.host, socketAddress.port)}`,
    ...socketAddress,
  };
}

/** The TCP address of an endpoint, or the path of its socket. */
export function socketAddressOf({ host, port }: Endpoint): SocketPlace {
  return port === undefined ? { path: host } : { host, port };
}

/** Hides the user name and password of a URL. They are ignored anyway, and must not reach logs. */
export function redactUserinfo(url: string): string {
  return /^unix(?:s|-abstract)?:/i.test(url) ? url : url.replace(/(^|\/\/)[^/]*@/, "$1***@");
}

function badEndpoint(url: string, why: string): ClientError {
  const endpoint = redactUserinfo(url);
  const message = `cannot use the endpoint "${endpoint}": ${why}`;
  return new ClientError({ code: "client/bad-endpoint", message, endpoint });
}
