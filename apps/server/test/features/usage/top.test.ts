import { type CallOptions, newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { PeerMessenger, PeerRequestKind, PeerRequests } from "@quorate/core/peers";
import { createFlow } from "@quorate/core/schedule";
import { LoadCounter } from "@quorate/features/usage";
import { DiagnoseResponse, TopResponse, WatchCreateRequest, WatchRequest } from "@quorate/proto";
import { Metadata } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { clusters } from "../../support/clusters.js";
import { type Ask, guard, logIn } from "../../support/guarded.js";
import type { PlainMessage } from "../../support/plain.js";

const mustStart = clusters();

const from = (userAgent: string): CallOptions => ({
  connection: { ...newConnection(), remoteAddress: "10.0.0.7", commonName: "api" },
  metadata: new Metadata([["user-agent", userAgent]]),
});
const loadOf = ({ clients }: TopResponse, agent: string) => clients.find(({ userAgent }) => userAgent === agent)?.load;
const prefixesOf = ({ prefixes }: TopResponse) =>
  Object.fromEntries(prefixes.map(({ prefix, load }) => [Buffer.from(prefix).toString(), load]));

async function started(members: number) {
  const harness = await mustStart({ members });
  const leader = await harness.led();
  const call = async (method: string, request: PlainMessage, options?: CallOptions, at = leader) => {
    const begun = harness.begin(at, method, request, options);
    await harness.cluster.until(() => begun.isOver);
    if (begun.message === undefined) throw new Error(begun.status?.message);
    return begun.message;
  };
  const top = async (request: PlainMessage = {}, options?: CallOptions) =>
    TopResponse.decode(await call("Insight/Top", request, options));
  return { harness, leader, follower: harness.founders.find((id) => id !== leader) as MemberId, call, top };
}

describe("Top", () => {
  it("sums requests, bytes and watchers over all members, exactly at low rates", async () => {
    const { harness, follower, call, top } = await started(3);
    const value = WatchCreateRequest.create({ key: Buffer.from("/registry/pods/a/b") });
    const create = WatchRequest.encode({ requestUnion: { kind: "createRequest", value } });
    const watch = harness.stream(follower, "/etcdserverpb.Watch/Watch", undefined, from("watcher"));
    watch.receive(create);
    let sentBytes = 0;
    for (const member of harness.founders) {
      for (const [method, request] of [
        ["KV/Put", { key: "/registry/pods/a/b", value: "0123456789".repeat(100) }],
        ["KV/Range", { key: "/registry/pods/", rangeEnd: "/registry/pods0" }],
        ["KV/Txn", { success: [{ request: { kind: "requestPut", value: { key: "/service/pg/leader" } } }] }],
        ["KV/DeleteRange", { key: "user:1" }],
      ] as const) {
        sentBytes += (await call(method, request, from("app"), member)).length;
      }
    }
    await harness.level();
    const report = await top();
    expect(report.clients).toContainEqual(expect.objectContaining({ name: "api", address: "10.0.0.7" }));
    expect(loadOf(report, "app")).toMatchObject({ requests: 12n, sentBytes: BigInt(sentBytes), watchers: 0n });
    expect(loadOf(report, "app")?.receivedBytes).toBeGreaterThan(3000n);
    expect(loadOf(report, "watcher")).toMatchObject({ requests: 1n, watchers: 1n });
    expect(loadOf(report, "watcher")?.sentBytes).toBeGreaterThan(3000n);
    expect(loadOf(report, "watcher")?.sentBytes).toBeLessThan(watch.sentBytes);
    expect(prefixesOf(report)).toMatchObject({
      "/registry/pods/": { requests: 7n, watchers: 1n },
      "/service/pg/": { requests: 3n },
      "user:": { requests: 3n },
    });
    await harness.cluster.advance(3000);
    expect(loadOf(await top({ windowSeconds: 1 }), "watcher")).toMatchObject({ requests: 0n, watchers: 1n });
    watch.cancel();
    await harness.cluster.advance(3000);
    expect(loadOf(await top({ windowSeconds: 1 }), "watcher")).toBeUndefined();
  });

  it("gives each client the response bytes of its own writes when they overlap", async () => {
    const { harness, leader, call, top } = await started(3);
    const value = Array.from({ length: 3000 }, (_, i) => i * 7919).join();
    for (let n = 0; n < 100; n++) await call("KV/Put", { key: `old/${n}`, value });
    const [large, small] = [from("large"), from("small")];
    const begun = [
      harness.begin(leader, "KV/DeleteRange", { key: "old/", rangeEnd: "old0", prevKv: true }, large),
      ...[1, 2, 3].map((n) => harness.begin(leader, "KV/Put", { key: `new/${n}`, value }, small)),
      harness.begin(leader, "KV/Put", { key: "new/1", prevKv: true }, from("last")),
    ];
    await harness.cluster.until(() => begun.every(({ isOver }) => isOver));
    const bytes = begun.map(({ message }) => BigInt(message?.length ?? 0));
    const report = await top();
    expect(bytes[0]).toBeGreaterThan(2_000_000n);
    expect(loadOf(report, "large")?.sentBytes).toBe(bytes[0]);
    expect(loadOf(report, "small")?.sentBytes).toBe(bytes.slice(1, 4).reduce((sum, one) => sum + one));
    expect(loadOf(report, "last")?.sentBytes).toBe(bytes[4]);
  });

  it.each([300, 1500])("counts each of %i watchers once when their prefixes are merged", async (count) => {
    const { harness, leader, call, top } = await started(1);
    const watch = harness.stream(leader, "/etcdserverpb.Watch/Watch", undefined, from("watcher"));
    for (let n = 0; n < count; n++) {
      const value = WatchCreateRequest.create({ key: Buffer.from(`/service/pg${n}/leader`) });
      watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    }
    // Other prefixes are the heaviest in each second.
    for (let n = 0; n < 300; n++) {
      if (n % 60 === 0) await harness.cluster.advance(1000);
      await call("KV/Range", { key: `/service/pg${n}/leader` }, from("app"));
    }
    const watchers = prefixesOf(await top())["/service/"]?.watchers;
    expect(watchers).toBeLessThanOrEqual(count);
    expect(watchers).toBeGreaterThanOrEqual(count - 100);
    watch.cancel();
    await harness.cluster.advance(3000);
    expect((await top({ windowSeconds: 1 }, from("app"))).prefixes).toEqual([]);
  });

  it("looks back 15 minutes, and no further", async () => {
    const { harness, call, top } = await started(1);
    await harness.cluster.advance(3000);
    await call("KV/Put", { key: "a" }, from("app"));
    await harness.cluster.advance(870_000);
    expect(loadOf(await top({ windowSeconds: 840 }), "app")).toBeUndefined();
    const past = await top({ agoSeconds: 840 });
    expect(loadOf(past, "app")?.requests).toBe(1n);
    expect(past.members[0]?.timelinePpm.findIndex((ppm) => ppm > 0)).toBe(2);
    await harness.cluster.advance(60_000);
    expect(loadOf(await top({ windowSeconds: 900 }), "app")).toBeUndefined();
    await expect(top({ agoSeconds: 841 })).rejects.toThrow("within the last 15 minutes");
    await expect(top({ limit: 101 })).rejects.toThrow("limit must be at most 100");
  });

  it("needs root, and names users", async () => {
    const { harness, leader, top } = await started(1);
    const ask: Ask = (method, request, options) => harness.must(leader, method, request, options);
    await guard(ask, [{ name: "alice", rights: [] }]);
    await expect(top()).rejects.toThrow("user name is empty");
    await expect(top({}, await logIn(ask, "alice"))).rejects.toThrow("permission denied");
    expect((await top({}, await logIn(ask, "root"))).clients.map(({ name }) => name)).toContain("alice");
  });

  it("lists unreachable members, and those without the capability, as not reporting", async () => {
    const { register } = PeerRequests.prototype;
    const older = vi.spyOn(PeerRequests.prototype, "register");
    onTestFinished(() => older.mockRestore());
    older.mockImplementation(function (this: PeerRequests, kind, response) {
      if (kind !== PeerRequestKind.load) register.call(this, kind, response);
    });
    const undeclared = vi.spyOn(PeerMessenger.prototype, "capabilities", "get").mockReturnValue(["leader-lease"]);
    onTestFinished(() => undeclared.mockRestore());
    const { harness, follower, top } = await started(3);
    harness.cluster.crash(follower, "process");
    const reasons = (await top()).members.map(({ notReporting }) => notReporting);
    expect(reasons.sort()).toEqual(["", "etcd or a member under repair", "no response"]);
  });
});

it("a diagnosis names the client that dominates another member, for a minute", async () => {
  const { harness, follower, call } = await started(3);
  const findings = async () => DiagnoseResponse.decode(await call("Insight/Diagnose", {})).findings;
  await call("KV/Put", { key: "a" }, from("app"));
  expect(await findings()).toEqual([]);
  // Work takes no simulated time, so the load is reported as an API thread does.
  const counter = new LoadCounter();
  const flow = createFlow({ id: 1, address: "10.0.0.7", certificateName: "api", userAgent: "app\x1b" });
  counter.add(flow, "/registry/pods/", 20, 0, 5_000_000, 700);
  harness.member(follower).core.addLoad(counter.take());
  const sentence = expect.stringMatching(
    /^The client "api" at 10.0.0.7 \("app\\x1b"\) dominates member \S+, mostly under "\/registry\/pods\/": 20 requests with 5.0 MB took 0.7 s/,
  );
  expect(await findings()).toMatchObject([{ kind: "dominant-client", memberIds: [follower], sentence }]);
  await harness.cluster.advance(62_000);
  expect(await findings()).toEqual([]);
});
