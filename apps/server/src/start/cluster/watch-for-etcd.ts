import type { Clock, PeerNetwork, Timer } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { PeerTls } from "@quorate/transport";
import { askPeer } from "./ask-peer.js";

const everyMs = 5000;
const timeoutMs = 2000;

type Parts = Readonly<{
  state: Pick<MemberState, "membership">;
  network: Pick<PeerNetwork, "status">;
  tls: PeerTls | undefined;
  /** Gets the peer's ID in hexadecimal. */
  found(peer: string): void;
}>;

/**
 * Finds out whether a peer cannot be reached because it runs etcd. Its failures would otherwise
 * show only as HTTP/2 errors.
 */
export function watchForEtcd({ state, network, tls, found }: Parts, ports: { clock: Clock }): Timer {
  let timer: Timer | undefined;
  const look = (): void => {
    timer = ports.clock.after(everyMs, look);
    for (const { id, peerURLs } of state.membership.known()) {
      if (network.status(id)?.isConnected !== false) continue;
      askPeer(`${peerURLs[0]}/raft/probing`, { timeoutMs, tls }).then(
        ({ header }) => timer !== undefined && header("x-quorate-server") === undefined && found(id.toString(16)),
        () => {}, // it is down or runs Quorate, and the peer network reports that
      );
    }
  };
  timer = ports.clock.after(everyMs, look);
  return {
    cancel: () => {
      timer?.cancel();
      timer = undefined;
    },
  };
}
