import { readdirSync } from "node:fs";
import process from "node:process";
import type { Worker } from "node:worker_threads";
import type { Clock, Timer } from "@quorate/common";
import { readText } from "@quorate/common/internal";
import { loadSystemCalls } from "../../ports/system-calls.js";

/** V8's helpers and the store's threads. */
const backgroundName = /^(node-V8Worker|mvcc-)/;
/** SCHED_OTHER and SCHED_BATCH. */
const policies = { normal: 0, batch: 3 };

/**
 * Tells Linux that background threads, also later ones, need not interrupt a request when they wake up.
 * Their priority, and so their share of the CPU, stays the same: they cannot starve.
 */
export function useBatchSchedulingForBackgroundThreads(clock: Clock): Timer {
  const started = (worker: Worker): void => void worker.once("online", setPolicies);
  process.on("worker", started);
  const timer = clock.after(700, setPolicies, "coarse"); // Loading the addon at once would delay the start.
  return {
    cancel: () => {
      timer.cancel();
      process.off("worker", started);
    },
  };
}

function declareCalls() {
  const system = loadSystemCalls();
  return {
    policyOf: system.call("int sched_getscheduler(int thread)"),
    setPolicy: system.call("int sched_setscheduler(int thread, int policy, const void *parameters)"),
  };
}

let calls: ReturnType<typeof declareCalls> | undefined;

function setPolicies(): void {
  try {
    // Load the addon even if there are no such threads: an upgrade may remove its files before another use.
    calls ??= declareCalls();
    for (const thread of readdirSync("/proc/self/task").map(Number)) {
      if (!backgroundName.test(readText(`/proc/self/task/${thread}/comm`) ?? "")) continue;
      // A policy that the operator has chosen stays.
      if (calls.policyOf(thread) === policies.normal) calls.setPolicy(thread, policies.batch, Buffer.alloc(4));
    }
  } catch {
    // This is not Linux, or the optional addon is missing. Only latency on saturated CPUs depends on it.
  }
}
