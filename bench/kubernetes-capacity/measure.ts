// Measures one cluster at given sizes, or searches for the largest size that it carries.
import { anonymousBytesOf } from "@quorate/tests-harness";
import { countThreads, sentTo, type ThreadCounters } from "./counters.ts";
import type { Outcome } from "./load.ts";
import type { Running } from "./sides.ts";

/** The totals of one member in the measured time. `packets` and `bytes` went to its peers. */
export type MemberCost = Readonly<{
  threads: ThreadCounters;
  packets: number;
  bytes: number;
  anonymousMiB: number;
  allocatedBytes?: number;
  syncs?: number;
}>;
/** `members` begins with the leader. */
export type Sample = Outcome & Readonly<{ nodes: number; seconds: number; members: readonly MemberCost[] }>;
export type Times = Readonly<{ warmUp: number; seconds: number }>;

export async function measureSize({ pids, run, inspect }: Running, nodes: number, times: Times): Promise<Sample> {
  await run(nodes, times.warmUp);
  const inspections = await Promise.all(pids.map((_, member) => inspect?.(member)));
  const sent = pids.map((pid) => sentTo(pid, pids));
  const counts = pids.map(countThreads);
  const beganMs = performance.now();
  const outcome = await run(nodes, times.seconds);
  const seconds = (performance.now() - beganMs) / 1000;
  const threads = counts.map((count) => count());
  const members = pids.map(async (pid, member): Promise<MemberCost> => {
    const [before, after] = [sent[member], sentTo(pid, pids)];
    return {
      threads: threads[member] ?? {},
      packets: after.packets - (before?.packets ?? 0),
      bytes: after.bytes - (before?.bytes ?? 0),
      anonymousMiB: anonymousBytesOf(pid) / 2 ** 20,
      ...(await inspections[member]?.()),
    };
  });
  return { ...outcome, nodes, seconds, members: await Promise.all(members) };
}

export const p99MsMax = 250;
export const isCarried = ({ writes, failed }: Outcome): boolean =>
  failed === 0 && writes.count > 0 && writes.p99Ms < p99MsMax;

const nodesStep = 100;
const nodesMax = 200_000;

/** Doubles the size until it fails, and then bisects to within a tenth. @returns the samples in the order of the search. */
export async function searchLargest<T extends Outcome>(
  first: number,
  measure: (nodes: number) => Promise<T>,
): Promise<T[]> {
  const samples: T[] = [];
  let [carried, failed] = [0, Number.POSITIVE_INFINITY];
  for (let nodes = first; nodes > carried && nodes < failed && nodes <= nodesMax && failed > 1.1 * carried;) {
    const sample = await measure(nodes);
    samples.push(sample);
    if (isCarried(sample)) carried = nodes;
    else failed = nodes;
    nodes = Math.min(2 * nodes, nodesStep * Math.round((carried + failed) / 2 / nodesStep));
  }
  return samples;
}
