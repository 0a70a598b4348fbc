import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";

const collectEveryBytes = 4 * 1024 * 1024;

let unreportedBytes = 0;
let collect: ((options: { type: "minor" }) => void) | undefined;

/**
 * Counts buffers that a worker thread reads once and drops, and collects them every few megabytes.
 * They lie outside the heap, so V8 would let 64 MB or more of them pile up in each thread.
 */
export function noteGarbage(bytes: number): void {
  unreportedBytes += bytes;
  if (unreportedBytes < collectEveryBytes || isMainThread) return;
  unreportedBytes = 0;
  if (collect === undefined) {
    // Another thread may reset the flag in between; then the next call tries again.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("globalThis.gc") as typeof collect;
    setFlagsFromString("--no-expose-gc");
  }
  collect?.({ type: "minor" });
}
