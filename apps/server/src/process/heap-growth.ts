import { setFlagsFromString } from "node:v8";
import type { Clock, Timer } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { anonymousBytes } from "../ports/process-memory.js";

/** How far the heap and its buffers grow beyond what is live before a full collection. `run-bundled.ts` sets the usual one. */
const heapGrowthPercent = { usual: 35, largeValues: 150 } as const;

const lookEveryMs = 2000;
const largeBytesPerKey = 2048;
const largeStoreBytes = 64 * 1024 * 1024;
/** The part of the memory limit up to which garbage may take more. `MemoryGuard` begins to reclaim at 0.62. */
const spareUpTo = 0.45;

/** `expectBuffers`: the store is treated as one with large values until the next look. */
export type HeapGrowth = Timer & Readonly<{ expectBuffers(): void }>;

/**
 * With large values, nearly all garbage is buffers, and the usual growth causes a full collection for
 * every 10 MB that are written: a quarter of all CPU time. This allows more while memory is plentiful.
 */
export function adaptHeapGrowth(
  store: Pick<Mvcc, "uncompressedBytes" | "keyCount">,
  limitBytes: number,
  clock: Clock,
): HeapGrowth {
  let percent: number = heapGrowthPercent.usual;
  let expectsBuffers = false;
  const adapt = (): void => {
    const bytes = store.uncompressedBytes();
    const isLarge = expectsBuffers || (bytes >= largeStoreBytes && bytes >= store.keyCount() * largeBytesPerKey);
    const wanted = heapGrowthPercent[isLarge && anonymousBytes() < limitBytes * spareUpTo ? "largeValues" : "usual"];
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`);
    percent = wanted;
  };
  const look = (): void => {
    timer = clock.after(lookEveryMs, look);
    adapt();
    expectsBuffers = false;
  };
  let timer = clock.after(lookEveryMs, look);
  return {
    cancel: () => timer.cancel(),
    expectBuffers: () => {
      if (expectsBuffers) return;
      expectsBuffers = true;
      adapt();
    },
  };
}
