import type { MemberId } from "@quorate/common";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { newConnection } from "../support/fake-call.js";
import { faulty, goMetadata, refusal } from "../support/faulty-cluster.js";
import { pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const go = (token: string) => ({ metadata: goMetadata(["token", token]), connection: newConnection() });
const account = { name: "root", password: "secret" };

async function started() {
  const { harness, cluster, leader, followers, around } = await faulty(await mustStart());
  const [at] = followers;
  await harness.must(leader, "Auth/UserAdd", account);
  await harness.must(leader, "Auth/UserGrantRole", { user: "root", role: "root" });
  await harness.must(leader, "Auth/AuthEnable", {});
  const logIn = async (options = {}, member = leader) =>
    (await harness.must(member, "Auth/Authenticate", account, options)).token as string;
  const first = await logIn();
  const watchAt = async (member: MemberId, token: string, more = {}) => {
    const watch = harness.stream(member, pathOf("Watch/Watch"), undefined, go(token));
    const value = WatchCreateRequest.create({ key: Buffer.from("a"), progressNotify: true, ...more });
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
    renew: (member?: MemberId) => logIn(go(first), member),
    watchAt,
    cutOff,
    around,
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

it("moves a Go watch with a password from a member that lags only if its client has another endpoint", async () => {
  const { cluster, at, first, renew, watchAt, around } = await started();
  const watches = [await watchAt(at, await renew()), await watchAt(at, await renew(at)), await watchAt(at, first)];
  for (let delayMs = 200; delayMs <= 1000; delayMs += 200) {
    around(at, { delayMs });
    await cluster.advance(600);
  }
  await cluster.advance(10_000);
  expect(watches.map(({ status }) => status?.message)).toEqual([refusal.message, undefined, undefined]);
});

describe("a Go watch with a token, at a member that is cut off", () => {
  it("moves only if its client logs in by itself, and has another endpoint", async () => {
    const { at, first, renew, watchAt, cutOff } = await started();
    const renewed = await renew();
    const proxied = { prevKv: true };
    const watches = [await watchAt(at, renewed), await watchAt(at, first), await watchAt(at, renewed, proxied)];
    watches.push(await watchAt(at, await renew(at)));
    await cutOff(8000);
    expect(watches.map(({ status }) => status?.message)).toEqual([refusal.message, undefined, undefined, undefined]);
  });

  it("stays with its only endpoint when the partition heals, and receives the events from before a compaction", async () => {
    const { harness, cluster, leader, at, first, renew, watchAt, cutOff } = await started();
    const watch = await watchAt(at, await renew(at));
    await cutOff(8000);
    for (const key of ["a", "b", "b"]) await harness.must(leader, "KV/Put", { key }, go(first));
    await harness.must(leader, "KV/Compact", { revision: 4n }, go(first));
    cluster.network.heal();
    await cluster.advance(5000);
    expect(watch.isOver).toBe(false);
    expect(watch.take().flatMap((message) => WatchResponse.decode(message).events)).toHaveLength(1);
  });

  it("stays if its password has been changed", async () => {
    const { harness, cluster, leader, at, first, renew, watchAt, cutOff } = await started();
    const watch = await watchAt(at, await renew());
    await harness.must(leader, "Auth/UserChangePassword", { name: "root", password: "other" }, go(first));
    await cluster.advance(200);
    await cutOff(8000);
    expect(watch.isOver).toBe(false);
  });

  it("is sent away, not closed, with a token that another member of any release has issued meanwhile", async () => {
    const { harness, cluster, leader, at, watchAt, cutOff } = await started();
    await cutOff(700);
    const watch = await watchAt(at, (await harness.must(leader, "Auth/Authenticate", account)).token as string);
    expect(watch.isOver).toBe(false);
    await cluster.advance(1000);
    expect([watch.status, watch.take()]).toMatchObject([refusal, []]);
  });

  it("waits no longer than any call for a made-up token", async () => {
    const { cluster, at, watchAt } = await started();
    const watch = await watchAt(at, `${"z".repeat(17)}.999999`);
    await cluster.advance(1000);
    expect(WatchResponse.decode(watch.take()[0] as Uint8Array).cancelReason).toContain("invalid auth token");
  });

  it("logs in again, once, if this member has missed its token", async () => {
    const { at, watchAt } = await started();
    const missed = `${"z".repeat(17)}.1`;
    expect((await watchAt(at, missed)).status?.code).toBe(14);
    const [response] = (await watchAt(at, missed)).take();
    expect(WatchResponse.decode(response as Uint8Array).cancelReason).toContain("invalid auth token");
  });

  it("survives a login that times out, because its client tries again after a refusal", async () => {
    const { harness, cluster, at, first, cutOff } = await started();
    await cutOff(0);
    const clients = [go(first), { metadata: new Metadata([["token", first]]) }, { metadata: goMetadata() }];
    const logins = clients.map((client) => harness.begin(at, "Auth/Authenticate", account, client));
    await cluster.advance(8000);
    const timedOut = "etcdserver: request timed out";
    expect(logins.map(({ status }) => status?.message)).toEqual([refusal.message, timedOut, timedOut]);
  });
});
