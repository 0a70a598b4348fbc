import { setTimeout as sleep } from "node:timers/promises";

export type PollOptions = {
  /** Default 90 seconds. */
  readonly withinMs?: number | undefined;
  /** The pause between attempts. Default 100 ms. */
  readonly everyMs?: number | undefined;
  /** An error of the check ends the wait. By default it counts as "not yet". */
  readonly failsOnError?: boolean | undefined;
};

/**
 * Repeats `check` until it returns something other than `undefined` or `false`, and returns that.
 * @param what completes "timed out waiting for"; a function is called at the timeout
 * @throws after `withinMs`, with the check's last error as the cause
 */
export async function until<T>(
  what: string | (() => string),
  check: () => T | undefined | false | Promise<T | undefined | false>,
  { withinMs = 90_000, everyMs = 100, failsOnError = false }: PollOptions = {},
): Promise<T> {
  let cause: unknown;
  for (const deadline = performance.now() + withinMs; ; await sleep(everyMs)) {
    try {
      const value = await check();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      if (failsOnError) throw error;
      cause = error;
    }
    if (performance.now() > deadline) {
      const subject = typeof what === "string" ? what : what();
      const reason = cause === undefined ? "" : `: ${cause instanceof Error ? cause.message : cause}`;
      throw new Error(`timed out after ${withinMs} ms waiting for ${subject}${reason}`, { cause });
    }
  }
}

/** `until` for assertions: repeats `check` until it does not throw, and returns its result, whatever that is. */
export async function eventually<T>(
  check: () => T | Promise<T>,
  options?: Omit<PollOptions, "failsOnError">,
): Promise<T> {
  const { result } = await until("a check to pass", async () => ({ result: await check() }), options);
  return result;
}
