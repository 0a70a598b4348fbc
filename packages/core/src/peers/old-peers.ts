import type { Clock, Logger, MemberId, PeerNetwork } from "@quorate/common";
import { MemberCondition } from "@quorate/proto/internal";
import { PeerRequestKind } from "./peer-requests.js";

/** The time between two log lines about a peer, and between two requests for its version. */
const intervalMs = 10_000;

/** Only 0.6.0 and 0.7.0 declare this capability. Their handshakes are equal, so such a peer is asked for its version. */
const retiredCapability = "large-deletions";

const advice =
  "Upgrade every member to 0.7.0 first, and then to this release. Until then, run this member with its previous release.";

/** Whether a member with this build version is too old to run beside this release. 0.1.0 reports no version. */
export const isUnsupportedRelease = (version: string): boolean => /^(0\.[0-6]\.|$)/.test(version);

/** One run of a peer's process. `isOld` is undefined until its release is known. */
type Run = { readonly incarnation: number; isOld?: boolean; askedAtMs: number; loggedAtMs: number };

type Network = Pick<PeerNetwork, "status" | "ask">;

/**
 * Keeps this member from replicating with members of releases before 0.7.0. Those before 0.6.0 send Raft messages
 * without having declared a capability. A member that is repairing its data declares none either, but sends no Raft
 * messages. A member of 0.6.0 is admitted until it has reported its version, so that one of 0.7.0 need not wait.
 * This member keeps running, because otherwise one forgotten machine could stop an upgraded cluster.
 */
export class OldPeers {
  readonly #network: Network;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #runs = new Map<MemberId, Run>();

  constructor(network: Network, ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#network = network;
    this.#ports = ports;
  }

  /** Checks the sender of a batch of Raft messages. @returns false for an old peer. */
  admits(from: MemberId, incarnation: number): boolean {
    let run = this.#runs.get(from);
    if (run?.incarnation !== incarnation) {
      run = { incarnation, askedAtMs: Number.NEGATIVE_INFINITY, loggedAtMs: Number.NEGATIVE_INFINITY };
      this.#runs.set(from, run);
    }
    if (run.isOld === false) return true;
    const nowMs = this.#ports.clock.monotonicMs();
    const declared = this.#network.status(from)?.capabilities;
    // An empty declaration is not remembered, because it may be that of a repair which has just ended.
    if (run.isOld === undefined && declared?.length !== 0) {
      run.loggedAtMs = Number.NEGATIVE_INFINITY;
      if (declared?.includes(retiredCapability) === false) run.isOld = false;
      else if (declared !== undefined && nowMs - run.askedAtMs >= intervalMs) void this.#askVersion(from, run, nowMs);
      return true;
    }
    if (nowMs - run.loggedAtMs >= intervalMs) {
      run.loggedAtMs = nowMs;
      this.#ports.logger.error("rejected a peer that runs a release before 0.7.0; upgrade through 0.7.0", {
        "remote-peer-id": from.toString(16),
        advice,
      });
    }
    return false;
  }

  /** Whether this peer has been rejected recently. That expires, because an upgraded learner does not send first. */
  has(member: MemberId): boolean {
    const run = this.#runs.get(member);
    return run !== undefined && run.isOld !== false && this.#ports.clock.monotonicMs() - run.loggedAtMs < intervalMs;
  }

  forget(isGone: (member: MemberId) => boolean): void {
    for (const member of this.#runs.keys()) if (isGone(member)) this.#runs.delete(member);
  }

  async #askVersion(member: MemberId, run: Run, nowMs: number): Promise<void> {
    run.askedAtMs = nowMs;
    try {
      const request = Uint8Array.of(PeerRequestKind.condition);
      const response = await this.#network.ask(member, request, { timeoutMs: intervalMs });
      run.isOld = isUnsupportedRelease(MemberCondition.decode(response).version);
    } catch (error) {
      // A later batch repeats the request.
      this.#ports.logger.debug("a peer did not report its version", { error: String(error) });
    }
  }
}
