import { ClientError } from "./client-error.js";

/** Time as the client sees it. Tests pass one of their own. */
export interface Clock {
  /** Milliseconds since an arbitrary start. Never goes back. */
  nowMs(): number;
  /** Runs once, no earlier than asked. A stopped machine may make it very late. */
  after(delayMs: number, run: () => void): { cancel(): void };
}

/** Longest delay that Node's timers keep, 24.8 days. They make one millisecond of anything longer. */
const delayMsMax = 2_147_483_647;

/**
 * The time that is left for a call, as transports take it.
 * @returns undefined for what is not worth a bound: servers written in Node make a millisecond of more than 24.8 days.
 */
export function boundedMs(leftMs: number | undefined): number | undefined {
  return leftMs === undefined || leftMs > delayMsMax ? undefined : Math.max(1, leftMs);
}

/** The clock of this machine. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  after(delayMs, run) {
    const untilMs = performance.now() + delayMs;
    let timer: NodeJS.Timeout;
    const start = (leftMs: number) => {
      if (leftMs > delayMsMax) timer = setTimeout(() => start(untilMs - performance.now()), delayMsMax);
      else timer = setTimeout(run, Math.max(leftMs, 0));
    };
    start(delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Resolves after the delay, or as soon as one of the signals is aborted: the caller looks at the signals. */
export function pause(clock: Clock, delayMs: number, ...signals: (AbortSignal | undefined)[]): Promise<void> {
  return new Promise((resolve) => {
    if (signals.some((signal) => signal?.aborted)) return resolve();
    const timer = clock.after(delayMs, end);
    function end(): void {
      timer.cancel();
      for (const signal of signals) signal?.removeEventListener("abort", end);
      resolve();
    }
    for (const signal of signals) signal?.addEventListener("abort", end, { once: true });
  });
}

/**
 * A time that a caller has given, in milliseconds. `Infinity` is a time without an end, and a negative one is over.
 * @throws ClientError "client/bad-option" for NaN: timers take it for no time, and comparisons for one without an end.
 */
export function checkedMs(name: string, ms: number): number {
  if (typeof ms === "number" && !Number.isNaN(ms)) return ms;
  const found = typeof ms === "number" ? "NaN" : `of type ${typeof ms}`;
  throw new ClientError({
    code: "client/bad-option",
    message: `${name} has to be a number of milliseconds, not ${found}`,
  });
}

/** Waiting times between attempts: doubled from `firstMs` to `maxMs`, each shortened at random by up to half. */
export type Backoff = { readonly firstMs: number; readonly maxMs: number };

/** @param attempt 1 for the wait after the first failure. @param random from 0 to 1. */
export function backoffMs(backoff: Backoff, attempt: number, random: number): number {
  const whole = Math.min(backoff.maxMs, backoff.firstMs * 2 ** Math.min(attempt - 1, 30));
  return whole * (1 - random / 2);
}
