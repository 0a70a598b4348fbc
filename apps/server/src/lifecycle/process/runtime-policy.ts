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
  /**
   * The container's CPU quota has run out within the last minute. A shorter time would not do, because a pause is
   * reported for some seconds, and a collection that is taken for the end of a load would cause the next one.
   */
  wasThrottled: boolean;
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
  /** Set only at the start: the number of calls after which TurboFan optimizes a function. */
  turbofanCalls: number;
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
  /** The main thread has waited for a CPU for much of the time since the last sample. */
  isShortOfCpu: boolean;
  state: PolicyState;
}>;

type PolicyState = Readonly<{
  last: LoadSample;
  /** A leaky bucket for each of `loadLimits`: the work that has exceeded its rate. */
  excess: readonly number[];
  /** The load is more than light until the first of these times, and heavy until the second. */
  busyUntilMs: number;
  heavyUntilMs: number;
  /** Consecutive samples in which the member was starved, or short of CPU time. */
  starvedSamples: number;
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

/**
 * The rates above which a load is moderate or heavy, apart from a burst such as the start of an API server. A moderate
 * load gets fewer collections, and a heavy one also keeps its caches and free memory.
 */
const loadLimits = [
  { of: "entries", perMs: 0.15, burst: 400, isHeavy: false },
  { of: "entries", perMs: 0.5, burst: 400, isHeavy: true },
  { of: "cpuMs", perMs: 0.5, burst: 600, isHeavy: true },
  // A member that gets little CPU time is saturated without reaching the other rates.
  { of: "activeMs", perMs: 0.8, burst: 4000, isHeavy: true },
] as const;
const loadLastsMs = 15_000;
/** TurboFan needs up to 40 MB in each of two threads. Without CPU time to spare, it runs in one of `starvedEvery` samples. */
const turbofan = { bytes: 96 * mebibyte, starvedEvery: 8 };
/** A member is short of CPU time while its main thread waits for a CPU for more than this share of the time. */
const waitShareMax = 0.2;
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
  const isBusy = sample.atMs < next.busyUntilMs;
  const hasSpace = limits.memoryBytes >= spareMemoryFromBytes;
  const fitsTurbofan = hasSpace && sample.usedBytes + turbofan.bytes <= limits.memoryBytes;
  const settings = {
    // V8's default is 3,000 calls. Without a spare core, the compiler takes its CPU time from requests.
    turbofanCalls: hasSpace && limits.millicores >= 2000 ? 1000 : 20_000,
    heapGrowthPercent: heapGrowthOf(limits, phase, sample, isBusy),
    growsYoungGeneration: hasSpace && (isBusy || phase !== "running"),
    runsTurbofan: fitsTurbofan && (phase === "opening" || next.starvedSamples % turbofan.starvedEvery === 0),
    defersCompilers: next.pausedSamples % compileEveryWhenPaused !== 0,
    collectsInSteps: limits.millicores < 500,
  };
  // Memory is given back at intervals, unless the load is heavy.
  const isDue = phase === "running" && sample.atMs >= Math.max(next.heavyUntilMs, next.releaseAtMs);
  const isShortOfCpu = waitsForCpu(state?.last ?? sample, sample);
  return { settings, isShortOfCpu, ...(isDue ? decideRelease(next, sample) : { action: "none", state: next }) };
}

function waitsForCpu(last: LoadSample, sample: LoadSample): boolean {
  return sample.cpuWaitMs - last.cpuWaitMs > waitShareMax * (sample.atMs - last.atMs);
}

function initialState(last: LoadSample): PolicyState {
  return {
    last,
    excess: [],
    busyUntilMs: last.atMs,
    heavyUntilMs: last.atMs,
    starvedSamples: 0,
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
  const next = { ...state, last: sample, excess: [...state.excess] };
  next.starvedSamples = sample.isStarved === true || waitsForCpu(last, sample) ? state.starvedSamples + 1 : 0;
  next.pausedSamples = sample.wasPaused === true && !sample.wasThrottled ? state.pausedSamples + 1 : 0;
  // Frequent collections and emptied caches would take the little time that such a member has.
  const untilMs = sample.atMs + loadLastsMs;
  if (next.pausedSamples > 1) next.heavyUntilMs = next.busyUntilMs = next.collectAtMs = untilMs;
  for (const [at, { of, perMs, burst, isHeavy }] of loadLimits.entries()) {
    const added = sample[of] - last[of] - perMs * (sample.atMs - last.atMs);
    next.excess[at] = Math.min(Math.max((state.excess[at] ?? 0) + added, 0), burst);
    // The end of a load causes a full collection, so a pause within it does not earn a new burst.
    const continues = added > 0 && last.atMs < (isHeavy ? state.heavyUntilMs : state.busyUntilMs);
    if (next.excess[at] < burst && !continues) continue;
    next.busyUntilMs = next.collectAtMs = untilMs;
    if (isHeavy) next.heavyUntilMs = untilMs;
  }
  return next;
}

function heapGrowthOf({ memoryBytes }: RuntimeLimits, phase: Phase, sample: LoadSample, isBusy: boolean): number {
  if (sample.usedBytes < memoryBytes * lowUsageFraction) {
    // Nearly all garbage is buffers then, and 35% would cause a full collection for every 10 MB of them.
    if (phase === "receiving-snapshot") return 150;
    if (sample.bytesPerKey >= 2048) return 70;
  }
  // More frequent collections save memory only where there is CPU time for them.
  return isBusy || phase !== "running" || sample.wasThrottled ? 35 : 20;
}

function decideRelease(state: PolicyState, sample: LoadSample): Pick<Decision, "action" | "state"> {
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
