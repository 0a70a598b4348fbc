import process from "node:process";

let gcFunction: ((options?: { type: "minor" | "major"; flavor?: "last-resort" }) => void) | undefined;

/**
 * Collects the garbage of the calling thread, and with it the buffers that only garbage refers to.
 * Buffers lie outside the heap, so V8 lets 64 MB or more of them accumulate in each thread.
 * @param scope `all` stops the thread for about a millisecond per megabyte of heap in use.
 * `all-and-shrink` takes two or three times as long, and also returns the heap's free pages, which V8 otherwise keeps.
 */
export function collectGarbage(scope: "young" | "all" | "all-and-shrink"): void {
  gcFunction ??= findExposedGc();
  if (gcFunction === undefined) {
    // Contexts that are created after the flag was set have the function. Another thread may
    // reset the flag in between; then the next call tries again.
    const { setFlagsFromString } = process.getBuiltinModule("node:v8");
    setFlagsFromString("--expose-gc");
    gcFunction = findExposedGc();
    setFlagsFromString("--no-expose-gc");
  }
  if (scope === "all") gcFunction?.();
  if (scope === "all-and-shrink") gcFunction?.({ type: "major", flavor: "last-resort" });
  // After a full collection, a background thread frees the buffers. A minor collection waits for that thread.
  gcFunction?.({ type: "minor" });
}

/** Returns V8's `gc` function if `--expose-gc` is set. */
function findExposedGc(): typeof gcFunction {
  return globalThis.gc ?? process.getBuiltinModule("node:vm").runInNewContext("globalThis.gc");
}
