import process from "node:process";
import { addAbortSignal } from "node:stream";
import type { PeerCertificate, SecureContextOptions } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { clientContext, type Clock, parseServerAddress, proxyFor, type SocketPlace } from "@quorate/common";
import { authorityOf, serverNameOf, withCode } from "@quorate/common/internal";
import { type CallChannel, createCallChannel } from "../calls/call-channel.js";
import { Http1Response } from "../calls/frame-parser.js";
import type { DialTarget } from "../calls/http-get.js";
import { describeLoss, isRefusedOrClosed } from "../calls/lost-connection.js";
import { type ClientTls, openSocket } from "../calls/open-socket.js";
import type { PeerLimits } from "./peer-limits.js";
import { tlsProbe } from "../listener/tls-probe.js";

/** How connections to `https` peers are made. */
export type PeerTls = Readonly<{
  /**
   * Returns the trusted CAs and this member's certificate. It is called for each connection, which fails if it throws.
   */
  context: () => SecureContextOptions;
  /** If false, any server certificate is accepted, for peers with self-signed certificates. */
  verifiesServer?: boolean;
  /** The name that the peers' certificates must have, instead of the host in their URL. */
  serverName?: string | undefined;
  /** An additional check of a peer's certificate, after its chain and host were verified. An error rejects it. */
  checkServer?: (certificate: PeerCertificate) => Error | undefined;
}>;

const http1Cause = "the peer URL responds in HTTP/1.1 instead of HTTP/2, as an HTTP proxy or etcd does";

/**
 * Makes a client with connections of its own to a base URL; it connects with the first call.
 * `onRejected` runs before the calls fail, when the other end has refused or closed a connection.
 * @throws TypeError for an invalid peer URL, and any error from `tls.context`.
 */
export function openPeerClient(
  url: string,
  { tls, limits, onRejected }: { tls: PeerTls | undefined; limits: PeerLimits; onRejected?: (() => void) | undefined },
  ports: { clock: Clock },
): CallChannel {
  const { socketAddress, tls: secure, route } = peerTarget(url, tls);
  return createCallChannel(
    {
      scheme: secure === undefined ? "http" : "https",
      authority: authorityOf(socketAddress),
      connect: (signal) => openSocket(socketAddress, secure, signal, route),
      connectTimeoutMs: limits.connectMs,
      answerBytesMax: limits.messageBytesMax + limits.batchBytesMax,
      pings: { everyMs: limits.keepAliveIntervalMs, timeoutMs: limits.keepAliveTimeoutMs },
      describe: (lost) => {
        if (isRefusedOrClosed(lost)) onRejected?.();
        const isHttp1 = lost.kind === "failed" && lost.error instanceof Http1Response;
        return isHttp1 ? `${describeLoss(lost)}: ${http1Cause}` : describeLoss(lost);
      },
    },
    ports,
  );
}

/** Resolves if the peer's port accepts a connection. */
export async function dialPeer(url: string, signal: AbortSignal): Promise<void> {
  const { socketAddress, route } = parsePeerUrl(url);
  (await openSocket(socketAddress, undefined, signal, route)).destroy();
}

/** Any server responds in a few bytes: to an empty ClientHello with an alert, and to HTTP/2's preface with its settings. */
const smallProbes = { tls: tlsProbe.request, plain: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" };

/**
 * Whether the peer responds on a new connection that carries only small packets, unlike a full TLS handshake. Merely
 * connecting would prove nothing, because a proxy or the kernel of a frozen process also accepts a connection.
 */
export async function respondsToSmallProbe(url: string, signal: AbortSignal): Promise<boolean> {
  const { socketAddress, isTls, route } = parsePeerUrl(url);
  const socket = addAbortSignal(signal, await openSocket(socketAddress, undefined, signal, route));
  socket.write(isTls ? smallProbes.tls : smallProbes.plain);
  return new Promise<boolean>((resolve) => {
    socket.once("data", () => resolve(true)).once("close", () => resolve(false));
  }).finally(() => socket.destroy());
}

/**
 * How the peer at a URL is reached. As in etcd, `HTTP_PROXY` and `HTTPS_PROXY` apply to peers, but only when there is no direct
 * connection: variables that were set for other traffic must not take a cluster down.
 * @throws TypeError for an invalid peer URL, and any error from `tls.context`.
 */
export function peerTarget(url: string, tls: PeerTls | undefined): DialTarget {
  const { socketAddress, isTls, route } = parsePeerUrl(url);
  return { socketAddress, tls: isTls ? clientTls(socketAddress, tls) : undefined, route };
}

function parsePeerUrl(url: string): Omit<DialTarget, "tls"> & Readonly<{ isTls: boolean }> {
  if (!/^(?:https?|unixs?):/i.test(url)) throw withCode("argument/invalid", new TypeError(`not a peer URL: ${url}`));
  const address = parseServerAddress(url, /^https:/i.test(url) ? 443 : 80);
  if (typeof address === "string")
    throw withCode("argument/invalid", new TypeError(`not a peer URL: ${url}: ${address}`));
  const { place: socketAddress, isTls = false } = address;
  const proxy = proxyFor(socketAddress, isTls ? "https" : "http", process.env);
  return { socketAddress, isTls, route: { proxy, isDirectFirst: true } };
}

type Context = ReturnType<typeof clientContext>;
const lastContexts = new WeakMap<PeerTls, Readonly<{ content: unknown[]; context: Context }>>();

/**
 * Caches the TLS context while its options are unchanged. Loading the system's CAs takes tens of milliseconds, which
 * each attempt to reach a dead peer would repeat.
 */
function contextOf(tls: PeerTls | undefined): Context {
  if (tls === undefined) return clientContext({});
  const options = tls.context();
  const content = Object.entries(options).flat(2);
  const last = lastContexts.get(tls);
  if (last !== undefined && isDeepStrictEqual(last.content, content)) return last.context;
  const context = clientContext(options);
  lastContexts.set(tls, { content, context });
  return context;
}

function clientTls(socketAddress: SocketPlace, tls: PeerTls | undefined): ClientTls {
  const { checkServer, verifiesServer, serverName = serverNameOf(socketAddress) } = tls ?? {};
  return { ...contextOf(tls), verifiesServer: verifiesServer !== false, serverName, checkServer };
}
