import { PerformanceObserver } from "node:perf_hooks";
import { type Registry, Summary } from "prom-client";
import type { CounterCell, GaugeCell, HistogramCell } from "./cells.js";
import { Family } from "./family.js";
import { type RuntimeStats, readRuntimeStats } from "./runtime-stats.js";

/** The definition of one emulated metric, and how its value is computed. */
type Entry = Readonly<{ type: "counter" | "gauge"; help: string; value: (stats: RuntimeStats) => number }>;

const gauge = (help: string, value: Entry["value"]): Entry => ({ type: "gauge", help, value });
const counter = (help: string, value: Entry["value"]): Entry => ({ type: "counter", help, value });
const noCounterpart = (type: Entry["type"], what: string): Entry => ({
  type,
  help: `Always 0: ${what} is a part of Go's runtime without a counterpart in Node.js.`,
  value: () => 0,
});

/** The value that Prometheus's Go client reports for an unlimited address space. */
const unlimited = 2 ** 64;

/**
 * The Go runtime metrics that etcd's dashboards use, each mapped to its closest equivalent in Node.js, as described in
 * its help text. Heap figures are those of the main thread.
 */
const entries: Readonly<Record<string, Entry>> = {
  go_goroutines: gauge(
    "What keeps the event loop busy: open sockets, timers, requests to the system. Node.js has no goroutines.",
    (stats) => stats.activeResources,
  ),
  go_threads: gauge("Threads of the process.", (stats) => stats.threads),
  go_sched_gomaxprocs_threads: gauge("Processors that the process may use.", (stats) => stats.processors),
  go_gc_gogc_percent: noCounterpart("gauge", "the target of the garbage collector in percent"),
  go_gc_gomemlimit_bytes: gauge("Largest size of V8's heap in bytes.", (stats) => stats.heapLimit),
  go_memstats_alloc_bytes: gauge(
    "Bytes in use: V8's heap and what lies outside of it.",
    (stats) => stats.heapUsed + stats.external,
  ),
  go_memstats_alloc_bytes_total: noCounterpart("counter", "the sum of all allocations"),
  go_memstats_buck_hash_sys_bytes: noCounterpart("gauge", "the table of the memory profiler"),
  go_memstats_frees_total: noCounterpart("counter", "the number of objects freed"),
  go_memstats_gc_sys_bytes: noCounterpart("gauge", "the memory of the garbage collector itself"),
  go_memstats_heap_alloc_bytes: gauge("Bytes of V8's heap that are in use.", (stats) => stats.heapUsed),
  go_memstats_heap_idle_bytes: gauge(
    "Bytes of V8's heap that wait to be used.",
    (stats) => stats.heapTotal - stats.heapUsed,
  ),
  go_memstats_heap_inuse_bytes: gauge("Bytes of V8's heap that are in use.", (stats) => stats.heapUsed),
  go_memstats_heap_objects: noCounterpart("gauge", "the number of objects"),
  go_memstats_heap_released_bytes: noCounterpart("gauge", "memory kept for the heap and given back"),
  go_memstats_heap_sys_bytes: gauge("Size of V8's heap in bytes.", (stats) => stats.heapTotal),
  go_memstats_lookups_total: noCounterpart("counter", "the number of pointers looked up"),
  go_memstats_mallocs_total: noCounterpart("counter", "the number of objects allocated"),
  go_memstats_mcache_inuse_bytes: noCounterpart("gauge", "the allocator's cache"),
  go_memstats_mcache_sys_bytes: noCounterpart("gauge", "the allocator's cache"),
  go_memstats_mspan_inuse_bytes: noCounterpart("gauge", "the allocator's table of spans"),
  go_memstats_mspan_sys_bytes: noCounterpart("gauge", "the allocator's table of spans"),
  go_memstats_next_gc_bytes: gauge(
    "Largest size of V8's heap in bytes: V8 does not tell when it will collect next.",
    (stats) => stats.heapLimit,
  ),
  go_memstats_other_sys_bytes: gauge("Bytes in use outside of V8's heap.", (stats) => stats.external),
  go_memstats_stack_inuse_bytes: gauge("Stack of the main thread in bytes.", (stats) => stats.stack),
  go_memstats_stack_sys_bytes: gauge("Stack of the main thread in bytes.", (stats) => stats.stack),
  go_memstats_sys_bytes: gauge("Resident memory of the process in bytes.", (stats) => stats.resident),
  process_virtual_memory_max_bytes: gauge(
    "Maximum amount of virtual memory available in bytes.",
    (stats) => stats.addressSpaceMax ?? unlimited,
  ),
  process_network_receive_bytes_total: counter(
    "Number of bytes received over the network.",
    (stats) => stats.networkIn,
  ),
  process_network_transmit_bytes_total: counter("Number of bytes sent over the network.", (stats) => stats.networkOut),
};

/** Go's GC summary covers its last 256 collections. This one covers the last ten minutes. */
const gcWindow = { maxAgeSeconds: 600, ageBuckets: 5 };

/** Emulates the metrics of Go's runtime. The constructor starts observing the garbage collector. */
export class GoFamilies {
  readonly families: readonly Family<CounterCell | GaugeCell | HistogramCell>[];
  readonly #families = new Map<string, Family<CounterCell | GaugeCell>>();
  readonly #lastGc: GaugeCell;

  /** @param runtime what `go_info` names, for example "node-v24.9.0". */
  constructor(runtime: string, registry: Registry) {
    for (const [name, { type, help }] of Object.entries(entries))
      this.#families.set(name, new Family(name, { type, help, labels: [] }));
    const info = new Family<GaugeCell>("go_info", {
      type: "gauge",
      help: "The runtime that the server runs on, which is Node.js.",
      labels: ["version"],
    });
    info.with(runtime).set(1);
    const lastGc = new Family<GaugeCell>("go_memstats_last_gc_time_seconds", {
      type: "gauge",
      help: "Number of seconds since 1970 of last garbage collection.",
      labels: [],
    });
    this.#lastGc = lastGc.with();
    this.families = [...this.#families.values(), info, lastGc];
    this.#observeGc(registry);
  }

  /** Refreshes all values from the process. */
  collect(): void {
    const stats = readRuntimeStats();
    for (const [name, family] of this.#families) {
      const { type, value } = entries[name] as Entry;
      const cell = family.with();
      if (type === "gauge") (cell as GaugeCell).set(value(stats));
      else cell.add(Math.max(0, value(stats) - cell.value));
    }
  }

  #observeGc(registry: Registry): void {
    const durations = new Summary({
      name: "go_gc_duration_seconds",
      help: "How long V8 has paused the main thread to collect garbage.",
      percentiles: [0, 0.25, 0.5, 0.75, 1],
      ...gcWindow,
      registers: [registry],
    });
    const observer = new PerformanceObserver((list) => {
      for (const { duration, startTime } of list.getEntries()) {
        durations.observe(duration / 1000);
        this.#lastGc.set((performance.timeOrigin + startTime + duration) / 1000);
      }
    });
    observer.observe({ entryTypes: ["gc"] });
  }
}
