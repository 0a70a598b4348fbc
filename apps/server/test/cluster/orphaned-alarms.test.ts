import type { MemberId } from "@quorate/common";
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { guard, logIn } from "../support/guarded.js";

const mustStart = clusters();

async function build() {
  let forcesNewCluster = false;
  const harness = await mustStart({ options: () => ({ isReconfigStrict: false, forcesNewCluster }) });
  const leader = await harness.led();
  const [follower, other] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  const raise = (memberID: bigint, alarm: number) =>
    harness.must(leader, "Maintenance/Alarm", { action: AlarmAction.ACTIVATE, memberID, alarm });
  const force = async (id: MemberId): Promise<void> => {
    await harness.level();
    for (const running of harness.cluster.running) harness.cluster.crash(running, "process");
    forcesNewCluster = true;
    await harness.start(id);
    await harness.led();
  };
  return { harness, leader, follower, other, raise, force };
}

const alarmedAt = (harness: ClusterHarness, id: MemberId): bigint[] =>
  harness
    .member(id)
    .state.alarms.list(AlarmType.NONE)
    .map(({ memberID }) => memberID);

describe("the alarm of a member", () => {
  it.each([AlarmType.NOSPACE, AlarmType.CORRUPT])("of type %i ends when the member is removed", async (alarm) => {
    const { harness, leader, follower, other, raise } = await build();
    await raise(other, alarm);
    await harness.must(leader, "Cluster/MemberRemove", { ID: other });
    await harness.must(follower, "KV/Put", { key: "a", value: "1" });
    expect([alarmedAt(harness, leader), alarmedAt(harness, follower)]).toEqual([[], []]);
  });

  it("ends when the leader removes itself, with authentication enabled", async () => {
    const { harness, leader, follower, raise } = await build();
    await raise(leader, AlarmType.NOSPACE);
    const ask: Parameters<typeof guard>[0] = (method, request, options) =>
      harness.must(follower, method, request, options);
    await guard(ask, []);
    await ask("Cluster/MemberRemove", { ID: leader }, await logIn(ask, "root"));
    await harness.cluster.advance(10_000);
    expect(alarmedAt(harness, follower)).toEqual([]);
  });

  it("ends when a new cluster is forced without the member", async () => {
    const { harness, follower, other, raise, force } = await build();
    await raise(other, AlarmType.CORRUPT);
    await force(follower);
    await harness.must(follower, "KV/Put", { key: "a", value: "1" });
    expect(alarmedAt(harness, follower)).toEqual([]);
  });

  it("stays for the survivor, for the whole cluster, and for an ID that a client made up", async () => {
    const { harness, follower, other, raise, force } = await build();
    for (const id of [0n, follower, other, 99n]) await raise(id, AlarmType.CORRUPT);
    await force(follower);
    await harness.cluster.advance(10_000);
    expect(alarmedAt(harness, follower).toSorted()).toEqual([0n, follower, 99n]);
  });
});
