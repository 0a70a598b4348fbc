import type { Clock } from "./clock.js";
import type { LogFields, Logger } from "./logger.js";

const pauseMs = 10_000;

/** Warns of refusals that may come in thousands: of the first one at once, then at most every ten seconds. */
export class RefusalLog {
  readonly #message: string;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  /** Refusals since the last line. */
  #count = 0;
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  /** @param message of all lines. */
  constructor(message: string, ports: { clock: Clock; logger: Logger }) {
    this.#message = message;
    this.#ports = ports;
  }

  /** Something was refused. @param fields describe this refusal, if it is the one that is logged. */
  add(reason: string, fields: LogFields = {}): void {
    const { clock, logger } = this.#ports;
    const nowMs = clock.monotonicMs();
    this.#count++;
    if (nowMs < this.#quietUntilMs) return;
    logger.warn(this.#message, { ...fields, error: reason, refused: this.#count });
    this.#count = 0;
    this.#quietUntilMs = nowMs + pauseMs;
  }
}
