import type { MemberId } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";
import { guard } from "../support/guarded.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const read = { key: "secret", serializable: true };
const notCaughtUp = { code: 14, message: expect.stringContaining("serves no data until it has caught up") };

/** Makes each request that reveals data, without credentials, and expects its refusal. */
async function expectNoData(harness: ClusterHarness, member: MemberId) {
  const stream = (method: string, request: object) =>
    harness.stream(member, pathOf(method), encodeRequest(method, { ...request }));
  const watch = harness.stream(member, pathOf("Watch/Watch"));
  const value = { key: "secret", startRevision: 1n };
  watch.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
  const streams = [
    watch,
    stream("KV/RangeStream", read),
    stream("Maintenance/Snapshot", {}),
    stream("Insight/DiskUsage", {}),
  ];
  const calls = [
    harness.begin(member, "KV/Range", read),
    harness.begin(member, "KV/Txn", { success: [{ request: { kind: "requestRange", value: read } }] }),
    ...["Lease/LeaseLeases", "Maintenance/Hash", "Maintenance/HashKV", "Insight/Top", "Insight/Changes"].map((method) =>
      harness.begin(member, method, {}),
    ),
  ];
  await harness.cluster.advance(100);
  expect(streams.map((one) => one.sentMessages)).toEqual(streams.map(() => 0));
  for (const { path, status } of [...streams, ...calls]) expect(status, path).toEqual(notCaughtUp);
}

/** Enables authentication while a follower is down. */
async function missAuthentication() {
  const { harness, cluster, leader, followers } = await faulty(await mustStart());
  const [away, third] = followers;
  await harness.must(leader, "KV/Put", { key: "secret", value: "hunter2" });
  await harness.level();
  await cluster.finished(cluster.stop(away));
  // Too large for a link that drops large packets.
  await harness.must(leader, "KV/Put", {
    key: "large",
    value: Buffer.from(new SimulatedRandom(1).bytes(4000)).toString("hex"),
  });
  await guard((method, request, options) => harness.must(leader, method, request, options), []);
  return { harness, cluster, away, others: [leader, third] };
}

describe("a member that was down while authentication was enabled", () => {
  it("gives its status but no data without a quorum, and asks for credentials once it has one", async () => {
    const { harness, cluster, away, others } = await missAuthentication();
    for (const id of others) await cluster.finished(cluster.stop(id));
    await cluster.finished(cluster.start(away));
    await cluster.until(() => harness.member(away).canServeLocally());
    await expectNoData(harness, away);
    for (const method of ["Maintenance/Status", "Insight/Diagnose", "Cluster/MemberList"])
      await harness.must(away, method, {});

    await harness.start(...others);
    await cluster.finished(harness.member(away).core.caughtUp());
    const error = { message: "etcdserver: user name is empty" };
    expect(await harness.ask(away, "KV/Range", read)).toMatchObject({ error });
  });

  it("gives no data while it hears its leader but cannot catch up, and recovers without a client's request", async () => {
    const { harness, cluster, away, others } = await missAuthentication();
    for (const id of others) cluster.network.impair(id, away, { frameBytesMax: 1400, hasUrgentLane: true });
    await harness.start(away);
    expect(harness.member(away).state.auth.isEnabled).toBe(false);
    await expectNoData(harness, away);

    for (const id of others) cluster.network.impair(id, away, {});
    await cluster.advance(10_000);
    const error = { message: "etcdserver: user name is empty" };
    expect(await harness.ask(away, "KV/Range", read)).toMatchObject({ error });
  });
});

it("names no key prefix in the diagnosis of a restarted member without a quorum", async () => {
  const quotaBytes = 400_000;
  const harness = await mustStart({ members: 2, options: { quotaBytes, reportedQuotaBytes: quotaBytes } });
  const { cluster } = harness;
  const member = await harness.led();
  const random = new SimulatedRandom(1);
  const put = (n: number) =>
    harness.ask(member, "KV/Put", { key: `/secret/${n}`, value: Buffer.from(random.bytes(6000)).toString("base64") });
  for (let n = 0; "ok" in (await put(n)); n++) await cluster.advance(50);
  await cluster.advance(1000);
  const diagnose = async () => {
    const { findings } = await harness.must(member, "Insight/Diagnose", {});
    return (findings as { sentence: string }[]).map(({ sentence }) => sentence).join(" ");
  };
  expect(await diagnose()).toContain("/secret/");

  for (const id of [1n, 2n] as MemberId[]) await cluster.finished(cluster.stop(id));
  await cluster.finished(cluster.start(member));
  await cluster.until(() => harness.member(member).canServeLocally());
  const sentences = await diagnose();
  expect(sentences).toContain("quota");
  expect(sentences).not.toContain("/secret/");
});
