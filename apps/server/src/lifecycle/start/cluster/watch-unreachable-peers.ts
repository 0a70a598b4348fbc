import type { Clock, Logger, MemberId, PeerNetwork, Timer } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { PeerResponse } from "./peer-get.js";

const everyMs = 5000;
/** A peer that has just started responds a moment before it is dialed again, so a single check proves nothing. */
const checks = { beforeWarning: 2, betweenWarnings: 6 };

type Parts = Readonly<{
  state: Pick<MemberState, "membership">;
  network: Pick<PeerNetwork, "status">;
  /** Makes an HTTP/1.1 request. It rejects unless the status is 200. */
  httpGet(url: string): Promise<PeerResponse>;
  /** Called with the hexadecimal ID of a peer that runs etcd. */
  foundEtcd(peer: string): void;
}>;

/**
 * Finds out whether a peer cannot be reached because it runs etcd, or because only HTTP/1.1 gets through to it.
 * Both would otherwise show only as HTTP/2 errors or timeouts.
 */
export function watchUnreachablePeers(
  { state, network, httpGet, foundEtcd }: Parts,
  { clock, logger }: Readonly<{ clock: Clock; logger: Logger }>,
): Timer {
  let timer: Timer | undefined;
  /** For each peer, the number of consecutive checks in which it responded only to HTTP/1.1. */
  let streaks = new Map<MemberId, number>();
  // A failed request means that the peer is down, which the peer network reports.
  const get = (url: string): Promise<PeerResponse | undefined> => httpGet(url).catch(() => undefined);

  const examine = async (id: MemberId, url: string, streak: number): Promise<void> => {
    const probed = await get(`${url}/raft/probing`);
    if (timer === undefined) return;
    if (probed !== undefined && probed.header("x-quorate-server") === undefined) return foundEtcd(id.toString(16));
    // Only a member that has finished its start states its data format.
    const isRunning = (await get(`${url}/version`))?.header("x-quorate-data-format") !== undefined;
    const status = network.status(id);
    // A peer that has refused this member's handshake (`isTurnedAway`) evidently speaks HTTP/2.
    if (timer === undefined || !isRunning || status?.isConnected !== false || status.isTurnedAway === true) return;
    streaks.set(id, streak);
    if (streak % checks.betweenWarnings !== checks.beforeWarning) return;
    logger.warn("peer URL responds to HTTP/1.1 but not to HTTP/2; an HTTP proxy may be in between", {
      "remote-peer-id": id.toString(16),
      "remote-peer-url": url,
      advice:
        "Members use long-lived HTTP/2 streams. Let them connect directly, or have the proxy forward TCP (nginx: a stream block; HAProxy: mode tcp).",
    });
  };

  const check = (): void => {
    timer = clock.after(everyMs, check);
    const before = streaks;
    streaks = new Map();
    for (const { id, peerURLs } of state.membership.known()) {
      if (network.status(id)?.isConnected === false) void examine(id, peerURLs[0] ?? "", (before.get(id) ?? 0) + 1);
    }
  };
  timer = clock.after(everyMs, check);
  return {
    cancel: () => {
      timer?.cancel();
      timer = undefined;
    },
  };
}
