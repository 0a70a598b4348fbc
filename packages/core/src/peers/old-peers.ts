import type { Clock, Logger, MemberId, PeerNetwork } from "@quorate/common";

const logEveryMs = 10_000;

const advice =
  "Upgrade every member to 0.6.0 first, and then to this release. Until then, run this member with 0.6.0 or with its previous release.";

/**
 * Keeps this member from replicating with members of releases before 0.6.0. These send Raft messages without having
 * declared a capability at the handshake. A member that is repairing its data declares none either, but sends no Raft
 * messages. This member keeps running, because otherwise one forgotten machine could stop an upgraded cluster.
 */
export class OldPeers {
  readonly #network: Pick<PeerNetwork, "status">;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  /** When each old peer was last reported. */
  readonly #loggedAtMs = new Map<MemberId, number>();

  constructor(network: Pick<PeerNetwork, "status">, ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#network = network;
    this.#ports = ports;
  }

  /**
   * Checks the sender of a Raft message, until one from this run of its process has been accepted. @returns false for
   * an old peer.
   */
  admits(from: MemberId): boolean {
    if (!this.#declaresNothing(from)) {
      this.#loggedAtMs.delete(from);
      return true;
    }
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - (this.#loggedAtMs.get(from) ?? Number.NEGATIVE_INFINITY) >= logEveryMs) {
      this.#loggedAtMs.set(from, nowMs);
      this.#ports.logger.error("rejected a peer that runs a release before 0.6.0; upgrade through 0.6.0", {
        "remote-peer-id": from.toString(16),
        advice,
      });
    }
    return false;
  }

  /** Whether this peer has been rejected, and is still connected with that release. */
  has(member: MemberId): boolean {
    return this.#loggedAtMs.has(member) && this.#declaresNothing(member);
  }

  #declaresNothing(member: MemberId): boolean {
    return this.#network.status(member)?.capabilities?.length === 0;
  }
}
