import { setTimeout as sleep } from "node:timers/promises";

/** As `eventually`, for Kubernetes on a busy machine: it waits five minutes, and leaves the CPU to what it waits for. */
export async function until(check: () => Promise<unknown>): Promise<void> {
  for (const end = performance.now() + 300_000; ; await sleep(3000)) {
    try {
      return void (await check());
    } catch (error) {
      if (performance.now() > end) throw error;
    }
  }
}
