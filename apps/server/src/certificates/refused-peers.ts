import type { Clock } from "@quorate/common";
import { isCertificateError } from "@quorate/core/peers";

/** A peer that is refused tries again within a few seconds. */
const keptMs = 15_000;
const reasonLengthMax = 500;

type Refusal = Readonly<{ address: string; reason: string }>;

/**
 * Remembers the last certificate that the peer port has refused. The peer itself sees only a closed connection, and
 * the port does not learn which member was calling.
 */
export class RefusedPeers {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #last: Readonly<{ refusal: Refusal; atMs: number }> | undefined;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  readonly record = ({ address, reason }: Refusal): void => {
    if (!isCertificateError(reason)) return;
    this.#last = { refusal: { address, reason: reason.slice(0, reasonLengthMax) }, atMs: this.#clock.monotonicMs() };
  };

  latest(): Refusal | undefined {
    const last = this.#last;
    return last !== undefined && this.#clock.monotonicMs() - last.atMs < keptMs ? last.refusal : undefined;
  }
}
