import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { asEtcd, clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const dropsLargePackets = { frameBytesMax: 1400 };
const lease = { ID: 7n, TTL: 5n };

describe("with links that drop large packets", () => {
  it("a deposed leader learns of its successor, and its own client keeps a lease", async () => {
    const { harness, leader, followers, around, load, elections } = await faulty(await mustStart());
    await harness.must(leader, "Lease/LeaseGrant", lease);
    await harness.must(leader, "KV/Put", { key: "leased", lease: lease.ID });
    const renewals = harness.stream(leader, pathOf("Lease/LeaseKeepAlive"));
    around(leader, dropsLargePackets);
    for (let second = 0; second < 16; second++) {
      renewals.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: lease.ID }));
      await load(1000);
    }
    expect(await harness.must(followers[0], "KV/Range", { key: "leased" })).toMatchObject({ count: 1n });
    expect(elections()).toBe(1);
  });

  it("each further leader is replaced as quickly as the first, despite the backoff", async () => {
    const { harness, cluster, around, load } = await faulty(await mustStart());
    for (let round = 0; round < 5; round++) {
      const leader = await harness.led();
      around(leader, dropsLargePackets);
      await load(1600);
      expect(harness.leader).not.toBe(leader);
      around(leader, {});
      await cluster.advance(8000);
    }
  });

  it("one large write that is lost at a follower does not keep its link blocked", async () => {
    const { harness, cluster, followers, around, load } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, dropsLargePackets);
    harness.begin(followers[0], "KV/Put", {
      key: "a",
      value: Buffer.from(new SimulatedRandom(1).bytes(1500)).toString("hex"),
    });
    await load(12_000, 5);
    await harness.must(followers[0], "KV/Put", { key: "a" });
  });

  it("and no fault masking, a leader is replaced after the election timeout", async () => {
    const { leader, around, load, elections } = await faulty(await mustStart(asEtcd));
    around(leader, dropsLargePackets);
    await load(2500);
    expect(elections()).toBe(1);
  });

  it("between all members, the leader stays and every member serves reads, as in etcd", async () => {
    const { harness, cluster, around, load, elections } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, dropsLargePackets);
    await load(2000);
    const reads = [];
    for (let second = 0; second < 12; second++) {
      for (const id of cluster.running) reads.push(harness.begin(id, "KV/Range", { key: "a" }));
      expect(await load(1000)).toEqual([]);
    }
    expect([reads.filter(({ status }) => status?.code !== 0), elections()]).toEqual([[], 0]);
  });
});
