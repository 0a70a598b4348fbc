import { readFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { readMemoryUsage } from "@quorate/telemetry";
import { loadSystemCalls, type SystemCall } from "./system-calls.js";

let collect: ((options?: { type: "minor" }) => void) | undefined;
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

/** Runs a full collection of this thread's heap, which stops it for about a millisecond per megabyte in use. */
export function collectGarbage(): void {
  if (collect === undefined) {
    // Contexts that are made after the flag was set have the function.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("globalThis.gc") as typeof collect;
    setFlagsFromString("--no-expose-gc");
  }
  collect?.();
  // Another thread frees the dead buffers. The next collection waits for it.
  collect?.({ type: "minor" });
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
