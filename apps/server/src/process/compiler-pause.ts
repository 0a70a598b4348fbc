/** What has happened in `elapsedMs`: applied entries, and the CPU time of all threads but the main one. */
export type Interval = Readonly<{ elapsedMs: number; entries: number; otherCpuMs: number }>;

/** From this rate on, optimized code repays its compilation within seconds. */
const manyEntriesPerMs = 0.4;
/** A pause ends only this far below the use at which it begins, since that included the compiler's own. */
const endsBelowCores = 0.25;
/** Work that lasts longer is worth optimizing in any case. */
const pauseMsMax = 30_000;

/**
 * Pauses V8's slowest compiler while other threads leave it no core, as during a large list or a snapshot.
 * It would delay every request then. Its threads cannot have a lower priority, because they also collect garbage.
 * @returns the function to call after each interval.
 */
export function compilerPause(millicores: number, setPaused: (isPaused: boolean) => void): (last: Interval) => void {
  // The main thread may need one core, and the compiler half of one.
  const otherCoresMax = Math.max(millicores / 1000 - 1.5, 0.5);
  let busyMs = 0;
  let wasPaused = false;
  return ({ elapsedMs, entries, otherCpuMs }) => {
    const busyFromCores = busyMs > 0 ? otherCoresMax - endsBelowCores : otherCoresMax;
    const isBusy = otherCpuMs > busyFromCores * elapsedMs && entries < manyEntriesPerMs * elapsedMs;
    busyMs = isBusy ? busyMs + elapsedMs : 0;
    const isPaused = isBusy && busyMs <= pauseMsMax;
    if (isPaused !== wasPaused) setPaused(isPaused);
    wasPaused = isPaused;
  };
}
