import type { Timer } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import { electionTimeoutMs } from "@quorate/core/contract";
import { hasApplyingVoter } from "./repair-preconditions.js";

type Core = CoreView<"state" | "otherMembers" | "progress">;

/** Closes the connections of gRPC clients and refuses new ones, or accepts them again. HTTP/1.1 is still served. */
export type DivertClients = (isDiverted: boolean) => void;

/**
 * Disconnects the clients of a member that has stopped applying entries, so that they move to another member. An error
 * response would not be enough: the Go client does not retry a write after `Unavailable`, and a watch would stay
 * silent. Clients are diverted only while another voter applies entries.
 */
export class ClientDiversion {
  readonly #core: Core;
  readonly #divert: DivertClients | undefined;
  #timer: Timer | undefined;
  #isDiverted = false;
  #isStopped = false;

  constructor(core: Core, divert: DivertClients | undefined) {
    this.#core = core;
    this.#divert = divert;
  }

  /**
   * Starts the periodic check. The first is delayed, so that a client whose integrity check halted apply gets its
   * result.
   */
  onApplyHalted(): void {
    if (this.#timer === undefined) this.#scheduleCheck();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #scheduleCheck(): void {
    if (this.#isStopped || this.#divert === undefined) return;
    const { options, ports } = this.#core;
    this.#timer = ports.clock.after(electionTimeoutMs(options.raft), async () => {
      const isDiverted = await hasApplyingVoter(this.#core);
      if (isDiverted !== this.#isDiverted && !this.#isStopped) this.#setDiverted(isDiverted);
      this.#scheduleCheck();
    });
  }

  #setDiverted(isDiverted: boolean): void {
    const { logger } = this.#core.ports;
    this.#isDiverted = isDiverted;
    if (isDiverted) {
      const advice = 'Run "quoratectl diagnose" and "quoratectl member repair" with the endpoint of another member.';
      logger.warn("closing client connections, because other members apply entries and this one does not", { advice });
    } else logger.warn("accepting client connections again, because no other member applies entries");
    this.#divert?.(isDiverted);
  }
}
