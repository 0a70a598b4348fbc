/**
 * A user's timeout as Node's timers accept it. They fire at once for a delay beyond 24.8 days, and
 * `AbortSignal.timeout` throws for a fraction of a millisecond.
 */
export function timerDelayMs(timeoutMs: number): number {
  return Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1);
}
