import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

/** A cluster that has run long enough for membership changes. */
async function start() {
  const harness = await mustStart();
  const leader = await harness.led();
  await harness.cluster.advance(6000);
  const followers = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  return { harness, leader, followers };
}

describe("with the leader's peer port closed", () => {
  it("a follower adds and promotes a learner", async () => {
    const { harness, leader, followers } = await start();
    harness.cluster.network.closePort(leader);
    const learner = await harness.join(followers[0], { isLearner: true });
    await harness.must(followers[0], "Cluster/MemberPromote", { ID: learner });
    expect(harness.member(leader).state.membership.get(learner)?.isLearner).toBe(false);
  });
});

describe("with the followers' peer ports closed", () => {
  it("the leader hands over to one that has connected to it", async () => {
    const { harness, leader, followers } = await start();
    for (const id of followers) harness.cluster.network.closePort(id);
    await harness.cluster.advance(500);
    await harness.cluster.finished(harness.member(leader).transferLeadership());
    expect(followers).toContain(harness.leader);
  });
});
