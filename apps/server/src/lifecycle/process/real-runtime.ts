import { availableParallelism } from "node:os";
import { measureMemory } from "node:vm";
import { collectGarbage, type Logger } from "@quorate/common";
import { bufferBound, containerMemory } from "@quorate/common/internal";
import type { CpuLimit } from "@quorate/core/contract";
import { readMemoryUsage } from "@quorate/telemetry/internal";
import type { Config } from "../../config/config.js";
import { resizeBudget } from "../../config/memory-budget.js";
import { pollText } from "../../ports/poll-text.js";
import { anonymousBytes, reportedAnonymousBytes, trimAllocator } from "../../ports/process-memory.js";
import { loadSystemCalls } from "../../ports/system-calls.js";
import type { ApiThreads } from "../../serving/threads/api-threads.js";
import type { RuntimeHost } from "./runtime.js";
import { flagWriter } from "./v8-flags.js";

type Ports = Readonly<{
  logger: Logger;
  cpuLimit: CpuLimit;
  threads: Pick<ApiThreads, "collectGarbage">;
  onMemoryBudgetChanged(): void;
}>;

/**
 * The `RuntimeHost` of a process that runs only this member. The memory budget in `config` follows the container's
 * limit.
 */
export function realRuntime(config: Config, { logger, cpuLimit, threads, onMemoryBudgetChanged }: Ports): RuntimeHost {
  const container = containerMemory(pollText);
  const millicoresMax = 1000 * availableParallelism();
  const boundYoungBuffers = bufferBound("young");
  const free = (scope: "all" | "all-and-shrink") => (): void => {
    threads.collectGarbage(scope);
    collectGarbage(scope);
    trimAllocator();
  };
  return {
    limits: () => {
      if (resizeBudget(config, container.limitBytes())) {
        onMemoryBudgetChanged();
        logger.info("the memory limit has changed", { "memory-limit-bytes": config.memory.limitBytes });
      }
      return {
        memoryBytes: config.memory.limitBytes,
        millicores: Math.min(cpuLimit.millicores || millicoresMax, millicoresMax),
      };
    },
    cpuMs: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1000;
    },
    activeMs: () => performance.eventLoopUtilization().active,
    cpuWaitMs: () => Number(pollText("/proc/self/schedstat")?.split(" ")[1] ?? 0) / 1e6,
    wasThrottled: () => cpuLimit.throttledShare() > 0,
    usedBytes: anonymousBytes,
    availableBytes: container.availableBytes,
    bufferBytes: () => readMemoryUsage().arrayBuffers,
    // True if the system does not report the process's anonymous memory, so that `usedBytes` is an estimate.
    isEstimated: reportedAnonymousBytes() === undefined,
    apply: flagWriter(),
    reclaim: free("all"),
    shrink: free("all-and-shrink"),
    shrinkInSteps: () => {
      // V8's memory reducer is off, so nothing else shrinks the heaps of the threads that serve clients.
      threads.collectGarbage("all-and-shrink");
      collectGarbage("young");
      trimAllocator();
      // "callAside" runs the native call on another thread, so that it does not block this one.
      void collectInSteps().then(() => trimAllocator("callAside"));
    },
    release: () => trimAllocator("callAside"),
    boundBuffers: () => boundYoungBuffers(config.memory.youngBufferBytes),
  };
}

/** The incremental collection that is in progress. */
let collecting: Promise<unknown> | undefined;
let notifyPressure: (() => Promise<unknown>) | undefined;

/** Runs an incremental full collection that also shrinks the heap. Node does not expose V8's function for that. */
export function collectInSteps(): Promise<unknown> {
  // This resolves after the next full collection. Without the notification, it starts one within 20 s.
  collecting ??= measureMemory().finally(() => {
    collecting = undefined;
  });
  try {
    notifyPressure ??= bindNotification();
  } catch {
    notifyPressure = () => measureMemory({ execution: "eager" }); // This collection does not shrink.
  }
  void notifyPressure();
  return collecting;
}

/** `v8::Isolate::MemoryPressureNotification(kModerate)`. Called from another thread, as V8 permits, it only schedules the work. */
function bindNotification(): () => Promise<unknown> {
  const system = loadSystemCalls();
  const isolate = system.call("uintptr_t _ZN2v87Isolate10GetCurrentEv()")();
  const notify = system.callAside(
    "void _ZN2v87Isolate26MemoryPressureNotificationENS_19MemoryPressureLevelE(uintptr_t, int)",
  );
  return () => notify(isolate, 1).catch(() => {}); // A function without a result is reported as failed.
}
