import assert from "node:assert/strict";
import { closeSync, openSync, writeSync } from "node:fs";
import { it } from "node:test";
import { countThreads } from "../kubernetes-capacity/counters.ts";
import { searchLargest } from "../kubernetes-capacity/measure.ts";
import { largestTable, sizeTable } from "../kubernetes-capacity/report.ts";

const member = (cpuUs) => ({
  threads: { all: { cpuUs }, wal: { cpuUs: cpuUs / 4 } },
  packets: 0,
  bytes: 0,
  anonymousMiB: 1,
});
const sample = (nodes, p99Ms, failed = 0) => {
  const members = [member(4e6), member(1e6), member(3e6)];
  return { nodes, seconds: 10, writes: { count: 2000, p50Ms: 1, p99Ms }, failed, members };
};

it("finds the largest size to within a tenth, from below and from above", async () => {
  for (const limit of [300, 1999, 2000, 5300, 17_000]) {
    const samples = await searchLargest(2000, async (nodes) => sample(nodes, nodes <= limit ? 249 : 250));
    const found = samples.findLast(({ writes }) => writes.p99Ms < 250).nodes;
    assert.ok(
      found <= limit && limit <= 1.1 * found && samples.length <= 9,
      `${limit}: ${samples.map(({ nodes }) => nodes)}`,
    );
  }
});

it("does not count a size with a failure as carried", async () => {
  const samples = await searchLargest(2000, async (nodes) => sample(nodes, 1, nodes > 2000 ? 1 : 0));
  assert.match(largestTable({ one: [samples] }), /^\| nodes \| 2,000 \|$/m);
});

it("says so if no size was carried", async () => {
  const samples = await searchLargest(2000, async (nodes) => sample(nodes, 999));
  assert.match(largestTable({ one: [samples] }), /one carried no size/);
});

it("shows the leader and the followers by time and by write", () => {
  const text = sizeTable({ one: [[sample(1000, 5), sample(2000, 500)]] }, 1000);
  for (const line of [
    "| write p99, ms | 5.00 |",
    "| millicores | 400 / 200 |",
    "| per write: CPU µs, wal | 500 / 250 |",
  ])
    assert.ok(text.includes(line), `${line}\n${text}`);
});

it("counts the system calls of the main thread", () => {
  const descriptor = openSync("/dev/null", "w");
  const counted = countThreads(process.pid);
  for (let call = 0; call < 1000; call++) writeSync(descriptor, "x");
  const { main } = counted();
  closeSync(descriptor);
  assert.ok(main.writes >= 1000 && main.writes < 1100, `${main.writes}`);
});
