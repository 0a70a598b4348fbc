import type { Random } from "@quorate/common";

/**
 * Exponential backoff with jitter. The delay doubles with each failed round up to `reconnectMaxMs`. The jitter keeps
 * members that were disconnected together from reconnecting together.
 * @param failedRounds 0 for the first pause.
 */
export function backoffMs(
  failedRounds: number,
  bounds: Readonly<{ reconnectMinMs: number; reconnectMaxMs: number }>,
  random: Random,
): number {
  return withJitter(Math.min(bounds.reconnectMaxMs, bounds.reconnectMinMs * 2 ** Math.min(failedRounds, 30)), random);
}

/** A random duration between half of `ms` and `ms`. */
export function withJitter(ms: number, random: Random): number {
  return random.integer(Math.ceil(ms / 2), Math.ceil(ms));
}
