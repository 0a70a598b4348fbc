import { setTimeout as sleep } from "node:timers/promises";

/** Repeats a check until it neither throws nor returns false. */
export async function until(what: string, check: () => Promise<unknown> | unknown, withinMs = 60_000): Promise<void> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    let cause = "";
    try {
      if ((await check()) !== false) return;
    } catch (error) {
      cause = `: ${error instanceof Error ? error.message : error}`;
    }
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${what}${cause}`);
    await sleep(100);
  }
}
