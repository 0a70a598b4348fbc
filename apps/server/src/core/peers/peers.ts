import { assert, type Clock, type MemberId, type PeerAddress, type PeerNetwork, type Timer } from "@quorate/common";
import type { EntryId, Envelope } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import type { CorePorts } from "../contract/core-options.js";
import type { HeartbeatWatch } from "../lead/heartbeat-watch.js";
import type { ClientProposal, ProposeMessage } from "../propose/forwarded-proposals.js";
import type { DirectReceiver, RoutedNetwork } from "./direct-route.js";
import { type MailParts, PeerMail } from "./peer-mail.js";

/** How long a removed member stays connected, in milliseconds. */
const partingMs = 500;

type PeersParts = Omit<MailParts, "member" | "network"> &
  Readonly<{ raft: DirectReceiver["raft"]; state: MemberState; heartbeats: HeartbeatWatch }>;

/**
 * Keeps the peer network's address list in step with the membership, and sends Raft messages through it. A member
 * without a network has no peers.
 */
export class Peers {
  readonly #state: MemberState;
  readonly #heartbeats: HeartbeatWatch;
  readonly #network: RoutedNetwork | undefined;
  readonly #clock: Clock;
  readonly #mail: PeerMail | undefined;
  #peers: readonly PeerAddress[] = [];
  #partings: Timer | undefined;

  constructor(parts: PeersParts, ports: CorePorts) {
    this.#state = parts.state;
    this.#heartbeats = parts.heartbeats;
    this.#network = ports.network;
    this.#clock = ports.clock;
    const { network } = ports;
    const { member } = parts.state;
    this.#mail = network && new PeerMail({ ...parts, member, network }, ports);
    this.#network?.direct?.attach({ raft: parts.raft, deliver: (from, message) => this.#mail?.deliver(from, message) });
  }

  /** Queues messages for `flush`. */
  put(envelopes: readonly Envelope[]): void {
    if (envelopes.length === 0) return;
    assert(this.#mail !== undefined, "a member without peers sends no messages");
    this.#heartbeats.sending(envelopes);
    this.#mail.put(envelopes);
  }

  /**
   * Forwards a request with the entry at which its permissions were checked. @returns false if the leader cannot
   * receive it that way.
   */
  forwardChecked(leader: MemberId, proposal: ClientProposal, checkedAt: EntryId): boolean {
    return this.#mail?.forwardChecked(leader, proposal, checkedAt) === true;
  }

  returnProposal(sender: MemberId, message: ProposeMessage): void {
    this.#mail?.returnProposal(sender, message);
  }

  /** Sends the queued messages. */
  flush(): void {
    this.#mail?.flush();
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
    this.#partings?.cancel();
    this.#connect(network, leaving);
    if (leaving.length > 0) this.#partings = this.#clock.after(partingMs, () => this.#connect(network, []));
  }

  stop(): void {
    this.#partings?.cancel();
    this.#mail?.stop();
  }

  #connect(network: PeerNetwork, leaving: readonly PeerAddress[]): void {
    const { membership } = this.#state;
    membership.keepConnected(leaving.map(({ member }) => member));
    network.setPeers([...this.#peers, ...leaving]);
    this.#mail?.forget((member) => membership.isRemoved(member) && membership.shouldDisconnect(member));
  }
}
