import { ClientError } from "./client-error.js";

/** Time as the client sees it. Tests pass one of their own. */
export interface Clock {
  /** Milliseconds since an arbitrary start. Never goes back. */
  nowMs(): number;
  /** Runs once, no earlier than asked. A stopped machine may make it very late. */
  after(delayMs: number, run: () => void): { cancel(): void };
}

/** The longest delay of Node's timers, 24.8 days. They treat a longer one as one millisecond. */
const delayMsMax = 2_147_483_647;

/**
 * Converts the remaining time of a call to a timeout for the transport.
 * @returns undefined above 24.8 days, which servers written in Node would treat as one millisecond.
 */
export function boundedMs(remainingMs: number | undefined): number | undefined {
  return remainingMs === undefined || remainingMs > delayMsMax ? undefined : Math.max(1, remainingMs);
}

/** The clock of this machine. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  after(delayMs, run) {
    const untilMs = performance.now() + delayMs;
    let timer: NodeJS.Timeout;
    const start = (remainingMs: number) => {
      if (remainingMs > delayMsMax) timer = setTimeout(() => start(untilMs - performance.now()), delayMsMax);
      else timer = setTimeout(run, Math.max(remainingMs, 0));
    };
    start(delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Resolves after the delay, or as soon as one of the signals is aborted. It never rejects. */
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
 * Validates a duration in milliseconds. `Infinity` means no limit, and a negative one has already expired.
 * @throws ClientError "client/bad-option" for NaN, which timers would treat as zero and comparisons as infinite.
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
  const baseMs = Math.min(backoff.maxMs, backoff.firstMs * 2 ** Math.min(attempt - 1, 30));
  return baseMs * (1 - random / 2);
}
