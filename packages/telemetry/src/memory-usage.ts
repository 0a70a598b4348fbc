import { getHeapStatistics } from "node:v8";

/**
 * `process.memoryUsage()`, which throws when the resident size cannot be read: without `/proc`, or
 * without a free file descriptor. That size is then 0, and the others come from V8.
 */
export function readMemoryUsage(): NodeJS.MemoryUsage {
  try {
    return process.memoryUsage();
  } catch {
    const { total_heap_size: heapTotal, used_heap_size: heapUsed, external_memory: external } = getHeapStatistics();
    return { rss: 0, heapTotal, heapUsed, external, arrayBuffers: external };
  }
}
