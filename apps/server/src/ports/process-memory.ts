import { getHeapStatistics } from "node:v8";
import { readMemoryUsage } from "@quorate/telemetry/internal";
import { pollText } from "./poll-text.js";
import { loadSystemCalls } from "./system-calls.js";

/** The bindings of `malloc_trim`: "call" runs it on this thread, and "callAside" on another. */
const trims: Partial<Record<"call" | "callAside", (keptBytes: number) => unknown>> = {};

/** What the runtime, its other threads and SQLite are assumed to take beside the main thread's heap and buffers. */
const estimatedOverheadBytes = 48 * 1024 * 1024;

/** Anonymous memory of this process, swapped pages included. It is estimated where the system does not report it. */
export function anonymousBytes(): number {
  const reported = reportedAnonymousBytes();
  if (reported !== undefined) return reported;
  // The resident size includes mapped files, and in gVisor also pages that were never touched.
  const { total_physical_size: heap, external_memory: buffers } = getHeapStatistics();
  return Math.min(readMemoryUsage().rss || Number.POSITIVE_INFINITY, heap + buffers + estimatedOverheadBytes);
}

/** Undefined outside Linux, in gVisor, and when no file descriptor is left. */
export function reportedAnonymousBytes(): number | undefined {
  const status = pollText("/proc/self/status") ?? "";
  const resident = /RssAnon:\s+(\d+)/.exec(status)?.[1];
  if (resident === undefined) return undefined;
  return 1024 * (Number(resident) + Number(/VmSwap:\s+(\d+)/.exec(status)?.[1] ?? 0));
}

/** Has the C library return its free memory to the system. With `callAside`, another thread does that. */
export function trimAllocator(how: keyof typeof trims = "call"): void {
  try {
    trims[how] ??= loadSystemCalls()[how]("int malloc_trim(size_t kept)");
    trims[how](0);
  } catch {
    trims[how] = () => 0; // only glibc has the function, and needs it
  }
}
