import type { PeerAddress, PeerReceiver } from "@quorate/common";
import { createPeerNetwork, type GrpcPeerNetwork } from "@quorate/transport";

/**
 * Keeps a member from connecting to some peers. Every connection between two members is dialed by
 * one of them, so nothing passes once both sides have the other on their list.
 */
export class Partition {
  #unreachable: readonly string[];
  #peers: readonly PeerAddress[] = [];
  #network: GrpcPeerNetwork | undefined;
  #receiver: PeerReceiver | undefined;

  constructor(unreachable: readonly string[]) {
    this.#unreachable = unreachable;
  }

  readonly createNetwork: typeof createPeerNetwork = (options, ports) => {
    const network = createPeerNetwork(options, ports);
    this.#network = network;
    return {
      setPeers: (peers) => {
        this.#peers = peers;
        network.setPeers(this.#reachable());
      },
      receive: (receiver) => {
        this.#receiver = receiver;
        network.receive(receiver);
      },
      send: (to, parts, urgency) => network.send(to, parts, urgency),
      sendSeparately: (to, parts) => network.sendSeparately(to, parts),
      suspect: (member) => network.suspect(member),
      passesSmallPackets: (member, timeoutMs) => network.passesSmallPackets(member, timeoutMs),
      sendSnapshot: (to, snapshot, done) => network.sendSnapshot(to, snapshot, done),
      ask: (to, request, limits) => network.ask(to, request, limits),
      status: (member) => network.status(member),
      register: (services) => network.register(services),
      flush: () => network.flush(),
      stats: () => network.stats(),
      stop: () => network.stop(),
    };
  };

  /** @param unreachable peer URLs; replaces the former list. */
  set(unreachable: readonly string[]): void {
    const before = this.#reachable();
    this.#unreachable = unreachable;
    const after = this.#reachable();
    this.#network?.setPeers(after);
    for (const peer of before) if (!after.includes(peer)) this.#receiver?.linkLost(peer.member);
  }

  #reachable(): PeerAddress[] {
    return this.#peers.filter(({ urls }) => !urls.some((url) => this.#unreachable.includes(url)));
  }
}
