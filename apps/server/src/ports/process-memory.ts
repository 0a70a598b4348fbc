import { readFileSync } from "node:fs";
import { readMemoryUsage } from "@quorate/telemetry";
import { loadSystemCalls, type SystemCall } from "./system-calls.js";

let trim: SystemCall | undefined;

/** Anonymous memory of this process, swapped pages included. Without /proc, its resident size. */
export function anonymousBytes(): number {
  try {
    const status = readFileSync("/proc/self/status", "latin1");
    const kibibytes = (pattern: RegExp): number => Number(pattern.exec(status)?.[1] ?? 0);
    const found = kibibytes(/RssAnon:\s+(\d+)/) + kibibytes(/VmSwap:\s+(\d+)/);
    if (found > 0) return found * 1024;
  } catch {
    // Not Linux, or no file descriptor is left.
  }
  return readMemoryUsage().rss;
}

/** Has the C library return its free memory to the system. */
export function trimAllocator(): void {
  try {
    trim ??= loadSystemCalls().call("int malloc_trim(size_t kept)");
    trim(0);
  } catch {
    trim = () => 0; // only glibc has the function, and needs it
  }
}
