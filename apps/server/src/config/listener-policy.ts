// What each port of a member does, for gRPC and HTTP alike: its protocols, TLS, callers' identity, pings and limits.
// A `ListenerPlan` is one socket to listen on, with its address and protocols.
// contributing/decisions/0060-listener-policy.md has the rules as a table, and tests/differential compares them with etcd.
import { join } from "node:path";
import { grpcOverheadBytes } from "@quorate/core/contract";
import { isSecure, type MemberUrl, socketPath } from "@quorate/datadir/internal";
import { txnMessagesMax } from "@quorate/state-machine";
import { type Limits, type ListenerOptions, peerLimitsFor } from "@quorate/transport";
import { type SelfSignedCertificate, selfSignedFiles } from "../certificates/self-signed.js";
import type { Config, ListenerPlan, PeerTlsSettings, TlsSettings } from "./config.js";
import type { Settings } from "./settings.js";
import { openSslSuite, parseTlsVersion, defaultSuites } from "./tls-settings.js";

export type ListenerKind = "peer" | "client" | "metrics";

type ListenerPolicy = Pick<ListenerOptions, "accepts" | "limits" | "keepAliveOverTls" | "rejectedMessage"> &
  Readonly<{ tls: TlsSettings | undefined }>;

/** As in etcd, an idle connection stays open: closing it would race with the next request from a client's pool. */
export const httpTimeouts = { idleMs: 0, headersMs: 300_000 } as const;
/** grpc-go raises a shorter interval to this. */
const pingIntervalMinMs = 1000;

/** The policy of one port. */
export function listenerPolicy(
  config: Config,
  kind: ListenerKind,
  { accepts, acceptsTls }: ListenerPlan,
): ListenerPolicy {
  const tls = acceptsTls ? config[kind === "peer" ? "peerTls" : "tls"] : undefined;
  const common = {
    tls,
    accepts,
    rejectedMessage: `rejected connection on ${kind === "peer" ? "peer" : "client"} endpoint`,
  };
  switch (kind) {
    case "peer": {
      const { listener } = peerLimitsFor(config.limits.requestBytesMax);
      return { ...common, limits: { ...httpTimeouts, ...listener, keepAliveTimeoutMs: config.raft.readTimeoutMs } };
    }
    case "client":
      // In etcd, Go's HTTP server handles every TLS port that serves HTTP, and it ignores the gRPC keep-alive settings.
      return { ...common, limits: clientLimits(config), keepAliveOverTls: accepts === "grpcOnly" };
    case "metrics":
      return { ...common, limits: httpTimeouts, keepAliveOverTls: false };
  }
}

/**
 * The policy of the HTTP endpoints on client ports: the JSON gateway, `/health`, `/metrics`, the console and others.
 */
export function httpPolicy(config: Config) {
  const { http, auth, limits, memory } = config;
  return {
    ...http,
    authenticatesByCertificate: auth.authenticatesByCertificate,
    messageBytesMax: messageBytesMax(config),
    nestedMessagesMax: txnMessagesMax(limits.txnOperationsMax),
    // The limit on the buffered bytes of all request bodies that are being received.
    heldBytesMax: memory.requestBytes,
    // The limit on all JSON responses that are buffered in order to leave as one HTTP chunk each.
    assembledBytesMax: Math.floor(memory.responseBytes / 4),
  };
}

/** Whether a client certificate names a user. With a CA file alone, it only admits the connection. */
export function authenticatesByCertificate(settings: Settings): boolean {
  return settings["client-cert-auth"];
}

/** 0 means no limit. As in etcd, the limit is capped so that no client can read it as a negative number. */
export function streamLimit(given: number): number {
  return Math.min(given || Number.POSITIVE_INFINITY, 2 ** 31 - 1);
}

function messageBytesMax({ limits }: Config): number {
  return limits.requestBytesMax + grpcOverheadBytes;
}

/** The limits of a client port that follow the memory budget. */
export function clientMemoryLimits(config: Config) {
  const { memory } = config;
  // Ranges and watches stop at their own bounds. Beyond this, the client that has stalled longest is dropped.
  const queuedBytes = Math.floor(1.25 * memory.responseBytes) + memory.watchBytes;
  return {
    queuedBytesPerConnection: queuedBytes,
    queuedBytesTotal: queuedBytes,
    // Above this total of large requests that are arriving or being handled, flow control slows clients.
    admittedBytes: memory.admittedBytes,
    // The hard limit on buffered bytes of incomplete or unread requests. A stream that exceeds it fails.
    heldBytesTotal: Math.max(memory.requestBytes, 2 * messageBytesMax(config)),
  };
}

function clientLimits(config: Config): Partial<Limits> {
  const { limits, keepAlive } = config;
  const sendsPings = keepAlive.intervalMs > 0 && keepAlive.timeoutMs > 0;
  return {
    ...httpTimeouts,
    maxConcurrentStreams: streamLimit(limits.concurrentStreamsMax),
    ...clientMemoryLimits(config),
    maxReceiveBytes: messageBytesMax(config),
    keepAliveMinPingMs: keepAlive.clientMinMs,
    keepAliveIntervalMs: sendsPings ? Math.max(keepAlive.intervalMs, pingIntervalMinMs) : 0,
    keepAliveTimeoutMs: keepAlive.timeoutMs,
  };
}

/** The part of the configuration that describes the ports. */
export function listenerSettings(
  settings: Settings,
): Pick<Config, `${ListenerKind}Listeners` | "keepAlive" | "tls" | "peerTls"> {
  return {
    peerListeners: planListeners(settings, "listen-peer-urls", "combined"),
    clientListeners: clientListeners(settings),
    metricsListeners: planListeners(settings, "listen-metrics-urls", "httpOnly"),
    keepAlive: {
      clientMinMs: settings["grpc-keepalive-min-time"],
      intervalMs: settings["grpc-keepalive-interval"],
      timeoutMs: settings["grpc-keepalive-timeout"],
    },
    tls: tlsConfig(settings),
    peerTls: peerTlsConfig(settings),
  };
}

function tlsConfig(settings: Settings): TlsSettings | undefined {
  const given = { certFile: settings["cert-file"], keyFile: settings["key-file"] };
  // The certificate that the member generates, if it does.
  const own = settings["auto-tls"] && !isAnyGiven(given) ? selfSigned(settings, "client") : undefined;
  const files = own === undefined ? given : selfSignedFiles(own.directory);
  if (!isAnyGiven(files)) return undefined;
  return {
    ...files,
    // As in etcd, a listener with a generated certificate does not ask for client certificates.
    trustedCaFile: own === undefined ? orUndefined(settings["trusted-ca-file"]) : undefined,
    // A CA to check against makes etcd ask for certificates even when the flag is not set.
    requiresClientCertificate:
      own === undefined && (settings["client-cert-auth"] || settings["trusted-ca-file"] !== ""),
    allowedCommonNames: [],
    allowedHostnames: settings["client-cert-allowed-hostname"],
    checksClientAddress: false,
    revocationFile: orUndefined(settings["client-crl-file"]),
    selfSigned: own,
    ...tlsVersions(settings),
  };
}

function peerTlsConfig(settings: Settings): PeerTlsSettings | undefined {
  const given = { certFile: settings["peer-cert-file"], keyFile: settings["peer-key-file"] };
  const own = settings["peer-auto-tls"] && !isAnyGiven(given) ? selfSigned(settings, "peer") : undefined;
  const files = own === undefined ? given : selfSignedFiles(own.directory);
  if (!isAnyGiven(files)) return undefined;
  return {
    ...files,
    clientCertFile: orUndefined(settings["peer-client-cert-file"]) ?? files.certFile,
    clientKeyFile: orUndefined(settings["peer-client-key-file"]) ?? files.keyFile,
    trustedCaFile: orUndefined(settings["peer-trusted-ca-file"]),
    requiresClientCertificate: settings["peer-client-cert-auth"] || settings["peer-trusted-ca-file"] !== "",
    allowedCommonNames: settings["peer-cert-allowed-cn"],
    allowedHostnames: settings["peer-cert-allowed-hostname"],
    checksClientAddress: !settings["peer-skip-client-san-verification"],
    revocationFile: orUndefined(settings["peer-crl-file"]),
    selfSigned: own,
    ...tlsVersions(settings),
  };
}

/** Configured files take precedence over generating a certificate. */
function isAnyGiven({ certFile, keyFile }: { certFile: string; keyFile: string }): boolean {
  return certFile !== "" || keyFile !== "";
}

function selfSigned(settings: Settings, kind: "client" | "peer"): SelfSignedCertificate {
  const urls =
    kind === "peer"
      ? settings["listen-peer-urls"]
      : [...settings["listen-client-urls"], ...settings["listen-client-http-urls"]];
  return {
    directory: join(settings["data-dir"], "fixtures", kind),
    hosts: [...new Set(urls.map((url) => url.host).filter((host) => host !== ""))],
    validYears: settings["self-signed-cert-validity"],
  };
}

function tlsVersions(settings: Settings): Pick<TlsSettings, "minVersion" | "maxVersion" | "ciphers"> {
  const suites = settings["cipher-suites"].map(openSslSuite).filter((suite) => suite !== undefined);
  const version = (name: string) => {
    const parsed = parseTlsVersion(name);
    return "version" in parsed ? parsed.version : undefined;
  };
  return {
    minVersion: version(settings["tls-min-version"]),
    maxVersion: version(settings["tls-max-version"]),
    ciphers: (suites.length === 0 ? defaultSuites : suites).join(":"),
  };
}

function orUndefined(text: string): string | undefined {
  return text === "" ? undefined : text;
}

function clientListeners(settings: Settings): readonly ListenerPlan[] {
  const isSplit = settings["listen-client-http-urls"].length > 0;
  const clients = planListeners(settings, "listen-client-urls", isSplit ? "grpcOnly" : "combined");
  return [...clients, ...planListeners(settings, "listen-client-http-urls", "httpOnly")];
}

/** One socket for each address; the URLs say whether it takes TLS, plain connections, or both. */
function planListeners(
  settings: Settings,
  name: "listen-peer-urls" | "listen-client-urls" | "listen-client-http-urls" | "listen-metrics-urls",
  accepts: ListenerPlan["accepts"],
): readonly ListenerPlan[] {
  const plans = new Map<string, ListenerPlan>();
  for (const url of settings[name]) {
    // The URL whose socket serves this one too, such as 127.0.0.1 for localhost.
    const served = settings[name].find((other) => alsoServes(other, url)) ?? url;
    const address = addressOf(served, { sharesPort: settings["socket-reuse-port"] });
    const key = "path" in address ? address.path : `${address.host} ${address.port}`;
    const known = plans.get(key);
    plans.set(key, {
      address,
      urls: [...(known?.urls ?? []), url.text],
      accepts,
      acceptsPlain: known?.acceptsPlain === true || !isSecure(url),
      acceptsTls: known?.acceptsTls === true || isSecure(url),
    });
  }
  return [...plans.values()];
}

/** Whether the listener of one URL also covers another URL, which then could not be bound separately. */
function alsoServes(listener: MemberUrl, url: MemberUrl): boolean {
  if (listener.scheme !== url.scheme || listener.port !== url.port || url.scheme.startsWith("unix")) return false;
  if (listener.host === "0.0.0.0") return url.host.includes(":") || url.host === "localhost";
  return listener.host === "127.0.0.1" && url.host === "localhost";
}

function addressOf(url: MemberUrl, { sharesPort }: { sharesPort: boolean }): ListenerPlan["address"] {
  if (url.scheme.startsWith("unix")) return { path: socketPath(url) };
  return { host: url.host, port: Number(url.port), ...(sharesPort ? { sharesPort } : {}) };
}
