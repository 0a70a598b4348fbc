import type { LogIndex, MemberId } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { encodeConfChange, entryKindOf } from "@quorate/raft/internal";
import { encodeMemberChange } from "@quorate/state-machine";
import { describe, expect, it } from "vitest";
import { findForceRemoved, possibleMembers } from "../../src/member/force-new-cluster.js";
import type { MemberOptions } from "../../src/lifecycle/start/open-member.js";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

/** Three members with one key, and a way to restart any of them with --force-new-cluster. */
async function build(options: Partial<MemberOptions> = {}) {
  let forced: Partial<MemberOptions> = {};
  const harness = await mustStart({ options: () => ({ isReconfigStrict: false, ...options, ...forced }) });
  const leader = await harness.led();
  const followers = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  await harness.must(leader, "KV/Put", { key: "a", value: "1" });
  await harness.level();
  const force = async (id: MemberId, more: Partial<MemberOptions> = {}): Promise<void> => {
    forced = { forcesNewCluster: true, ...more };
    await harness.start(id).finally(() => {
      forced = {};
    });
  };
  const crashAll = (): void => {
    for (const id of harness.cluster.running) harness.cluster.crash(id, "process");
  };
  return { harness, leader, followers, force, crashAll };
}

async function keysAt(harness: ClusterHarness, id: MemberId): Promise<unknown> {
  const { kvs } = await harness.must(id, "KV/Range", { key: "a", rangeEnd: "z" });
  return (kvs as { key: string }[]).map(({ key }) => key);
}

const membersAt = (harness: ClusterHarness, id: MemberId) => harness.member(id).state.membership.list();

describe("a forced new cluster", () => {
  it("lists the survivor at its new address, which may be a lost member's", async () => {
    const { harness, leader, followers, force, crashAll } = await build();
    const peerURLs = [`http://10.0.0.${leader}:2380`];
    crashAll();
    await force(followers[0], { peerURLs, name: "renamed" });
    expect(membersAt(harness, followers[0])).toMatchObject([{ name: "renamed", peerURLs }]);
  });

  it("can be made of a learner, and grows again", async () => {
    const { harness, leader, force, crashAll } = await build();
    const learner = await harness.join(leader, { isLearner: true });
    crashAll();
    await force(learner);
    expect(membersAt(harness, learner)).toMatchObject([{ id: learner, isLearner: false }]);
    await harness.join(learner);
    expect(await keysAt(harness, await harness.join(learner))).toEqual(["a"]);
  });

  it.each(["add", "remove other", "remove self"])("keeps the writes behind a pending %s", async (change) => {
    const { harness, leader, followers, force, crashAll } = await build();
    // A change enters the log only while a quorum answers heartbeats.
    for (const id of followers) harness.cluster.machine(id).disk.stall();
    const before = harness.member(leader).state.mvcc.applied.index;
    if (change === "add") harness.begin(leader, "Cluster/MemberAdd", { peerURLs: ["http://10.0.0.9:2380"] });
    else harness.begin(leader, "Cluster/MemberRemove", { ID: change === "remove self" ? leader : followers[0] });
    await harness.cluster.advance(100);
    harness.begin(leader, "KV/Put", { key: "b" });
    await harness.cluster.advance(100);
    expect(harness.member(leader).state.mvcc.applied.index).toBe(before);
    crashAll();
    await force(leader);
    // The pending change, the put, the forced removals and the new term's entry.
    const removals = { add: 3, "remove other": 1, "remove self": 2 }[change] ?? 0;
    expect(harness.member(leader).state.mvcc.applied.index).toBe(before + 3 + removals);
    expect(membersAt(harness, leader)).toMatchObject([{ id: leader }]);
    harness.cluster.crash(leader, "power");
    await harness.start(leader);
    expect(await keysAt(harness, leader)).toEqual(["a", "b"]);
  });

  it("takes no entries from an old leader that is still running", async () => {
    const { harness, leader, followers, force } = await build();
    await harness.cluster.finished(harness.cluster.stop(followers[0]));
    for (const key of ["b", "c", "d", "e", "f"]) await harness.must(leader, "KV/Put", { key });
    await force(followers[0]);
    expect(harness.member(followers[0]).state.membership.shouldDisconnect(leader)).toBe(true);
    await harness.cluster.advance(3000);
    expect(await keysAt(harness, followers[0])).toEqual(["a"]);
  });

  it("still refuses the old members after a crash and another forced start", async () => {
    const { harness, leader, followers, force, crashAll } = await build();
    const [survivor, other] = followers;
    crashAll();
    await force(survivor);
    await harness.must(survivor, "KV/Put", { key: "forced" });
    harness.cluster.crash(survivor, "power");

    await force(survivor);

    // The handshake asks this. The simulated network has none, so start/beginnings.test.ts has the old members call.
    const { membership } = harness.member(survivor).state;
    expect([leader, other].map((id) => membership.shouldDisconnect(id))).toEqual([true, true]);
    expect(await keysAt(harness, survivor)).toEqual(["a", "forced"]);
  });

  it("expels only by committed removals that leave the member alone", async () => {
    const { harness, leader, followers } = await build();
    const { mvcc, membership } = harness.member(leader).state;
    const expelled = (removed: MemberId[], committed: number) => {
      const entries = removed.map((id, at) => {
        const change = encodeMemberChange({ kind: "remove", id });
        const index = (mvcc.applied.index + 1 + at) as LogIndex;
        return { index, term: mvcc.applied.term, kind: entryKindOf(change), data: encodeConfChange(change) };
      });
      const commit = mvcc.applied.index + committed;
      return findForceRemoved({ entries, commit }, mvcc, { member: leader, cluster: membership.cluster });
    };

    expect(expelled(followers, 2)).toEqual(followers);
    expect(expelled(followers, 1)).toEqual([]);
    expect(expelled([followers[0], leader], 2)).toEqual([]);
    expect(expelled([99n as MemberId, ...followers], 3)).toEqual(followers);
  });

  it("leaves every added member as a source of repairs until its removal is committed", () => {
    const [old, added] = [1n as MemberId, 2n as MemberId];
    const record = { id: added, name: "", peerURLs: ["http://added:2380"], clientURLs: [], isLearner: true };
    const entries = [
      encodeMemberChange({ kind: "remove", id: old }),
      encodeMemberChange({ kind: "add", record, learnersMax: 1 }),
      encodeMemberChange({ kind: "add", record: { ...record, id: old }, learnersMax: 2 }),
    ].map((change, at) => ({ index: at + 1, term: 2, kind: entryKindOf(change), data: encodeConfChange(change) }));

    const members = [0, 1, 3].map((commit) => possibleMembers([old], { entries: entries as Entry[], commit }));

    expect(members).toEqual([[old, added], [added], [added]]);
  });

  it("is refused for a removed member", async () => {
    const { harness, leader, followers, force, crashAll } = await build();
    await harness.must(leader, "Cluster/MemberRemove", { ID: leader });
    await harness.cluster.finished(harness.cluster.stop(leader));
    crashAll();
    await expect(force(leader)).rejects.toMatchObject({ fault: { code: "recover/not-a-member", member: leader } });
    await force(followers[0]);
    expect(await keysAt(harness, followers[0])).toEqual(["a"]);
  });
});

describe("a leader that stops", () => {
  /** In simulated time. */
  async function stopMs({ cluster }: ClusterHarness, id: MemberId): Promise<number> {
    const startMs = cluster.clock.monotonicMs();
    await cluster.finished(cluster.stop(id));
    return cluster.clock.monotonicMs() - startMs;
  }

  it("does not wait to hear of its successor when it was removed", async () => {
    const { harness, leader, followers } = await build();
    await harness.must(followers[0], "Cluster/MemberRemove", { ID: leader });
    expect(await stopMs(harness, leader)).toBeLessThan(500);
    expect(followers).toContain(await harness.led());
  });

  it("waits one election timeout for peers that are frozen", async () => {
    const { harness, leader, followers } = await build();
    for (const id of followers) harness.cluster.pause(id);
    expect(await stopMs(harness, leader)).toBeLessThan(1500);
  });

  it("does not wait for peers that are down", async () => {
    const { harness, leader, followers } = await build();
    for (const id of followers) harness.cluster.crash(id, "process");
    await harness.cluster.advance(200);
    expect(await stopMs(harness, leader)).toBeLessThan(500);
  });
});
