import { assert, type Clock, type MemberId, type PeerAddress, type PeerNetwork, type Timer } from "@quorate/common";
import type { EntryId, Envelope } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { CorePorts } from "../contract/core-options.js";
import type { HeartbeatMonitor } from "../lead/heartbeat-monitor.js";
import type { ClientProposal, ProposeMessage } from "../propose/forwarded-proposals.js";
import type { DirectReceiver, RoutedNetwork } from "./direct-route.js";
import { type MessengerDependencies, PeerMessenger } from "./peer-messenger.js";

/** How long a removed member stays connected, in milliseconds. */
const removalGraceMs = 500;

type PeersDependencies = Omit<MessengerDependencies, "member" | "network"> &
  Readonly<{ raft: DirectReceiver["raft"]; state: MemberState; heartbeats: HeartbeatMonitor }>;

/**
 * Keeps the peer network's address list in step with the membership, and sends Raft messages through it. A member
 * without a network has no peers.
 */
export class Peers {
  readonly #state: MemberState;
  readonly #heartbeats: HeartbeatMonitor;
  readonly #network: RoutedNetwork | undefined;
  readonly #clock: Clock;
  readonly #messenger: PeerMessenger | undefined;
  #peers: readonly PeerAddress[] = [];
  #removalGraceTimer: Timer | undefined;

  constructor(dependencies: PeersDependencies, ports: CorePorts) {
    this.#state = dependencies.state;
    this.#heartbeats = dependencies.heartbeats;
    this.#network = ports.network;
    this.#clock = ports.clock;
    const { network } = ports;
    const { member } = dependencies.state;
    this.#messenger = network && new PeerMessenger({ ...dependencies, member, network }, ports);
    this.#network?.direct?.attach({
      raft: dependencies.raft,
      deliver: (from, message) => this.#messenger?.deliver(from, message),
    });
  }

  /** Queues messages for `flush`. */
  enqueue(envelopes: readonly Envelope[]): void {
    if (envelopes.length === 0) return;
    assert(this.#messenger !== undefined, "a member without peers sends no messages");
    this.#heartbeats.sending(envelopes);
    this.#messenger.enqueue(envelopes);
  }

  /**
   * Forwards a request with the entry at which its permissions were checked. @returns false if the leader cannot
   * receive it that way.
   */
  forwardChecked(leader: MemberId, proposal: ClientProposal, checkedAt: EntryId): boolean {
    return this.#messenger?.forwardChecked(leader, proposal, checkedAt) === true;
  }

  /** Sends a forwarded proposal back to its sender, which must check its permissions again. */
  returnProposal(sender: MemberId, message: ProposeMessage): void {
    this.#messenger?.returnProposal(sender, message);
  }

  /** Sends the queued messages. */
  flush(): void {
    this.#messenger?.flush();
  }

  /**
   * The members or their URLs have changed. Removed members stay connected for a moment, so that
   * they learn of their removal and a removed leader can hand over.
   */
  membersChanged(): void {
    const network = this.#network;
    if (network === undefined) return;
    const others = this.#state.membership.known().filter(({ id }) => id !== this.#state.member);
    const leaving = this.#peers.filter(({ member }) => this.#state.membership.isRemoved(member));
    this.#peers = others.map(({ id, peerURLs }): PeerAddress => ({ member: id, urls: peerURLs }));
    this.#removalGraceTimer?.cancel();
    this.#connect(network, leaving);
    if (leaving.length > 0)
      this.#removalGraceTimer = this.#clock.after(removalGraceMs, () => this.#connect(network, []));
  }

  stop(): void {
    this.#removalGraceTimer?.cancel();
    this.#messenger?.stop();
  }

  #connect(network: PeerNetwork, leaving: readonly PeerAddress[]): void {
    const { membership } = this.#state;
    membership.keepConnected(leaving.map(({ member }) => member));
    network.setPeers([...this.#peers, ...leaving]);
    this.#messenger?.forget((member) => membership.isRemoved(member) && membership.shouldDisconnect(member));
  }
}
