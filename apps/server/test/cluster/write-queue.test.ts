import { newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { reliableNetwork } from "@quorate/testkit/internal";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();

async function start(uncommittedBytesMax?: number) {
  const harness = await mustStart({ options: { uncommittedBytesMax, scheduling: { writeWindowMs: 0.05 } } });
  const leader = await harness.led();
  const follower = harness.founders.find((id) => id !== leader) as MemberId;
  const flood = (count: number) => Array.from({ length: count }, () => harness.begin(follower, "KV/Put", { key: "p" }));
  return { harness, leader, follower, flood };
}

it("keeps a flood at its follower, so that a write at the leader passes it", async () => {
  const { harness, leader, flood } = await start();
  const calls = flood(1000);
  while (calls[0]?.isOver !== true) await harness.cluster.advance(1);
  const { header } = await harness.must(leader, "KV/Put", { key: "q" });
  expect((header as { revision: bigint }).revision).toBeLessThan(100n);
  await harness.cluster.advance(5000);
  expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0]));
});

it.each([
  ["the window", undefined],
  ["the bytes in flight", 1_500_000],
])("goes on within two heartbeats when the network has lost the write that fills %s", async (_, bytesMax) => {
  const { harness, follower, flood } = await start(bytesMax);
  const { cluster } = harness;
  cluster.network.setFaults({ ...reliableNetwork, dropChance: 1 });
  flood(3); // A connection's first few writes may pass the window.
  const lost = harness.begin(follower, "KV/Put", { key: "large", value: "x".repeat(1_000_000) });
  await cluster.advance(5);
  cluster.network.setFaults(reliableNetwork);
  const calls = flood(10);
  expect(harness.member(follower).core.load().queuedWrites).toBe(10);
  await cluster.advance(300);
  expect([lost.isOver, new Set(calls.map(({ status }) => status?.code))]).toEqual([false, new Set([0])]);
});

it("keeps a steady load of expensive writes flowing when its link becomes slow", async () => {
  const { harness, follower } = await start();
  const { cluster } = harness;
  for (const other of harness.founders.filter((id) => id !== follower)) {
    cluster.network.impair(follower, other, { delayMs: 200 });
    cluster.network.impair(other, follower, { delayMs: 200 });
  }
  let queuedMax = 0;
  for (let count = 0; count < 150; count++) {
    harness.begin(follower, "KV/Put", { key: "p", value: "x".repeat(count < 30 ? 100 : 30_000) });
    await cluster.advance(20);
    queuedMax = Math.max(queuedMax, harness.member(follower).core.load().queuedWrites);
  }
  expect(queuedMax).toBeLessThan(10);
});

it("proposes a lone client's burst at once, after it has kept the member busy", async () => {
  const { harness, follower, flood } = await start();
  const queuedOfBurst = async () => {
    flood(150);
    const { queuedWrites } = harness.member(follower).core.load();
    await harness.cluster.advance(500);
    return queuedWrites;
  };
  expect(await queuedOfBurst()).toBeGreaterThan(100);
  await queuedOfBurst();
  expect(await queuedOfBurst()).toBe(0);
});

it.each(["drains", "stays stalled"])(
  "holds a flood back before the write buffer is full, which then %s",
  async (end) => {
    const harness = await mustStart({ options: { writeBufferBytesMax: 400_000, scheduling: { writeWindowMs: 0.05 } } });
    const leader = await harness.led();
    const { databaseDisk } = harness.cluster.machine(leader);
    const other = harness.founders.find((id) => id !== leader) as MemberId;
    const queued = () => harness.member(leader).core.load().queuedWrites;
    databaseDisk.set("stalled");
    const calls = Array.from({ length: 60 }, () =>
      harness.begin(leader, "KV/Put", { key: "p", value: "x".repeat(10_000) }),
    );
    await harness.cluster.advance(500);
    expect(queued()).toBe(25);
    await harness.must(other, "KV/Put", { key: "q" });
    expect((await harness.must(leader, "KV/Range", { key: "q" })).count).toBe(1n);
    expect(queued()).toBe(25);
    if (end === "stays stalled") {
      await harness.cluster.advance(1800);
      expect(queued()).toBeLessThan(25);
    }
    databaseDisk.set("healthy");
    await harness.cluster.advance(500);
    expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0]));
  },
);

const range = (prefix: string) => ({ key: `${prefix}/`, rangeEnd: `${prefix}0` });
const putOf = (key: string, more = {}) => ({ request: { kind: "requestPut", value: { key, ...more } } });

it.each([
  [
    "compare",
    (prefix: string) => ["KV/Txn", { compare: [range(prefix)], success: [putOf("p")], failure: [putOf("p")] }],
  ],
  ["delete", (prefix: string) => ["KV/DeleteRange", range(prefix)]],
  ["revoke", (prefix: string) => ["Lease/LeaseRevoke", { ID: prefix === "full" ? 7n : 8n }]],
] as const)("proposes writes that %s many keys a few at a time, also after cheap ones", async (_, requestOf) => {
  const harness = await mustStart({ options: { scheduling: { writeWindowMs: 0.5 } } });
  const leader = await harness.led();
  const connection = newConnection();
  await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 600n });
  for (let batch = 0; batch < 5; batch++) {
    const success = Array.from({ length: 100 }, (_, n) => putOf(`full/${batch}-${n}`, { lease: 7n }));
    await harness.must(leader, "KV/Txn", { success });
  }
  const proposedOfBurst = async (prefix: string) => {
    const [method, request] = requestOf(prefix) as [string, PlainMessage];
    const calls = Array.from({ length: 20 }, () => harness.begin(leader, method, request, { connection }));
    const { queuedWrites } = harness.member(leader).core.load();
    await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
    return calls.length - queuedWrites;
  };
  await proposedOfBurst("empty");
  expect(await proposedOfBurst("empty")).toBe(20);
  expect(await proposedOfBurst("full")).toBeLessThanOrEqual(3);
});

it("does not take puts that keep their value for small ones", async () => {
  const { harness, leader } = await start();
  const calls = Array.from({ length: 20 }, () => harness.begin(leader, "KV/Put", { key: "p", ignoreValue: true }));
  expect(harness.member(leader).core.load().queuedWrites).toBe(calls.length - 1);
});
