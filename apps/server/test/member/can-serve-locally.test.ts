import type { MemberId } from "@quorate/common";
import { describe, expect, it, onTestFinished } from "vitest";
import { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";

const start = clusters();
const one = 1n as MemberId;

describe("canServeLocally", () => {
  it("is false for a member that has never joined its cluster", async () => {
    const harness = new ClusterHarness();
    onTestFinished(() => harness.dispose());
    await harness.cluster.finished(harness.cluster.start(one));
    await harness.cluster.until(() => harness.member(one).state.membership.list().length === 3);
    expect(harness.member(one).canServeLocally()).toBe(false);
  });

  it("is true after a restart without a quorum, and false while there is a leader", async () => {
    const harness = await start();
    expect(harness.member(one).canServeLocally()).toBe(false);
    for (const id of harness.founders) await harness.cluster.finished(harness.cluster.stop(id));
    await harness.cluster.finished(harness.cluster.start(one));
    await harness.cluster.until(() => harness.member(one).canServeLocally());
    expect(harness.member(one).state.membership.get(one)?.name).toBe("m1");
  });
});
