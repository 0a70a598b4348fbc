import type { Clock } from "./clock.js";
import type { LogFields, Logger } from "./logger.js";

const pauseMs = 10_000;

/**
 * A rate-limited warning about rejected or dropped work. The first is logged at once, and then one line at most
 * every ten seconds.
 */
export class RejectionLog {
  readonly #message: string;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  /** The number of rejections since the last log line. */
  #count = 0;
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  /** @param message the message of every log line. */
  constructor(message: string, ports: { clock: Clock; logger: Logger }) {
    this.#message = message;
    this.#ports = ports;
  }

  /** Counts a rejection. `reason` and `fields` are used only if this call writes a log line. */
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
