import { randomBytes } from "node:crypto";
import { ConcurrencyCalls, LocalClient } from "@quorate/api/grpc";
import { FakeStream, FakeUnary } from "@quorate/api/test/fake-call";
import { collectGarbage, silentLogger } from "@quorate/common";
import {
  CampaignRequest,
  CampaignResponse,
  LeaderRequest,
  LockRequest,
  LockResponse,
  ResignRequest,
  UnlockRequest,
} from "@quorate/proto";
import { Code } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Harness } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";

const mustStart = harnesses();
const name = Buffer.from("l");
const everything = { key: "\0", rangeEnd: "\0" };

const lock = (harness: Harness, lease: bigint): FakeUnary =>
  harness.unary("/v3lockpb.Lock/Lock", LockRequest.encode({ name, lease }));
const campaign = (harness: Harness, lease: bigint): FakeUnary =>
  harness.unary("/v3electionpb.Election/Campaign", CampaignRequest.encode({ name, lease, value: Buffer.from("v") }));

/** A member with leases 1 to 4. */
async function startWithLeases(given?: Parameters<typeof mustStart>[0]): Promise<Harness> {
  const harness = await mustStart(given);
  for (const ID of [1n, 2n, 3n, 4n]) await harness.must("Lease/LeaseGrant", { ID, TTL: 600n });
  return harness;
}

async function keysOf(harness: Harness): Promise<unknown[]> {
  const { kvs } = await harness.must("KV/Range", everything);
  return (kvs as { key: string }[]).map(({ key }) => key);
}

describe("a lock", () => {
  it("passes to those who wait in the order in which they came", async () => {
    const harness = await startWithLeases();
    const calls: FakeUnary[] = [];
    for (const lease of [2n, 1n, 3n]) {
      calls.push(lock(harness, lease));
      await harness.advance(50);
    }
    for (const [index, key] of ["l/2", "l/1", "l/3"].entries()) {
      expect(calls.map(({ isOver }) => isOver)).toEqual(calls.map((_, at) => at <= index));
      expect(Buffer.from(LockResponse.decode(calls[index]?.message as Uint8Array).key).toString()).toBe(key);
      await harness.must("KV/DeleteRange", { key });
      await harness.advance(50);
    }
  });

  it("is not given to who has lost its lease during the wait, even when the lease is there again", async () => {
    const harness = await startWithLeases();
    lock(harness, 1n);
    await harness.advance(50);
    const late = lock(harness, 2n);
    await harness.advance(50);
    await harness.must("Lease/LeaseRevoke", { ID: 2n });
    await harness.must("Lease/LeaseGrant", { ID: 2n, TTL: 600n });
    const again = lock(harness, 2n);
    await harness.advance(50);
    await harness.must("Lease/LeaseRevoke", { ID: 1n });
    await harness.advance(50);
    expect([late.status, again.status?.code]).toEqual([
      { code: Code.Unknown, message: "mutex: session is expired" },
      Code.OK,
    ]);
  });

  it("is not waited for by those who have gone, but for a place that an earlier call has taken", async () => {
    const harness = await startWithLeases();
    lock(harness, 1n);
    await harness.advance(50);
    const [first, second, third] = [lock(harness, 2n), lock(harness, 2n), lock(harness, 3n)];
    await harness.advance(50);
    second.cancel();
    await harness.advance(50);
    expect(await keysOf(harness)).toEqual(["l/1", "l/2", "l/3"]);
    first.cancel();
    await harness.advance(50);
    expect(await keysOf(harness)).toEqual(["l/1", "l/3"]);
    await harness.must("KV/DeleteRange", { key: "l/1" });
    await harness.advance(50);
    expect(third.status?.code).toBe(Code.OK);
  });

  it("is given up when the client goes while its key is written", async () => {
    const harness = await startWithLeases();
    lock(harness, 1n).cancel();
    await harness.advance(100);
    expect(await keysOf(harness)).toEqual([]);
  });

  it("keeps the places of those who wait when the member stops", async () => {
    const harness = await startWithLeases();
    lock(harness, 1n);
    await harness.advance(50);
    const waiting = lock(harness, 2n);
    await harness.advance(50);
    await harness.stop();
    expect(waiting.status?.message).toBe("etcdserver: server stopped");
    await harness.start();
    expect(await keysOf(harness)).toEqual(["l/1", "l/2"]);
  });

  it("outlives a compaction that takes the history of those who wait", async () => {
    const harness = await startWithLeases();
    lock(harness, 1n);
    await harness.advance(50);
    const waiting = lock(harness, 2n);
    await harness.advance(50);
    for (let i = 0; i < 20; i++) await harness.must("KV/Put", { key: "other" });
    await harness.must("KV/Compact", { revision: 20n });
    await harness.must("KV/DeleteRange", { key: "l/1" });
    await harness.advance(50);
    expect(waiting.status?.code).toBe(Code.OK);
  });
});

describe("an election", () => {
  it("is not won by a candidate that has lost its lease", async () => {
    const harness = await startWithLeases();
    const leader = campaign(harness, 1n);
    await harness.advance(50);
    const late = campaign(harness, 2n);
    await harness.advance(50);
    const next = campaign(harness, 3n);
    await harness.advance(50);
    await harness.must("Lease/LeaseRevoke", { ID: 2n });
    await harness.must("Lease/LeaseRevoke", { ID: 1n });
    await harness.advance(50);
    expect(CampaignResponse.decode(leader.message as Uint8Array).leader?.lease).toBe(1n);
    expect([late.status?.message, next.status?.code]).toEqual(["election: not leader", Code.OK]);
  });
});

it("refuses more calls than may wait, and forgets those that have ended", async () => {
  const harness = await mustStart();
  const ports = { clock: harness.clock, logger: silentLogger };
  const calls = new ConcurrencyCalls(harness.member.api, ports, { waitingMax: 2 });
  const begin = (): FakeUnary => {
    const call = new FakeUnary("/v3lockpb.Lock/Lock");
    calls.respond(call, async (_, signal) => {
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
      return new Uint8Array(0);
    });
    return call;
  };
  const [first, , third] = [begin(), begin(), begin()];
  expect([third?.status?.message, calls.waiting]).toEqual(["etcdserver: too many requests", 2]);
  first?.cancel();
  await harness.settle();
  expect([calls.waiting, begin().isOver]).toEqual([1, false]);
});

it.each(["unlock", "resign"])("lets the owner %s while waiting calls fill their share", async (verb) => {
  const harness = await startWithLeases({ options: { heapShareBytes: 32_000 } });
  const calls: FakeUnary[] = [];
  for (const lease of [1n, 2n, 3n, 4n]) {
    calls.push(campaign(harness, lease));
    await harness.advance(50);
  }
  expect(calls.map(({ isOver }) => isOver)).toEqual([true, false, false, true]);
  expect(calls[3]?.status?.message).toBe("etcdserver: too many requests");
  const { leader } = CampaignResponse.decode(calls[0]?.message as Uint8Array);
  const release =
    verb === "unlock"
      ? harness.unary("/v3lockpb.Lock/Unlock", UnlockRequest.encode({ key: Buffer.from("l/1") }))
      : harness.unary("/v3electionpb.Election/Resign", ResignRequest.encode({ leader }));
  await harness.advance(50);
  expect([release.status?.code, calls[1]?.status?.code]).toEqual([Code.OK, Code.OK]);
});

it("polls once a second while the watchers of waiting calls are refused", async () => {
  const harness = await startWithLeases({ options: { watchersMax: 0 } });
  const watch = vi.spyOn(LocalClient.prototype, "watch");
  onTestFinished(() => watch.mockRestore());
  lock(harness, 1n);
  await harness.advance(50);
  const waiter = lock(harness, 2n);
  const observer = harness.stream("/v3electionpb.Election/Observe", LeaderRequest.encode({ name }));
  await harness.advance(2500);
  expect([watch.mock.calls.length, waiter.isOver, observer.sentMessages]).toEqual([6, false, 1]);
  await harness.must("KV/DeleteRange", { key: "l/1" });
  await harness.advance(1000);
  expect([waiter.status?.code, observer.sentMessages]).toEqual([Code.OK, 2]);
});

it("keeps only a few bytes of buffers for each call that waits", async () => {
  const harness = await startWithLeases();
  const value = randomBytes(20_000);
  harness.unary("/v3electionpb.Election/Campaign", CampaignRequest.encode({ name, lease: 1n, value }));
  const bufferBytes = (): number => {
    collectGarbage("all");
    return process.memoryUsage().arrayBuffers;
  };
  const observe = () => harness.stream("/v3electionpb.Election/Observe", LeaderRequest.encode({ name }));
  const kinds = { lock: () => lock(harness, 0n), campaign: () => campaign(harness, 0n), observe };
  const count = 40;
  for (const [kind, begin] of Object.entries(kinds)) {
    const before = bufferBytes();
    for (let n = 0; n < count; n++) {
      const call = begin();
      await harness.advance(20);
      expect(call.isOver).toBe(false);
      if (call instanceof FakeStream) expect(call.take()).toHaveLength(1);
      // Other requests use up the current slab of Node's pool.
      for (let used = 0; used < 2 * Buffer.poolSize; used += 1024) Buffer.allocUnsafe(1024);
    }
    expect((bufferBytes() - before) / count, kind).toBeLessThan(16_000);
  }
});
