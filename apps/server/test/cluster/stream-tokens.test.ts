import { newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { faulty, goMetadata, rejection } from "../support/faulty-cluster.js";
import { pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const go = (token: string, ...more: [string, string][]) => ({
  metadata: goMetadata(["token", token], ...more),
  connection: newConnection(),
});
const account = { name: "root", password: "secret" };

async function started() {
  const { harness, cluster, leader, followers } = await faulty(await mustStart());
  const [at] = followers;
  await harness.must(leader, "Auth/UserAdd", account);
  await harness.must(leader, "Auth/UserGrantRole", { user: "root", role: "root" });
  await harness.must(leader, "Auth/AuthEnable", {});
  const logIn = async (options = {}) =>
    (await harness.must(leader, "Auth/Authenticate", account, options)).token as string;
  const first = await logIn();
  const watchAt = async (member: MemberId, token: string, ...more: [string, string][]) => {
    const watch = harness.stream(member, pathOf("Watch/Watch"), undefined, go(token, ...more));
    const value = WatchCreateRequest.create({ key: Buffer.from("a"), progressNotify: true });
    watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await cluster.advance(50);
    return watch;
  };
  const cutOff = (forMs: number) => {
    cluster.network.partition([[at]]);
    return cluster.advance(forMs);
  };
  return {
    harness,
    cluster,
    leader,
    at,
    first,
    renew: () => logIn(go(first)),
    watchAt,
    cutOff,
  };
}

it("keeps a Go keep-alive stream with a token as long as etcd does, because its next login may take longer than its lease", async () => {
  const { harness, cluster, at, renew, cutOff } = await started();
  const metadata = goMetadata(["token", await renew()], ["hasleader", "true"]);
  const stream = harness.stream(at, pathOf("Lease/LeaseKeepAlive"), undefined, { metadata });
  await cutOff(0);
  await cluster.until(() => stream.isOver, 6000);
  expect(stream.status?.message).toBe("etcdserver: no leader");
});

it("issues the same kind of token to a client that already has one", async () => {
  const { renew } = await started();
  expect(await renew()).toMatch(/^[a-zA-Z]{16}\.\d+$/);
});

describe("a Go watch with a token, at a member that is cut off", () => {
  it("moves only if its client has asked for masking", async () => {
    const { at, renew, watchAt, cutOff } = await started();
    const token = await renew();
    const watches = [await watchAt(at, token), await watchAt(at, token, ["quorate-failover", "true"])];
    await cutOff(8000);
    watches.push(await watchAt(at, token));
    expect(watches.map(({ status }) => status?.message)).toEqual([undefined, rejection.message, undefined]);
  });

  it("receives the events from before a compaction when the partition heals", async () => {
    const { harness, cluster, leader, at, first, renew, watchAt, cutOff } = await started();
    const watch = await watchAt(at, await renew());
    await cutOff(8000);
    for (const key of ["a", "b", "b"]) await harness.must(leader, "KV/Put", { key }, go(first));
    await harness.must(leader, "KV/Compact", { revision: 4n }, go(first));
    cluster.network.heal();
    await cluster.advance(5000);
    expect(watch.isOver).toBe(false);
    expect(watch.take().flatMap((message) => WatchResponse.decode(message).events)).toHaveLength(1);
  });

  it("waits, as on etcd, for a token that another member has issued meanwhile", async () => {
    const { cluster, at, renew, watchAt, cutOff } = await started();
    await cutOff(700);
    const watch = await watchAt(at, await renew());
    await cluster.advance(10_000);
    expect([watch.isOver, watch.take()]).toEqual([false, []]);
    cluster.network.heal();
    await cluster.advance(3000);
    expect(watch.take().map((one) => WatchResponse.decode(one))).toMatchObject([{ created: true, canceled: false }]);
  });

  it.each([
    ["many requests", 64, 1],
    ["a large request", 1, 4096],
  ])("does not hold %s for such a token", async (_, count, keyBytes) => {
    const { cluster, at, renew, watchAt, cutOff } = await started();
    await cutOff(700);
    const watch = await watchAt(at, await renew());
    const value = WatchCreateRequest.create({ key: Buffer.alloc(keyBytes, "k") });
    for (let sent = 0; sent < count; sent++)
      watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await cluster.advance(1100);
    const reasons = watch.take().map((one) => WatchResponse.decode(one).cancelReason);
    expect(reasons).toEqual(Array(1 + count).fill(expect.stringContaining("invalid auth token")));
  });
});

it("refuses a watch with a made-up token once the member knows that it has all tokens", async () => {
  const { cluster, at, watchAt } = await started();
  const watch = await watchAt(at, `${"z".repeat(16)}.999999`);
  await cluster.advance(1000);
  expect(WatchResponse.decode(watch.take()[0] as Uint8Array).cancelReason).toContain("invalid auth token");
});
