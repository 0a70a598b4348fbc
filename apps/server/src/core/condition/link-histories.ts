import type { MemberId, PeerNetwork } from "@quorate/common";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerQuestion } from "../peers/peer-questions.js";
import { LinkHistory, type LinkSample } from "./link-history.js";

type Timing = Readonly<{ heartbeatMs: number; periodMs: number }>;

/** Keeps a history for each current peer. Only diagnoses and metrics depend on it. */
export class LinkHistories {
  readonly #others: Pick<OtherMembers, "ask">;
  readonly #network: PeerNetwork | undefined;
  readonly #links = new Map<MemberId, LinkHistory>();

  constructor(others: Pick<OtherMembers, "ask">, network: PeerNetwork | undefined) {
    this.#network = network;
    this.#others = others;
  }

  get(peer: MemberId): LinkHistory | undefined {
    return this.#links.get(peer);
  }

  readonly isRefusing = (peer: MemberId): boolean => this.get(peer)?.isRefusing === true;

  ticked(peers: readonly (LinkSample & { id: MemberId })[], { heartbeatMs, periodMs }: Timing): void {
    for (const peer of peers) {
      const link = this.get(peer.id) ?? new LinkHistory(periodMs, () => this.#probe(peer.id, 3 * periodMs));
      this.#links.set(peer.id, link);
      link.ticked(peer, heartbeatMs);
    }
    if (this.#links.size > peers.length)
      for (const known of this.#links.keys()) if (!peers.some(({ id }) => id === known)) this.#links.delete(known);
  }

  async #probe(peer: MemberId, timeoutMs: number): Promise<boolean> {
    // On real TCP, a large packet soon blocks the connection for questions too.
    if (this.#network?.passesSmallPackets !== undefined) return this.#network.passesSmallPackets(peer, timeoutMs);
    const options = { members: [peer], timeoutMs };
    const ignored = { decode: () => true };
    return (await this.#others.ask(PeerQuestion.serverVersion, new Uint8Array(0), ignored, options)).length > 0;
  }
}
