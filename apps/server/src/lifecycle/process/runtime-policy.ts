// Decides how V8 and the allocator are tuned, as a pure function of the resource limits and of periodic load samples. A
// light load favors a small footprint, and a heavy one favors throughput. Decision 0061 gives the reasons.

const mebibyte = 1024 * 1024;

export type RuntimeLimits = Readonly<{ memoryBytes: number; millicores: number }>;

/**
 * `entries` (applied log entries) and the durations are cumulative, so only their differences between samples matter.
 */
export type LoadSample = Readonly<{
  atMs: number;
  entries: number;
  cpuMs: number;
  /** How long the main thread has had work, and how long it has waited for a CPU. */
  activeMs: number;
  cpuWaitMs: number;
  /** The container's CPU quota is slowing the process down. */
  isThrottled: boolean;
  /** The process is often stopped, as by its host. The kernel does not count that as a wait. */
  isStarved?: boolean;
  /** The process has just been stopped for a quarter of a second or more. */
  wasPaused?: boolean;
  usedBytes: number;
  /** Includes unused buffers that have not been collected yet. It is costly, and few decisions need it. */
  bufferBytes(): number;
  /** The average size of a key with its history; 0 in a small store. */
  bytesPerKey: number;
}>;

/** "opening" includes the replay of the log. */
export type Phase = "opening" | "receiving-snapshot" | "running";

export type RuntimeSettings = Readonly<{
  /** Set only at the start: the call counts at which a function is optimized. */
  fixed: Readonly<{ maglevCalls: number; turbofanCalls: number }>;
  /** How far the heap and its buffers grow beyond what is live before a full collection. */
  heapGrowthPercent: number;
  growsYoungGeneration: boolean;
  runsTurbofan: boolean;
  /** Neither Maglev nor TurboFan starts on another function. */
  defersCompilers: boolean;
  /**
   * Whether the memory guard, which frees memory near the limit, collects incrementally. A full pause could outlast the
   * election timeout.
   */
  collectsInSteps: boolean;
}>;

export type Decision = Readonly<{
  settings: RuntimeSettings;
  /** `release` returns caches and free memory to the system. `collect` also runs a full collection, in steps. */
  action: "none" | "release" | "collect";
  state: PolicyState;
}>;

type PolicyState = Readonly<{
  last: LoadSample;
  /** A leaky bucket for each rate of `lightLoad`: the work that has exceeded it. */
  excess: Readonly<Record<keyof typeof lightLoad, number>>;
  /** The load counts as heavy until this time. */
  heavyUntilMs: number;
  /** Consecutive samples in which the main thread has waited for a CPU. */
  contendedSamples: number;
  /** Consecutive samples after a long pause that no CPU limit explains. */
  pausedSamples: number;
  /** When the next full collection and the next release of memory are due, and until when releases are repeated. */
  collectAtMs: number;
  releaseAtMs: number;
  releaseUntilMs: number;
  /** The lowest memory use since it last grew, and the lowest buffer use since the last collection. */
  baselineBytes: number;
  neededBufferBytes: number;
}>;

/** A light load stays below these rates, apart from a burst such as the start of an API server. */
const lightLoad = {
  entries: { perMs: 0.15, burst: 400 },
  cpuMs: { perMs: 0.5, burst: 600 },
  // A member that gets little CPU time is saturated without reaching the other two.
  activeMs: { perMs: 0.8, burst: 4000 },
};
const heavyLastsMs = 15_000;
/**
 * TurboFan needs up to 40 MB in each of two threads, and would take half of a saturated CPU. So while the main thread
 * waits for a CPU, TurboFan is enabled only in one of `contendedEvery` samples.
 */
const turbofan = { bytes: 96 * mebibyte, waitShareMax: 0.2, contendedEvery: 8 };
/**
 * If the process is paused repeatedly, the compilers would take as much time as the requests. They then run only in
 * one of this many samples, which still optimizes the functions that are called often.
 */
const compileEveryWhenPaused = 15;
/** A start leaves as much garbage as a heavy load. It is collected after this time, when clients have reconnected. */
const collectAfterStartMs = 60_000;
const garbageBytesMin = 64 * mebibyte;
/** Releasing is repeated, because V8 frees its part only at later collections. */
const release = { grownBytesMin: 2 * mebibyte, everyMs: 5000, lastsMs: 40_000 };
/** A smaller limit has no space for larger young generations. */
const spareMemoryFromBytes = 192 * mebibyte;
/** Below this fraction of the limit, the heap may grow faster. It is well below the memory guard's first threshold. */
const lowUsageFraction = 0.45;

/** @param state the state that the previous decision returned, or undefined for the first. */
export function decideRuntime(limits: RuntimeLimits, phase: Phase, sample: LoadSample, state?: PolicyState): Decision {
  const next = withLoad(state ?? initialState(sample), sample);
  const isHeavy = sample.atMs < next.heavyUntilMs;
  const hasSpace = limits.memoryBytes >= spareMemoryFromBytes;
  const fitsTurbofan = hasSpace && sample.usedBytes + turbofan.bytes <= limits.memoryBytes;
  // V8's defaults are 400 and 3,000 calls. Without a spare core, a compiler takes its CPU time from requests.
  const maglevCalls = limits.millicores >= 200 ? 400 : 4000;
  const turbofanCalls = hasSpace && limits.millicores >= 2000 ? 1000 : 20_000;
  const settings = {
    fixed: { maglevCalls, turbofanCalls },
    heapGrowthPercent: heapGrowthOf(limits, phase, sample, isHeavy),
    growsYoungGeneration: hasSpace && (isHeavy || phase !== "running"),
    runsTurbofan: fitsTurbofan && (phase === "opening" || next.contendedSamples % turbofan.contendedEvery === 0),
    defersCompilers: next.pausedSamples % compileEveryWhenPaused !== 0,
    collectsInSteps: limits.millicores < 500,
  };
  // Memory is given back only under a light load, and at intervals.
  const isDue = phase === "running" && !isHeavy && sample.atMs >= next.releaseAtMs;
  return { settings, ...(isDue ? decideRelease(next, sample) : { action: "none", state: next }) };
}

function initialState(last: LoadSample): PolicyState {
  return {
    last,
    excess: { entries: 0, cpuMs: 0, activeMs: 0 },
    heavyUntilMs: last.atMs,
    contendedSamples: 0,
    pausedSamples: 0,
    collectAtMs: last.atMs + collectAfterStartMs,
    releaseAtMs: last.atMs + release.everyMs,
    releaseUntilMs: last.atMs,
    baselineBytes: 0,
    neededBufferBytes: 0,
  };
}

function withLoad(state: PolicyState, sample: LoadSample): PolicyState {
  const { last } = state;
  const next = { ...state, last: sample, excess: { ...state.excess } };
  const isContended = sample.cpuWaitMs - last.cpuWaitMs > turbofan.waitShareMax * (sample.atMs - last.atMs);
  next.contendedSamples = isContended || sample.isStarved === true ? state.contendedSamples + 1 : 0;
  next.pausedSamples = sample.wasPaused === true && !sample.isThrottled ? state.pausedSamples + 1 : 0;
  // Frequent collections and emptied caches would take the little time that such a member has.
  if (next.pausedSamples > 1) next.heavyUntilMs = next.collectAtMs = sample.atMs + heavyLastsMs;
  for (const name of ["entries", "cpuMs", "activeMs"] as const) {
    const { perMs, burst } = lightLoad[name];
    const added = sample[name] - last[name] - perMs * (sample.atMs - last.atMs);
    next.excess[name] = Math.min(Math.max(next.excess[name] + added, 0), burst);
    // The end of a heavy load causes a full collection, so a pause within it does not earn a new burst.
    if (next.excess[name] === burst || (last.atMs < state.heavyUntilMs && added > 0))
      next.heavyUntilMs = next.collectAtMs = sample.atMs + heavyLastsMs;
  }
  return next;
}

function heapGrowthOf({ memoryBytes }: RuntimeLimits, phase: Phase, sample: LoadSample, isHeavy: boolean): number {
  if (sample.usedBytes < memoryBytes * lowUsageFraction) {
    // Nearly all garbage is buffers then, and 35% would cause a full collection for every 10 MB of them.
    if (phase === "receiving-snapshot") return 150;
    if (sample.bytesPerKey >= 2048) return 70;
  }
  // More frequent collections save memory only where there is CPU time for them.
  return isHeavy || phase !== "running" || sample.isThrottled ? 35 : 20;
}

function decideRelease(state: PolicyState, sample: LoadSample): Omit<Decision, "settings"> {
  const { atMs, usedBytes } = sample;
  const bufferBytes = sample.bufferBytes();
  const hasGarbage = atMs >= state.collectAtMs || bufferBytes - state.neededBufferBytes >= garbageBytesMin;
  const hasGrown = usedBytes - state.baselineBytes >= release.grownBytesMin;
  const releaseUntilMs = hasGarbage || hasGrown ? atMs + release.lastsMs : state.releaseUntilMs;
  return {
    action: hasGarbage ? "collect" : atMs < releaseUntilMs ? "release" : "none",
    state: {
      ...state,
      collectAtMs: hasGarbage ? Number.POSITIVE_INFINITY : state.collectAtMs,
      releaseAtMs: atMs + release.everyMs,
      releaseUntilMs,
      baselineBytes: hasGrown ? usedBytes : Math.min(state.baselineBytes, usedBytes),
      neededBufferBytes: hasGarbage ? bufferBytes : Math.min(state.neededBufferBytes, bufferBytes),
    },
  };
}
