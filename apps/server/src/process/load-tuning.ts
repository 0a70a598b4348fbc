import process from "node:process";
import { setFlagsFromString } from "node:v8";
import type { Clock, Timer } from "@quorate/common";
import type { Interval } from "./compiler-pause.js";

/** `light` is the usual load of a control plane. Under a `heavy` one, throughput counts. */
export type Load = "light" | "heavy";

/** V8 complains about flags that it does not have. */
const hasGrowthFactor = process.versions.v8.startsWith("13.6.");
const hasThresholds = /^1[34]\.6\./.test(process.versions.v8);

/** The calls of a function after which each compiler optimizes it. V8's defaults are 400 and 3000. */
const thresholds = {
  spare: { maglev: 100, turbofan: 1000 },
  // Without a spare core, the compiler takes its CPU time from requests.
  limited: { maglev: 400, turbofan: 20_000 },
  // Optimizing the write path takes several seconds of such a quota, so it is spread over more requests.
  scarce: { maglev: 4000, turbofan: 20_000 },
};

const lookEveryMs = 500;
/** V8 rejects code that is cached after a flag has changed, so this is later than `run-bundled.ts` saves it. */
const firstLookMs = 700;
/** A light load stays below these rates, apart from a burst such as the start of an API server. */
const light = {
  entries: { perMs: 0.15, burst: 400 },
  cpuMs: { perMs: 0.5, burst: 600 },
  // A member that gets little CPU time is saturated without reaching the other two.
  activeMs: { perMs: 0.8, burst: 4000 },
};
const heavyLastsMs = 15_000;
const spareCoreFromMillicores = 2000;
const scarceBelowMillicores = 200;
/** A smaller limit has no space for larger young generations, nor for TurboFan, which needs up to 30 MB for one function. */
const spareMemoryFromBytes = 192 * 1024 * 1024;

/** Sets when V8 optimizes code, and how it treats young generations, for all threads. */
export function tuneRuntime(load: Load, { millicores, limitBytes }: { millicores: number; limitBytes: number }): void {
  const hasSpace = limitBytes >= spareMemoryFromBytes;
  const hasSpareCore = hasSpace && millicores >= spareCoreFromMillicores;
  const setting = hasSpareCore ? "spare" : millicores >= scarceBelowMillicores ? "limited" : "scarce";
  if (hasGrowthFactor) setFlagsFromString(`--semi-space-growth-factor=${load === "heavy" && hasSpace ? 2 : 1}`);
  // Starts a minor collection after 4 MiB of new buffers.
  if (hasGrowthFactor && !hasSpace) setFlagsFromString("--scavenger-max-new-space-capacity-mb=1");
  if (!hasThresholds) return;
  if (!hasSpace) setFlagsFromString("--no-turbofan");
  setFlagsFromString("--minimum-invocations-after-ic-update=100");
  for (const [compiler, calls] of Object.entries(thresholds[setting]))
    setFlagsFromString(`--invocation-count-for-${compiler}=${calls}`);
}

/** A function that becomes hot during the pause is optimized when it reaches its threshold again. */
export function pauseTurbofan(isPaused: boolean): void {
  // Code that is compiled under --no-turbofan would never be optimized further.
  if (hasThresholds) setFlagsFromString(isPaused ? "--battery-saver-mode" : "--no-battery-saver-mode");
}

/** Totals since any fixed moment. `activeMs` is the elapsed time in which the main thread had work. */
type Work = Readonly<{ entries: number; cpuMs: number; otherCpuMs: number; activeMs: number }>;
type Observer = Readonly<{ work(): Work; changed(load: Load): void; measured(last: Interval): void }>;

export type LoadWatch = Timer & Readonly<{ isLight(): boolean }>;

/** Classifies a member's load, and reports the first result and each change. */
export function watchLoad({ work, changed, measured }: Observer, clock: Clock): LoadWatch {
  let last = { atMs: clock.monotonicMs(), ...work() };
  let heavyUntilMs = Number.NEGATIVE_INFINITY;
  let load: Load | undefined;
  const excess = { entries: 0, cpuMs: 0, activeMs: 0 };
  const look = (): void => {
    timer = clock.after(lookEveryMs, look, "coarse");
    const now = { atMs: clock.monotonicMs(), ...work() };
    for (const name of ["entries", "cpuMs", "activeMs"] as const) {
      const { perMs, burst } = light[name];
      const added = now[name] - last[name] - perMs * (now.atMs - last.atMs);
      excess[name] = Math.min(Math.max(excess[name] + added, 0), burst);
      // The end of a heavy load causes a full collection, so a pause within it does not earn a new burst.
      if (excess[name] === burst || (load === "heavy" && added > 0)) heavyUntilMs = now.atMs + heavyLastsMs;
    }
    measured({
      elapsedMs: now.atMs - last.atMs,
      entries: now.entries - last.entries,
      otherCpuMs: now.otherCpuMs - last.otherCpuMs,
    });
    last = now;
    const next = now.atMs >= heavyUntilMs ? "light" : "heavy";
    if (next !== load) changed(next);
    load = next;
  };
  let timer = clock.after(firstLookMs, look, "coarse");
  return { cancel: () => timer.cancel(), isLight: () => load === "light" };
}
