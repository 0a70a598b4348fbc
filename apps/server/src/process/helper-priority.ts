import { readdirSync, readFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";

/** Added to the nice value of the process. It leaves a thread about a quarter of the usual weight, as the store thread has. */
const niceness = 6;
const nicenessMax = 19;

/**
 * Lets requests have the CPU before V8's helper threads, which compile and collect garbage in the background.
 * A sudden load makes them compile for seconds. It does nothing where Node does not name them, or outside Linux.
 */
export function lowerHelperPriority(): void {
  try {
    const priority = Math.min(getPriority() + niceness, nicenessMax);
    for (const thread of readdirSync("/proc/self/task")) {
      if (nameOf(thread) === "V8Worker") setPriority(Number(thread), priority);
    }
  } catch {
    // A member works at any priority.
  }
}

function nameOf(thread: string): string | undefined {
  try {
    return readFileSync(`/proc/self/task/${thread}/comm`, "utf8").trim();
  } catch {
    return undefined; // The thread has ended.
  }
}
