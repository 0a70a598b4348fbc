import { getHeapStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";
import { collectGarbage } from "@quorate/common";
import { bufferBound } from "@quorate/common/internal";

const collectEveryBytes = 2 * 1024 * 1024;

const boundYoungBuffers = bufferBound("young");

let unreportedBytes = 0;
/** The memory of this thread's heap and buffers after `releaseGarbage` last collected. */
let releasedToBytes = 0;

/** Counts buffers that a thread reads once and drops, and collects them every few megabytes. */
export function reportGarbage(bytes: number): void {
  unreportedBytes += bytes;
  if (unreportedBytes < collectEveryBytes) return;
  unreportedBytes = 0;
  // The main thread can belong to an application, so it is stopped only if its buffers have really grown.
  if (isMainThread) boundYoungBuffers(4 * collectEveryBytes);
  else collectGarbage("young");
}

/** Collects the buffers that a worker thread's jobs have left behind, once they exceed `bytesMax`. */
export const boundGarbage = bufferBound("all");

/**
 * Returns a worker thread's garbage and free heap pages to the system, if its memory has grown by `bytesMin` since it
 * last did. The first call always does, because a start leaves several megabytes.
 */
export function releaseGarbage(bytesMin: number): void {
  if (threadBytes() - releasedToBytes < bytesMin) return;
  collectGarbage("all-and-shrink");
  releasedToBytes = threadBytes();
}

function threadBytes(): number {
  const { total_physical_size: heap, external_memory: buffers } = getHeapStatistics();
  return heap + buffers;
}
