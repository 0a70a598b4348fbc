import process from "node:process";
import { setFlagsFromString } from "node:v8";
import type { Clock, Timer } from "@quorate/common";

/**
 * `light`: the usual load of a control plane, under which optimizing code costs more than it saves.
 * `heavy`: throughput counts. `heavy-limited`: the same, but the compiler would take its CPU time from requests.
 */
export type Load = "light" | "heavy" | "heavy-limited";

/** V8 complains about flags that it does not have. */
const hasGrowthFactor = process.versions.v8.startsWith("13.6.");
const hasThresholds = /^1[34]\.6\./.test(process.versions.v8);

/** The middle column has V8's defaults. */
const thresholds: Readonly<Record<string, Readonly<Record<Load, number>>>> = {
  "invocation-count-for-maglev": { light: 1000, "heavy-limited": 400, heavy: 100 },
  "invocation-count-for-turbofan": { light: 20_000, "heavy-limited": 3000, heavy: 1000 },
  "minimum-invocations-after-ic-update": { light: 500, "heavy-limited": 500, heavy: 100 },
};

const lookEveryMs = 250;
/** V8 rejects code that is cached after a flag has changed, so this is later than `run-bundled.ts` saves it. */
const firstLookMs = 700;
/** A light load stays below these rates, apart from a burst such as the start of an API server. */
const light = {
  entries: { perMs: 0.2, burst: 400 },
  cpuMs: { perMs: 0.5, burst: 600 },
  // A member that gets little CPU time is saturated without reaching the other two.
  activeMs: { perMs: 0.8, burst: 4000 },
};
const heavyLastsMs = 15_000;
const spareCoreFromMillicores = 1500;

/** Sets when V8 optimizes code, and how it treats young generations, for all threads. */
export function tuneRuntime(load: Load): void {
  // A parallel minor collection takes more CPU time, and waits for helper threads that may be throttled.
  setFlagsFromString(load === "heavy" ? "--parallel-scavenge" : "--no-parallel-scavenge");
  if (hasGrowthFactor) setFlagsFromString(`--semi-space-growth-factor=${load === "light" ? 1 : 2}`);
  if (hasThresholds)
    for (const [name, values] of Object.entries(thresholds)) setFlagsFromString(`--${name}=${values[load]}`);
}

/** Totals since any fixed moment. `activeMs` is the elapsed time in which the main thread had work. */
type Work = Readonly<{ entries: number; cpuMs: number; activeMs: number }>;

export type LoadWatch = Timer & Readonly<{ isLight(): boolean }>;

/** Classifies a member's load, and reports the first result and each change. */
export function watchLoad(
  { work, millicores, changed }: { work(): Work; millicores: number; changed(load: Load): void },
  clock: Clock,
): LoadWatch {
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
      if (excess[name] === burst) heavyUntilMs = now.atMs + heavyLastsMs;
    }
    last = now;
    const next = now.atMs >= heavyUntilMs ? "light" : millicores >= spareCoreFromMillicores ? "heavy" : "heavy-limited";
    if (next !== load) changed(next);
    load = next;
  };
  let timer = clock.after(firstLookMs, look, "coarse");
  return { cancel: () => timer.cancel(), isLight: () => load === "light" };
}
