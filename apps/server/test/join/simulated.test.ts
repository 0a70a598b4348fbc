import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { JoiningHost } from "./joining-host.js";
import { database, expectVoter, listOf, one, seed, settle, three, two, write } from "./support.js";

const mustStart = clusters();

describe("a join", () => {
  it("waits for the place of another learner", async () => {
    const harness = await mustStart({ seed });
    await harness.cluster.advance(6000);
    await write(harness, "before");
    const learner = await harness.join(one, { isLearner: true });
    const host = new JoiningHost(harness, 9, [one]);
    host.start();
    await harness.cluster.advance(20_000);
    expect(host.warnings).toEqual(["cannot add a learner: etcdserver: too many learner members in cluster"]);
    await harness.must(one, "Cluster/MemberRemove", { ID: learner });
    harness.cluster.crash(learner, "process");
    await settle(harness, host);
    await expectVoter(harness, host, "before");
  });

  it("changes nothing without a quorum, says why, and proceeds when it is back", async () => {
    const harness = await mustStart({ seed });
    await write(harness, "before");
    const host = new JoiningHost(harness, 3, [two, one]);
    host.loseData(database);
    harness.cluster.crash(two, "process");
    host.start();
    await harness.cluster.advance(40_000);
    expect(host.warnings).toContain("cannot read the member list: etcdserver: no leader");
    expect(host.disk.list("/member/snap")).toEqual(["db", "db-wal"]);
    expect(listOf(harness).map(({ id }) => id)).toEqual([one, two, three]);
    await harness.start(two);
    await settle(harness, host);
    await expectVoter(harness, host, "before");
  });

  it.each([
    { what: "the cluster is connected to", occupant: "this-process", fault: "none", reason: "is running" },
    { what: "only another member reaches", occupant: "this-process", fault: "link", reason: "is running" },
    { what: "only the joining host reaches", occupant: "another-process", fault: "partition", reason: "is running" },
    { what: "is down on another host", occupant: "nobody", fault: "crash", reason: "does not lead to this process" },
  ] as const)("does not displace a member that $what", async ({ occupant, fault, reason }) => {
    const harness = await mustStart({ seed });
    const { cluster } = harness;
    await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID: two });
    if (fault === "link") cluster.network.reject(one, three);
    if (fault === "partition") cluster.network.partition([[one, two], [three]]);
    if (fault === "crash") cluster.crash(three, "process");
    await cluster.advance(15_000);
    const host = new JoiningHost(harness, 3, [one]);
    host.occupant = occupant;
    host.start();
    await cluster.advance(20_000);
    expect(host.warnings).toEqual([expect.stringContaining(reason)]);
    expect(listOf(harness).map(({ id }) => id)).toEqual([one, two, three]);
  });

  it("replaces the learner of an interrupted join on a host that cannot reach its own URL", async () => {
    const harness = await mustStart({ seed, members: 1 });
    await write(harness, "before");
    const host = new JoiningHost(harness, 2, [one]);
    await harness.must(one, "Cluster/MemberAdd", { peerURLs: [host.peerUrl], isLearner: true });
    host.occupant = "nobody";
    host.start();
    await settle(harness, host);
    await expectVoter(harness, host, "before");
  });
});
