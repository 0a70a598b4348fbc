import { accessSync, constants, statfsSync, statSync } from "node:fs";
import { availableParallelism } from "node:os";
import { type Clock, collectGarbage, type Logger, type Timer } from "@quorate/common";
import { readMemoryUsage } from "@quorate/telemetry";
import type { Config } from "../config/config.js";
import type { MemoryOptions } from "../core/contract/core-options.js";
import { bootstrapFailed, type StartFailure } from "../failure/start-failure.js";
import { reasonOf } from "../failure/system-error.js";
import type { Member } from "../member/member.js";
import { MemoryGuard } from "../ports/memory-guard.js";
import { anonymousBytes, reportedAnonymousBytes, trimAllocator } from "../ports/process-memory.js";
import type { FrontThreads } from "../threads/front-threads.js";
import type { CpuLimit } from "../ports/cpu-limit.js";
import { collectAndShrink, ownMemory, SpareMemory } from "../ports/spare-memory.js";
import { batchBackgroundThreads } from "./batch-threads.js";
import { compilerPause } from "./compiler-pause.js";
import { type Load, type LoadWatch, pauseTurbofan, tuneRuntime, watchLoad } from "./load-tuning.js";

/** The `statfs` types of tmpfs and ramfs, whose files count against the cgroup. */
const memoryFileSystems = [0x01021994, 0x858458f6];
/** Under a lower quota, a collection that stops the main thread can outlast the election timeout. */
const pausesFromMillicores = 500;

/** @returns why the directory of `--block-file-dir` cannot be used. */
export function checkBlockFile({ blockFile: { directory, bytesMax } }: Config): StartFailure | undefined {
  if (directory === undefined || bytesMax === 0) return undefined;
  try {
    if (!statSync(directory).isDirectory()) return bootstrapFailed(`--block-file-dir ${directory} is not a directory`);
    accessSync(directory, constants.W_OK);
    return undefined;
  } catch (error) {
    return bootstrapFailed(`cannot use --block-file-dir ${directory}: ${reasonOf(error)}`);
  }
}

/** The budget as a member takes it. A block file in memory is no larger than the block cache. */
export function memoryOptionsOf({ memory, blockFile }: Config, memberDirectory: string): MemoryOptions {
  const bytesMax = isInMemory(blockFile.directory ?? memberDirectory) ? memory.blockCacheBytes : blockFile.bytesMax;
  return { ...memory, blockFile: { ...blockFile, bytesMax: Math.min(bytesMax, blockFile.bytesMax) } };
}

/** Starts the guard of a member that has its process to itself. */
export function guardMemory(
  config: Config,
  { member, threads }: Readonly<{ member: Member; threads: Pick<FrontThreads, "collectGarbage"> }>,
  ports: { clock: Clock; logger: Logger; cpuLimit?: CpuLimit | undefined },
): MemoryGuard {
  const free = (scope: "all" | "all-and-shrink") => (): void => {
    threads.collectGarbage(scope);
    collectGarbage(scope);
    trimAllocator();
  };
  const mayPause = ports.cpuLimit === undefined || ports.cpuLimit.millicores >= pausesFromMillicores;
  const evict = (): void => member.state.mvcc.evictCaches();
  const memory = {
    usedBytes: anonymousBytes,
    bufferBytes: () => readMemoryUsage().arrayBuffers,
    isEstimated: reportedAnonymousBytes() === undefined,
    activeMs: () => performance.eventLoopUtilization().active,
    reclaim: free("all"),
    shrink: free("all-and-shrink"),
    shrinkInSteps: mayPause ? undefined : freeInSteps,
    evict,
  };
  const guard = new MemoryGuard(config.memory.limitBytes, memory, ports);
  process.on("worker", guard.threadStarts);
  return guard;
}

/** Lets the runtime's settings and the memory of a member that has its process to itself follow its load. */
export function followLoad(
  { state: { mvcc } }: Member,
  { cpuLimit, limitBytes }: { cpuLimit: CpuLimit | undefined; limitBytes: number },
  clock: Clock,
): LoadWatch {
  const work = () => {
    const all = process.cpuUsage();
    const main = process.threadCpuUsage?.() ?? all;
    return {
      entries: mvcc.applied.index,
      cpuMs: (all.user + all.system) / 1000,
      otherCpuMs: (all.user + all.system - main.user - main.system) / 1000,
      activeMs: performance.eventLoopUtilization().active,
    };
  };
  const limits = {
    millicores: Math.min(cpuLimit?.millicores ?? Number.POSITIVE_INFINITY, 1000 * availableParallelism()),
    limitBytes,
  };
  const measured = compilerPause(limits.millicores, pauseTurbofan);
  let batching: Timer | undefined;
  const changed = (next: Load): void => {
    batching ??= batchBackgroundThreads(); // Loading its addon any sooner would delay the start.
    tuneRuntime(next, limits);
  };
  const load = watchLoad({ work, measured, changed }, clock);
  const spare = new SpareMemory(
    { clock, isLight: load.isLight },
    ownMemory(() => mvcc.releasePages()),
  );
  return {
    isLight: load.isLight,
    cancel: () => {
      load.cancel();
      batching?.cancel();
      spare.stop();
    },
  };
}

function freeInSteps(): void {
  collectGarbage("young");
  trimAllocator();
  void collectAndShrink().then(trimAllocator);
}

function isInMemory(directory: string): boolean {
  try {
    return memoryFileSystems.includes(statfsSync(directory).type);
  } catch {
    return false; // opening the database reports what is wrong with its directory
  }
}
