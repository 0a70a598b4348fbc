import { type Clock, formatGoDuration, type Logger } from "@quorate/common";

/** After a compaction has waited this long for copies in all, no further copy for a client begins before it ends. */
const starvedMs = 60_000;
/** A copy waits at most this long, whatever the copies before it and the compaction do. */
const turnMsMax = 300_000;

/**
 * Keeps clients' snapshots that overlap each other from postponing a compaction for ever. Copies
 * for other members never wait: a quorum may depend on them.
 */
export class RewriteTurns {
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #waiting = new Set<() => void>();
  #blockedSinceMs: number | undefined;
  /** Before that. */
  #blockedMs = 0;

  constructor(ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#ports = ports;
  }

  /** Notes whether the running compaction has to wait for a copy now. */
  noteBlocked(isBlocked: boolean): void {
    if (isBlocked === (this.#blockedSinceMs !== undefined)) return;
    this.#blockedMs = this.#waitedMs();
    this.#blockedSinceMs = isBlocked ? this.#ports.clock.monotonicMs() : undefined;
  }

  /** A compaction has finished. */
  finished(): void {
    this.#blockedSinceMs = undefined;
    this.#blockedMs = 0;
    for (const begin of this.#waiting) begin();
  }

  /** Resolves when a new copy for a client may begin, or `signal` aborts. */
  async awaitTurn(signal: AbortSignal): Promise<void> {
    const waitedMs = this.#waitedMs();
    if (waitedMs < starvedMs || signal.aborted) return;
    const { clock, logger } = this.#ports;
    logger.warn("a snapshot waits for a compaction that earlier copies have delayed", {
      "compaction-delay": formatGoDuration(waitedMs),
    });
    await new Promise<void>((resolve) => {
      const begin = (): void => {
        timer.cancel();
        signal.removeEventListener("abort", begin);
        this.#waiting.delete(begin);
        resolve();
      };
      // A compaction that cannot finish, as on a full disk, must not delay every later copy as well.
      const timer = clock.after(turnMsMax, () => this.finished());
      signal.addEventListener("abort", begin);
      this.#waiting.add(begin);
    });
  }

  #waitedMs(): number {
    const sinceMs = this.#blockedSinceMs;
    return this.#blockedMs + (sinceMs === undefined ? 0 : this.#ports.clock.monotonicMs() - sinceMs);
  }
}
