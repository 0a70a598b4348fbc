// Most of a lightly loaded member's CPU time goes to wake-ups, so these tests count messages, writes and timers.
import type { MemberId } from "@quorate/common";
import { decodeBatchHeader, decodeBatchMessages, unwrapReport } from "@quorate/core/peers";
import { expect, it, vi } from "vitest";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

async function settledCluster() {
  const harness = await mustStart();
  const { cluster } = harness;
  const leader = await harness.led();
  const [follower, other] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  await cluster.advance(10_000);
  const spyOnSend = (member: MemberId) => {
    const network = harness.networks.get(member);
    if (network === undefined) throw new Error("the member has no network");
    return vi.spyOn(network, "send");
  };
  /** @returns a function that counts the Raft messages of a kind that the member has sent since. */
  const countMessages = (member: MemberId) => {
    const { calls } = spyOnSend(member).mock;
    return (kind: string): number =>
      calls
        .map(([, parts]) => Buffer.concat(parts as Uint8Array[]))
        .flatMap((bytes) => decodeBatchMessages(bytes, decodeBatchHeader(bytes).start, member))
        .filter(({ message }) => message.kind === kind && unwrapReport(message) === undefined).length;
  };
  /** @returns a function that lists the delays of the timers that the member has set since, and that need a wake-up. */
  const listExactTimers = (member: MemberId) => {
    const { calls } = vi.spyOn(cluster.get(member).clock, "after").mock;
    return (): number[] =>
      calls.filter(([delayMs, , precision]) => delayMs > 0 && precision !== "coarse").map(([delayMs]) => delayMs);
  };
  const put = () => harness.must(leader, "KV/Put", { key: "key", value: "value" });
  return { harness, cluster, leader, follower, other, spyOnSend, countMessages, listExactTimers, put };
}

it("a follower sends one message for each write, sets no timer for it, and applies it at once", async () => {
  const { harness, cluster, leader, follower, countMessages, listExactTimers, put } = await settledCluster();
  const [sent, timers] = [countMessages(follower), listExactTimers(follower)];
  for (let write = 0; write < 50; write++) {
    await put();
    await cluster.advance(10);
    expect(harness.member(follower).state.mvcc.revision).toBe(harness.member(leader).state.mvcc.revision);
    await cluster.advance(30);
  }
  expect(sent("append-response")).toBe(50);
  expect(timers().filter((delayMs) => delayMs <= 5)).toEqual([]);
});

it("a write whose only acknowledgement is lost commits after the next heartbeat", async () => {
  const { cluster, follower, other, spyOnSend, harness, leader, put } = await settledCluster();
  spyOnSend(other).mockReturnValue(true);
  for (let write = 0; write < 5; write++) {
    await put();
    const lost = spyOnSend(follower).mockReturnValue(true);
    const call = harness.begin(leader, "KV/Put", { key: "key", value: "value" });
    await cluster.advance(20);
    expect(call.isOver).toBe(false);
    lost.mockRestore();
    await cluster.advance(120); // One heartbeat interval, and two round trips.
    expect(call.status?.code).toBe(0);
  }
});

it("a follower applies a write after the next heartbeat if its commit notification is lost", async () => {
  const { harness, cluster, leader, follower, spyOnSend, countMessages } = await settledCluster();
  const revisionOf = (member: MemberId) => harness.member(member).state.mvcc.revision;
  const sent = countMessages(follower);
  const call = harness.begin(leader, "KV/Put", { key: "key", value: "value" });
  await cluster.until(() => sent("append-response") === 1);
  const lost = spyOnSend(leader).mockReturnValue(true);
  await cluster.advance(20);
  expect([call.status?.code, revisionOf(follower)]).toEqual([0, revisionOf(leader) - 1]);
  lost.mockRestore();
  await cluster.advance(110);
  expect(revisionOf(follower)).toBe(revisionOf(leader));
});

it("an idle follower sets exact timers only for its tick and its load history", async () => {
  const { cluster, follower, listExactTimers } = await settledCluster();
  const timers = listExactTimers(follower);
  await cluster.advance(10_000);
  const ofLoadHistory = 1000;
  expect(new Set(timers())).toEqual(new Set([100, ofLoadHistory]));
});

it.each([
  { readEveryMs: 900, probes: 10 },
  { readEveryMs: 400, probes: 0 },
])("ten reads, $readEveryMs ms apart, leave a follower $probes probes of its lag", async ({ readEveryMs, probes }) => {
  const { harness, cluster, follower, countMessages } = await settledCluster();
  const read = async (): Promise<void> => {
    harness.begin(follower, "KV/Range", { key: "key" });
    await cluster.advance(readEveryMs);
  };
  await read();
  const sent = countMessages(follower);
  for (let count = 0; count < 10; count++) await read();
  expect(sent("read-index")).toBe(10 + probes);
});
