import { newConnection } from "@quorate/api/test/fake-call";
import type { LinkFault } from "@quorate/testkit";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { faulty, goMetadata, rejection } from "../support/faulty-cluster.js";

const mustStart = clusters();
/** The Go client waits this long before it repeats a refused request at its only endpoint. */
const retryMs = 25;
/** Longer than a member remembers that the requests of a connection have returned. */
const occasionalMs = 3500;

type Fault = Readonly<{ link?: LinkFault; isDiskFull?: true }>;
/** A proxy may give each attempt a new connection, as a script of `etcdctl` does for each request, or a new deadline. */
const clients = [
  { name: "direct", keepsConnection: true, renewsDeadline: false },
  { name: "new connections", keepsConnection: false, renewsDeadline: true },
  { name: "new deadlines", keepsConnection: true, renewsDeadline: true },
];

/** @returns the median latency of each client's reads at a faulty follower, and the causes that this member gave. */
async function measure({ link, isDiskFull }: Fault, masksFaults: boolean) {
  // On a lossy link a read is either fast or waits for a retransmission, so the median needs more samples.
  const requests = link?.lossChance === undefined ? 9 : 31;
  const full = new Set<bigint>();
  const ports = ({ member }: { member: bigint }) => ({ hasFreeSpace: () => !full.has(member) });
  const parts = await faulty(await mustStart({ ports, options: { masksFaults } }));
  const { harness, cluster, followers, around, load, causeAt } = parts;
  const [at] = followers;
  const nowMs = () => cluster.get(at).clock.monotonicMs();
  if (isDiskFull) full.add(at);
  if (link) around(at, link);
  const read = async (key: string, { keepsConnection, renewsDeadline, kept }: (typeof running)[number]) => {
    const beganMs = nowMs();
    for (let attempt = 0; ; attempt++) {
      const deadlineMs = beganMs + 30_000 + (renewsDeadline ? 60 * attempt : 0);
      const connection = keepsConnection ? kept : newConnection();
      const call = harness.begin(at, "KV/Range", { key }, { connection, deadlineMs, metadata: goMetadata() });
      while (!call.isOver) await cluster.advance(nowMs() - beganMs < 50 ? 1 : 10);
      if (call.status?.code === 0) return nowMs() - beganMs;
      expect(call.status).toMatchObject(rejection);
      await cluster.advance(retryMs);
    }
  };
  const running = clients.map((client) => ({ ...client, kept: newConnection(), latencies: [] as number[] }));
  const causes = new Set<string>();
  for (let count = 0; count < requests; count++) {
    await load(occasionalMs, 10);
    causes.add(causeAt(at));
    for (const client of running) client.latencies.push(await read(`${client.name} ${count}`, client));
  }
  expect(parts.elections()).toBe(0);
  const medianOf = (latencies: number[]) => latencies.toSorted((one, other) => one - other)[requests >> 1] as number;
  return { causes: [...causes], medians: running.map(({ latencies }) => medianOf(latencies)) };
}

it.each<[string, Fault]>([
  ["disk-full", { isDiskFull: true }],
  ["slow-link", { link: { delayMs: 80 } }],
  ["slow-link", { link: { delayMs: 600 } }],
  ["slow-link", { link: { lossChance: 0.05 } }],
])("at a member with the cause %s (%j), masking adds at most a quarter to the median latency", async (cause, fault) => {
  const [masked, unmasked] = [await measure(fault, true), await measure(fault, false)];
  expect(masked.causes).toContain(cause);
  const slower = clients.flatMap(({ name }, at) => {
    const [ms, baselineMs] = [masked.medians[at] as number, unmasked.medians[at] as number];
    return ms > 1.25 * baselineMs ? [`${name}: ${ms} ms instead of ${baselineMs}`] : [];
  });
  expect(slower).toEqual([]);
});
