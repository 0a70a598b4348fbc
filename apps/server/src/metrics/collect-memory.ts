import type { Metrics } from "@quorate/telemetry";
import { type CounterCell, type Family, type GaugeCell, readMemoryUsage } from "@quorate/telemetry/internal";
import type { MemoryBudget } from "../config/memory-budget.js";
import type { Member } from "../member/member.js";
import type { MemoryGuard } from "../ports/memory-guard.js";
import { anonymousBytes } from "../ports/process-memory.js";
import { createDeltaTracker } from "./count-calls.js";

type MemorySources = Readonly<{
  budget: MemoryBudget;
  member: Member;
  /** Monitors the memory use of the process against the budget. */
  guard: MemoryGuard | undefined;
  /** The bytes that client connections hold in requests, and in responses that are not sent yet. */
  transport(): Readonly<{ requestBytes: number; unsentBytes: number }>;
}>;

/** Exports the memory budget, and what each consumer uses of it. `metrics.own` registers a metric that etcd lacks. */
export function collectMemory(metrics: Metrics, { budget, member, guard, transport }: MemorySources): void {
  const gauge = (name: string, help: string, labels: readonly string[] = []): Family<GaugeCell> =>
    metrics.own(name, { type: "gauge", help, labels }) as Family<GaugeCell>;
  const limit = gauge("quorate_memory_limit_bytes", "The memory budget: --memory-limit, or the cgroup's or machine's.");
  const used = gauge("quorate_memory_used_bytes", "Anonymous memory of the process, which the budget applies to.");
  const pressure = gauge(
    "quorate_memory_pressure",
    "0: none. 1: caches are evicted and large reads are slowed. 2: writes are refused too.",
  );
  const uses = gauge("quorate_memory_consumer_bytes", "Memory in use, by consumer.", ["consumer"]);
  const bounds = gauge("quorate_memory_consumer_limit_bytes", "Share of the budget, by consumer.", ["consumer"]);
  const reclaims = metrics.own("quorate_memory_reclaims_total", {
    type: "counter",
    help: "Garbage collections forced because memory use neared the budget.",
    labels: [],
  }) as Family<CounterCell>;
  const addDelta = createDeltaTracker();
  metrics.onCollect(() => {
    const { mvcc } = member.state;
    const [caches, core, queues, runtime] = [mvcc.cacheUse(), member.core.memoryUse(), transport(), readMemoryUsage()];
    // SQLite does not report its use, so its caches have a bound only.
    const consumers: Record<string, readonly [use: number | undefined, bound: number | undefined]> = {
      block_cache: [caches.blockBytes, budget.blockCacheBytes],
      block_index: [caches.blockIndexBytes, budget.blockIndexBytes],
      recent_keys: [caches.recentBytes, budget.recentKeysBytes],
      sqlite_cache: [undefined, budget.writerPageCacheBytes + budget.readerPageCacheBytes],
      write_buffer: [mvcc.writeBufferBytes(), budget.writeBufferBytes],
      raft_log: [core.logBytes, budget.logBytes],
      requests: [queues.requestBytes, budget.requestBytes],
      responses: [core.rangeBytes + queues.unsentBytes, budget.responseBytes],
      watch_queues: [core.watchBytes, budget.watchBytes],
      v8_heap: [runtime.heapTotal, undefined],
      array_buffers: [runtime.arrayBuffers, undefined],
    };
    for (const [name, [use, bound]] of Object.entries(consumers)) {
      if (use !== undefined) uses.with(name).set(use);
      if (bound !== undefined) bounds.with(name).set(bound);
    }
    limit.with().set(budget.limitBytes);
    used.with().set(anonymousBytes());
    pressure.with().set({ none: 0, high: 1, critical: 2 }[guard?.pressure ?? "none"]);
    addDelta("reclaims", reclaims.with(), guard?.reclaims ?? 0);
  });
}
