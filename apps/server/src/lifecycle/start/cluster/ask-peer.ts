import type { PeerTls } from "@quorate/transport";
import { httpGet, peerTarget } from "@quorate/transport/internal";

/** What a peer's HTTP side has answered with status 200. */
export type PeerAnswer = Readonly<{ body: string; header(name: string): string | undefined }>;

/**
 * Asks the HTTP side of a peer with a GET.
 * @param url a peer URL and a route: all before that may be the path of a socket.
 * @throws when nothing with status 200 comes in time.
 */
export type AskPeer = (url: string, options: { timeoutMs: number; tls: PeerTls | undefined }) => Promise<PeerAnswer>;

/** More than this is no answer of a peer. */
const bodyBytesMax = 4_194_304;

/** A route is the last path segment, or one of etcd's two that are longer. */
const routeAtEnd = /\/(?:raft\/probing|downgrade\/enabled|[^/]*)$/;

/** Asks over a connection of its own. */
export const askPeer: AskPeer = async (url, { timeoutMs, tls }) => {
  const slash = url.search(routeAtEnd);
  const target = peerTarget(url.slice(0, slash), tls);
  const { body, headers } = await httpGet(target, { path: url.slice(slash), timeoutMs, bodyBytesMax });
  const header = (name: string): string | undefined => {
    const value = headers[name];
    return typeof value === "string" ? value : undefined;
  };
  return { body, header };
};
