import { readlinkSync } from "node:fs";
import { setPriority } from "node:os";

/** Weight of the thread against others that want the processor: about a quarter of theirs. */
const niceness = 6;

/**
 * Lowers the priority of the calling thread on Linux, and does nothing elsewhere.
 * @deprecated Under a CPU limit this starves every thread that waits for the caller. The store's threads do not use it.
 */
export function lowerThreadPriority(): void {
  try {
    const thread = Number(readlinkSync("/proc/thread-self").split("/").at(-1));
    if (Number.isInteger(thread)) setPriority(thread, niceness);
  } catch {
    // Not Linux, or not allowed: it is a courtesy.
  }
}
