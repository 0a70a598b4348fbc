import type { Clock } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";

/** Pauses between attempts: while the path is down, and after it was found to work. */
const pauseMs = { down: 300, up: 2000 };
/** Also bounds the attempts that are open at once. */
const attemptMs = 1500;

type Link = Readonly<{
  /** @throws for a URL or a certificate that cannot be used. */
  open(): CallChannel;
  /** Resolves to whether the peer has answered. */
  probe(client: CallChannel, timeoutMs: number): Promise<boolean>;
  /** A new connection has worked after one that did not. */
  returned(tookMs: number): void;
}>;

/**
 * Tries new connections to a silent peer. TCP doubles its pauses while packets are lost, so an existing connection
 * or attempt can stay silent for seconds after the network has returned.
 */
export class PathCheck {
  readonly #link: Link;
  readonly #clock: Clock;
  readonly #open = new Set<CallChannel>();
  #nextMs = Number.NEGATIVE_INFINITY;
  #attempts = 0;

  constructor(link: Link, ports: { clock: Clock }) {
    this.#link = link;
    this.#clock = ports.clock;
  }

  /** Makes an attempt if one is due. Never rejects. */
  async run(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    if (startMs < this.#nextMs) return;
    if (startMs > this.#nextMs + attemptMs) this.#attempts = 0;
    this.#nextMs = startMs + pauseMs.down;
    const isFirst = this.#attempts++ === 0;
    let client: CallChannel;
    try {
      client = this.#link.open();
    } catch {
      return; // The link's own attempts report that.
    }
    this.#open.add(client);
    const timer = this.#clock.after(attemptMs, () => client.close());
    const isAnswered = await this.#link.probe(client, attemptMs);
    timer.cancel();
    client.close();
    if (!this.#open.delete(client) || !isAnswered) return;
    const nowMs = this.#clock.monotonicMs();
    this.cancel();
    this.#nextMs = nowMs + pauseMs.up;
    // If the first attempt works, the path was never down, and the link is probably just backlogged.
    if (!isFirst) this.#link.returned(nowMs - startMs);
  }

  cancel(): void {
    this.#attempts = 0;
    for (const client of this.#open) client.close();
    this.#open.clear();
  }
}
