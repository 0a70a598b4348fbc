import { readlinkSync } from "node:fs";
import { setPriority } from "node:os";

/** Gives the thread about a quarter of the scheduling weight of a normal one. */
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
    // This is not Linux, or it is not permitted. The priority is optional.
  }
}
