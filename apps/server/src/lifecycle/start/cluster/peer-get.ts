import type { PeerTls } from "@quorate/transport";
import { httpGet, peerTarget } from "@quorate/transport/internal";

/** A peer's HTTP response with status 200. */
export type PeerResponse = Readonly<{ body: string; header(name: string): string | undefined }>;

/**
 * Sends an HTTP GET to a peer.
 * @param url a peer URL followed by a route. The part before the route may be the path of a Unix socket.
 * @throws unless a response with status 200 arrives in time.
 */
export type GetFromPeer = (
  url: string,
  options: { timeoutMs: number; tls: PeerTls | undefined },
) => Promise<PeerResponse>;

/** No valid response of a peer is larger. */
const bodyBytesMax = 4_194_304;

/** A route is the last path segment, or one of etcd's two that are longer. */
const routeAtEnd = /\/(?:raft\/probing|downgrade\/enabled|[^/]*)$/;

/** Uses a new connection for each request. */
export const askPeer: GetFromPeer = async (url, { timeoutMs, tls }) => {
  const slash = url.search(routeAtEnd);
  const target = peerTarget(url.slice(0, slash), tls);
  const { body, headers } = await httpGet(target, { path: url.slice(slash), timeoutMs, bodyBytesMax });
  const header = (name: string): string | undefined => {
    const value = headers[name];
    return typeof value === "string" ? value : undefined;
  };
  return { body, header };
};
