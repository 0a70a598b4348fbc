import type { MemberId } from "@quorate/common";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

async function start() {
  const counts = { ranges: 0 };
  const harness = await mustStart({ observe: () => ({ rangeServed: () => void counts.ranges++ }) });
  const leader = await harness.led();
  const at = harness.founders.find((id) => id !== leader) as MemberId;
  return { harness, cluster: harness.cluster, at, counts };
}

it.each(["abandoned", "expired"])("does not run %s reads once the leader answers again", async (kind) => {
  const { harness, cluster, at, counts } = await start();
  const { api } = harness.member(at);
  cluster.network.partition([[at]]);
  await cluster.advance(2500);
  const calls = Array.from({ length: 200 }, () => harness.begin(at, "KV/Range", { key: "k" }));
  await cluster.advance(10);
  expect(api.pending).toBe(200);
  for (const call of calls) call.cancel();
  if (kind === "expired") await cluster.advance(7200);
  else for (const call of calls) api.abandon(call);
  expect(api.pending).toBe(0);
  cluster.network.heal();
  await cluster.advance(2000);
  await harness.must(at, "KV/Range", { key: "k" });
  expect(counts.ranges).toBe(1);
});

it("proposes only those held writes whose clients still wait", async () => {
  const { harness, cluster, at } = await start();
  const { api, state } = harness.member(at);
  cluster.network.partition([[at]]);
  await cluster.advance(2500);
  const [awaited, ...calls] = Array.from({ length: 200 }, () => harness.begin(at, "KV/Put", { key: "k" }));
  await cluster.advance(500);
  for (const call of calls) {
    call.cancel();
    api.abandon(call);
  }
  expect(api.pending).toBe(1);
  cluster.network.heal();
  await cluster.advance(2000);
  expect([awaited?.status?.code, state.mvcc.revision]).toEqual([0, 2]);
});
