import { setFlagsFromString } from "node:v8";
import type { Clock, Timer } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { anonymousBytes } from "../ports/process-memory.js";

/** How far the heap and its buffers grow beyond what is live before a full collection. `run-bundled.ts` sets the usual one. */
const heapGrowthPercent = { light: 20, usual: 35, largeValues: 70, snapshot: 150 } as const;

const lookEveryMs = 2000;
const largeBytesPerKey = 2048;
const largeStoreBytes = 64 * 1024 * 1024;
/** The part of the memory limit up to which garbage may take more. `MemoryGuard` begins to reclaim at 0.62. */
const spareUpTo = 0.45;

/** `expectBuffers`: a snapshot is being received, at least until the next look. */
export type HeapGrowth = Timer & Readonly<{ expectBuffers(): void }>;

/**
 * With large values, nearly all garbage is buffers, and the usual growth causes a full collection for
 * every 10 MB that are written: a quarter of all CPU time. This allows more while memory is plentiful.
 * Under writes the full buffers and caches are live, so each percent adds about 1 MB to the peak.
 */
export function adaptHeapGrowth(
  store: Pick<Mvcc, "uncompressedBytes" | "keyCount">,
  limitBytes: number,
  { clock, isLight }: { clock: Clock; isLight(): boolean },
): HeapGrowth {
  let percent: number = heapGrowthPercent.usual;
  let expectsBuffers = false;
  const adapt = (): void => {
    const bytes = store.uncompressedBytes();
    const isLarge = bytes >= largeStoreBytes && bytes >= store.keyCount() * largeBytesPerKey;
    const base = isLight() ? "light" : "usual";
    const load = expectsBuffers ? "snapshot" : isLarge ? "largeValues" : base;
    const wanted = heapGrowthPercent[load !== base && anonymousBytes() < limitBytes * spareUpTo ? load : base];
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`);
    percent = wanted;
  };
  const look = (): void => {
    timer = clock.after(lookEveryMs, look, "coarse");
    adapt();
    expectsBuffers = false;
  };
  let timer = clock.after(lookEveryMs, look, "coarse");
  return {
    cancel: () => timer.cancel(),
    expectBuffers: () => {
      if (expectsBuffers) return;
      expectsBuffers = true;
      adapt();
    },
  };
}
