// The budgets of the design, each with the figure that it is held against.
import { median, shown } from "../table.mjs";
import { titleOf } from "./runs.ts";

/** @returns lines of "what, budget, measured, verdict"; those that were not measured are left out. */
export function budgetLines(bench, micro) {
  const row = (id) => bench.rows.find((one) => one.id === id)?.quorate ?? [];
  const middle = (samples, of) => (samples.length === 0 ? undefined : median(samples.map(of)));
  const value = (id) => middle(row(id), (sample) => sample.value);
  const cpu = (id, thread) => middle(row(id), (sample) => sample.cpuUs[thread]);
  const part = (id) => micro.rows.find((one) => one.id === id)?.value;
  const sync = median(bench.syncs.map(({ p50us }) => p50us));
  const p50 = middle(row("put-1"), (sample) => sample.p50us);
  const empty = value("memory-empty");
  const restarted = value("memory-restarted");
  const marked = (id, title) => titleOf({ ...bench.rows.find((one) => one.id === id), name: title });
  const lines = [
    ["HTTP/2 engine, per unary request", 5, part("engine-unary"), "µs"],
    [marked("put-random", "main thread, per put, random over 100,000 keys"), 15, cpu("put-random", "core"), "µs"],
    ["store thread, per put, random over all keys", 20, cpu("put-filled", "store"), "µs"],
    [marked("watch-one", "main thread, per watch event"), 1, cpu("watch-one", "core"), "µs"],
    ["single-client put latency beyond the disk sync", 0.15, p50 === undefined ? undefined : (p50 - sync) / 1000, "ms"],
    ["restart time, all keys", 0.5, value("restart"), "s"],
    [
      "memory after a restart, all keys, above an empty member",
      150,
      restarted === undefined || empty === undefined ? undefined : restarted - empty,
      "MB",
    ],
    [
      "list with limit 100 over all keys, main thread",
      0.2,
      cpu("list-100", "core") === undefined ? undefined : cpu("list-100", "core") / 1000,
      "ms",
    ],
  ];
  return lines
    .filter(([, , measured]) => measured !== undefined)
    .map(([what, budget, measured, unit]) => [
      what,
      `≤ ${budget} ${unit}`,
      `${shown(Math.max(0, measured))} ${unit}`,
      measured <= budget ? "met" : "**missed**",
    ]);
}
