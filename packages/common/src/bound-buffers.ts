import process from "node:process";
import { collectGarbage } from "./collect-garbage.js";

/**
 * Bounds the unused buffers of the calling thread, which V8 lets grow by 64 MB between two collections.
 * @returns a function to call between units of work. It collects if the buffers have grown by `bytesMax` since they
 * were smallest, and returns by how many bytes they may still grow.
 */
export function bufferBound(scope: "young" | "all"): (bytesMax: number) => number {
  let liveBytes = Number.POSITIVE_INFINITY;
  return (bytesMax) => {
    const bytes = bufferBytes();
    liveBytes = Math.min(liveBytes, bytes);
    if (bytes - liveBytes < bytesMax) return bytesMax - (bytes - liveBytes);
    collectGarbage(scope);
    liveBytes = bufferBytes();
    return bytesMax;
  };
}

const bufferBytes = (): number => process.getBuiltinModule("node:v8").getHeapStatistics().external_memory;
