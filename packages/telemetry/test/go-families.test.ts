import { expect, it } from "vitest";
import { createMetrics } from "../src/index.js";
import { readNetwork } from "../src/runtime-stats.js";
import { readExposition } from "./exposition-reader.js";

/** What Prometheus's clients for Go 1.19 to 1.25 show of the runtime and the process. */
const expected = `go_gc_duration_seconds go_gc_gogc_percent go_gc_gomemlimit_bytes go_goroutines go_info
go_memstats_alloc_bytes go_memstats_alloc_bytes_total go_memstats_buck_hash_sys_bytes go_memstats_frees_total
go_memstats_gc_sys_bytes go_memstats_heap_alloc_bytes go_memstats_heap_idle_bytes go_memstats_heap_inuse_bytes
go_memstats_heap_objects go_memstats_heap_released_bytes go_memstats_heap_sys_bytes go_memstats_last_gc_time_seconds
go_memstats_lookups_total go_memstats_mallocs_total go_memstats_mcache_inuse_bytes go_memstats_mcache_sys_bytes
go_memstats_mspan_inuse_bytes go_memstats_mspan_sys_bytes go_memstats_next_gc_bytes go_memstats_other_sys_bytes
go_memstats_stack_inuse_bytes go_memstats_stack_sys_bytes go_memstats_sys_bytes go_sched_gomaxprocs_threads go_threads
process_cpu_seconds_total process_max_fds process_network_receive_bytes_total process_network_transmit_bytes_total
process_open_fds process_resident_memory_bytes process_start_time_seconds process_virtual_memory_bytes
process_virtual_memory_max_bytes`.split(/\s+/);

/** What a quiet process has not had yet. */
const mayBeZero = new Set([
  "go_goroutines",
  "go_memstats_last_gc_time_seconds",
  "process_network_receive_bytes_total",
  "process_network_transmit_bytes_total",
]);

it("shows every family of Go's runtime, each with a meaning or with the reason why it is 0", async () => {
  const metrics = createMetrics({ grpcMethods: [], hasProcessMetrics: true });
  const text = await metrics.expose();
  for (const name of expected) expect(text).toContain(`# HELP ${name} `);
  const { samples } = readExposition(text);
  expect(samples.get(`go_info{version="node-${process.version}"}`)).toBe(1);
  const zeros = expected.filter((name) => samples.get(name) === 0 && !mayBeZero.has(name));
  for (const name of zeros) expect(text).toContain(`# HELP ${name} Always 0: `);
  expect(samples.get("go_memstats_heap_alloc_bytes")).toBeLessThanOrEqual(
    samples.get("go_memstats_heap_sys_bytes") as number,
  );
});

it("reads what went over the network, wherever its columns are", () => {
  const text = "TcpExt: InOctets\nTcpExt: 9\nIpExt: A InOctets B OutOctets\nIpExt: 1 20 3 40\n";
  expect([readNetwork(text), readNetwork("")]).toEqual([
    [20, 40],
    [0, 0],
  ]);
});
