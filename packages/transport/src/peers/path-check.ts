import type { Clock } from "@quorate/common";

/** Pauses between attempts: while the path is down, and after it was found to work. */
const pauseMs = { down: 300, up: 2000 };
/** The timeout of one attempt, which also bounds how many are open at once. */
const attemptTimeoutMs = 900;

/** The callbacks of the link, this member's outgoing connections to the peer. */
type Link = Readonly<{
  /** Opens and closes a TCP connection, without the cost of a handshake. */
  dial(signal: AbortSignal): Promise<void>;
  /** Called when a connection attempt succeeds after an earlier one did not. */
  onRecovered(tookMs: number): void;
}>;

/**
 * Tries new connections to a silent peer. TCP doubles its pauses while packets are lost, so an existing connection
 * or attempt can stay silent for seconds after the network has returned.
 */
export class PathCheck {
  readonly #link: Link;
  readonly #clock: Clock;
  /** The connection attempts in progress. */
  readonly #open = new Set<AbortController>();
  /** The earliest time of the next attempt. */
  #nextMs = Number.NEGATIVE_INFINITY;
  /** The number of attempts in the current series, which a success or a long pause ends. */
  #attempts = 0;

  constructor(link: Link, ports: { clock: Clock }) {
    this.#link = link;
    this.#clock = ports.clock;
  }

  /** Makes an attempt if one is due. Never rejects. */
  async run(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    if (startMs < this.#nextMs) return;
    if (startMs > this.#nextMs + attemptTimeoutMs) this.#attempts = 0;
    this.#nextMs = startMs + pauseMs.down;
    const isFirst = this.#attempts++ === 0;
    const attempt = new AbortController();
    this.#open.add(attempt);
    const timer = this.#clock.after(attemptTimeoutMs, () => attempt.abort());
    const isConnected = await this.#link.dial(attempt.signal).then(
      () => true,
      () => false,
    );
    timer.cancel();
    if (!this.#open.delete(attempt) || !isConnected) return;
    const nowMs = this.#clock.monotonicMs();
    this.cancel();
    this.#nextMs = nowMs + pauseMs.up;
    // If the first attempt works, the path was never down, and the link is probably just backlogged.
    if (!isFirst) this.#link.onRecovered(nowMs - startMs);
  }

  cancel(): void {
    this.#attempts = 0;
    for (const attempt of this.#open) attempt.abort();
    this.#open.clear();
  }
}
