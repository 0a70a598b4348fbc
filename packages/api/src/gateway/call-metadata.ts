import { Code, type LocalOrigin, Metadata, type Status } from "@quorate/transport";
import type { HeaderPairs, HttpInfo } from "@quorate/transport/internal";
import { pollKey } from "../grpc/call-recorder.js";
import type { LabeledPeer } from "../grpc/caller.js";

/**
 * The metadata, peer and timeout of a call (together its `origin`) as its HTTP headers give them, or the reason to
 * reject the headers.
 */
export type CallMetadataResult =
  | Readonly<{ kind: "origin"; origin: LocalOrigin; isMethodOverridden: boolean }>
  | Readonly<{ kind: "refused"; status: Status }>;

/**
 * Marks a poll of the web console. Unlike `Grpc-Metadata-*`, `Accept` can be sent to other members without a CORS
 * preflight.
 */
const pollMediaType = "application/json; quorate=poll";
const metadataPrefix = "grpc-metadata-";
const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/**
 * Turns headers into the metadata of a call: `Authorization` under its own name, where the server
 * looks for a token as it does for gRPC; `Grpc-Metadata-<name>` under `<name>`; the context of a
 * trace. `Grpc-Timeout` becomes the deadline. `Accept` can mark a poll. `User-Agent` names the client.
 * Other headers are ignored.
 */
export function parseCallMetadata(info: HttpInfo, headers: HeaderPairs): CallMetadataResult {
  const fields: [string, string][] = [];
  let timeoutMs: number | undefined;
  let override = "";
  let contentType = "";
  for (const [rawName, value] of info.isWebSocket === true ? webSocketHeaders(headers) : headers) {
    const name = rawName.toLowerCase();
    if (name === "authorization" || name === "traceparent" || name === "tracestate") fields.push([name, value]);
    else if (name === "accept" && value === pollMediaType) fields.push([pollKey, "1"]);
    else if (name === "user-agent") fields.push(["grpcgateway-user-agent", value]);
    else if (name === "content-type") contentType = value;
    else if (name === "x-http-method-override") override = value;
    else if (name === "grpc-timeout") {
      const ms = readTimeout(value);
      if (ms === undefined) return rejected(`invalid grpc-timeout: ${value}`);
      timeoutMs = ms === 0 ? undefined : ms;
    } else if (name.startsWith(metadataPrefix) && name.length > metadataPrefix.length) {
      const problem = name.endsWith("-bin") ? base64Problem(value) : undefined;
      if (problem !== undefined) return rejected(`invalid binary header ${canonicalName(name)}: ${problem}`);
      fields.push([name.slice(metadataPrefix.length), value]);
    }
  }
  // HTML forms can only send POST, so they name the intended method in a header.
  const isMethodOverridden =
    override !== "" && override.toUpperCase() !== "POST" && contentType === "application/x-www-form-urlencoded";
  const { remoteAddress, remotePort, isTls } = info;
  // As in etcd, a client certificate's name does not authenticate a gateway request. It only labels the client.
  const peer: LabeledPeer = { remoteAddress, remotePort, isTls, commonName: undefined, label: info.commonName };
  return { kind: "origin", origin: { metadata: Metadata.fromWire(fields), peer, timeoutMs }, isMethodOverridden };
}

function rejected(message: string): CallMetadataResult {
  return { kind: "refused", status: { code: Code.InvalidArgument, message } };
}

/** Parses a `grpc-timeout` value to milliseconds. Undefined if it is malformed. */
function readTimeout(text: string): number | undefined {
  const [, amount, unit] = /^([+-]?[0-9]+)([HMSmun])$/.exec(text) ?? [];
  return amount === undefined || unit === undefined ? undefined : Number(amount) * (unitMs[unit] as number);
}

/**
 * Web pages cannot set headers on a WebSocket: the token comes as a second subprotocol, or as a
 * cookie.
 */
function webSocketHeaders(headers: HeaderPairs): HeaderPairs {
  const find = (wanted: string): string | undefined => headers.find(([name]) => name.toLowerCase() === wanted)?.[1];
  const agent = ["user-agent", find("user-agent") ?? ""] as const;
  const cookie = /(?:^|;\s*)token=([^;]*)/.exec(find("cookie") ?? "")?.[1];
  const [scheme, offered] = (find("sec-websocket-protocol") ?? "").split(",").map((part) => part.trim());
  // As in etcd, the cookie takes precedence.
  const token = cookie ?? (scheme === "Bearer" ? offered : undefined);
  return token === undefined ? [agent] : [agent, ["authorization", `Bearer ${token}`]];
}

/** Validates base64, with or without padding. @returns Go's error message, or undefined. */
function base64Problem(text: string): string | undefined {
  const body = text.length % 4 === 0 ? text.replace(/={1,2}$/, "") : text;
  const at = body.search(/[^A-Za-z0-9+/]/);
  if (at < 0 && body.length % 4 !== 1) return undefined;
  return `illegal base64 data at input byte ${at < 0 ? body.length : at}`;
}

/** As Go shows the names of headers: `Grpc-Metadata-X-Bin`. */
function canonicalName(name: string): string {
  return name.replace(/(^|-)([a-z])/g, (_, before: string, letter: string) => before + letter.toUpperCase());
}
