import type { Clock, Logger, Timer } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { finalRecord } from "./claims.js";
import type { WitnessClient } from "./witness-client.js";

const retryMs = 10_000;
const attemptsMax = 360;

/**
 * Writes the final record of a witness that has been removed. That record names no member. A member that has missed the
 * removal, such as the peer in a forced removal, then cannot claim the right to continue alone. A lost witness must be
 * replaceable, so the removal does not depend on this write.
 */
export class WitnessRetirement {
  /** The first attempt. Resolves to its error message, if it failed. */
  readonly outcome: Promise<string | undefined>;
  readonly #client: WitnessClient;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(client: WitnessClient, ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#client = client;
    this.#ports = ports;
    this.outcome = this.#attempt(1);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#client.close();
  }

  async #attempt(number: number): Promise<string | undefined> {
    const { clock, logger } = this.#ports;
    const error = await this.#write().catch(messageOf);
    if (this.#isStopped) return error;
    const fields = { "witness-url": this.#client.address.url, error };
    if (error !== undefined && number === 1) logger.warn("cannot write the final record of a removed witness", fields);
    if (error === undefined || number === attemptsMax) this.stop();
    else this.#timer = clock.after(retryMs, () => void this.#attempt(number + 1));
    return error;
  }

  /** Both members try at the same time, so one of them finds the other's record. */
  async #write(): Promise<string | undefined> {
    for (let round = 0; round < 3 && !this.#isStopped; round++) {
      const record = finalRecord(await this.#client.refresh());
      if (record === undefined || (!this.#isStopped && (await this.#client.append(record)))) return undefined;
    }
    return "another member keeps writing records";
  }
}
