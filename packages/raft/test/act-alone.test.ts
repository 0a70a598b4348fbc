import { describe, expect, it } from "vitest";
import { buildConfState, bytes, drain, id, SmallCluster, term, text } from "./support/small-cluster.js";

const two = buildConfState({ voters: [id(1), id(2)] });

/** Member 1 leads in term 1, and has lost member 2. */
function separated(): SmallCluster {
  const cluster = new SmallCluster(two, 2, () => ({ isCheckQuorumOn: true, isPreVoteOn: true }));
  cluster.step(1, { kind: "campaign" });
  cluster.cut(2);
  return cluster;
}

const actAlone = (cluster: SmallCluster, member: number) =>
  cluster.step(member, { kind: "act-alone", term: cluster.member(member).node.term });
const propose = (cluster: SmallCluster, member: number, data: string) =>
  cluster.step(member, { kind: "propose", data: bytes(data) });
const applied = (cluster: SmallCluster, member: number) => cluster.member(member).applied.map(text).join("");

describe("a leader that acts alone", () => {
  it("commits the entries and confirms the reads that were waiting, and keeps its leadership", () => {
    const cluster = separated();
    const { node, readStates } = cluster.member(1);
    propose(cluster, 1, "a");
    cluster.step(1, { kind: "read-index", context: bytes("r") });
    expect([applied(cluster, 1), readStates, node.singleVoterReadIndex]).toEqual(["", [], undefined]);
    actAlone(cluster, 1);
    expect([applied(cluster, 1), readStates.length, node.singleVoterReadIndex]).toEqual(["a", 1, 2]);
    cluster.tick(1, 50);
    expect([node.isLeader, node.isActingAlone]).toEqual([true, true]);
  });

  it("counts only its own disk", () => {
    const cluster = separated();
    const { node } = cluster.member(1);
    actAlone(cluster, 1);
    node.step({ kind: "propose", data: bytes("a") });
    const done = node.takeReady()?.persist?.done;
    const message = { kind: "append-response", term: node.term, index: node.status().lastIndex } as const;
    node.step({ kind: "message", from: id(2), message: { ...message, rejection: undefined } });
    expect([node.status().commit, node.lastStored?.index]).toEqual([1, 1]);
    if (done !== undefined) node.step(done);
    expect(node.status().commit).toBe(2);
  });

  it("still replicates, and needs its peer again when the host says so", () => {
    const cluster = separated();
    actAlone(cluster, 1);
    propose(cluster, 1, "a");
    cluster.step(1, { kind: "stop-acting-alone" });
    propose(cluster, 1, "b");
    expect(applied(cluster, 1)).toBe("a");
    cluster.join();
    cluster.tick(1, 2);
    expect([applied(cluster, 1), applied(cluster, 2)]).toEqual(["ab", "ab"]);
  });

  it.each([
    ["remove", 1, false],
    ["add-learner", 1, false],
    ["add-voter", 3, false],
    ["add-voter", 2, true],
    ["add-learner", 3, true],
    ["update", 1, true],
    ["remove", 2, true],
  ] as const)("after the change %s of member %i: %s", (kind, member, isAlone) => {
    const cluster = separated();
    actAlone(cluster, 1);
    const change = { version: 1, change: { kind, member: id(member) }, context: bytes("") } as const;
    cluster.step(1, { kind: "propose-conf-change", change });
    const { node } = cluster.member(1);
    expect([node.isActingAlone, node.status().commit]).toEqual([isAlone, isAlone ? 2 : 1]);
  });

  it("does not do so in its next term", () => {
    const cluster = separated();
    actAlone(cluster, 1);
    cluster.step(1, { kind: "step-down" });
    cluster.join();
    cluster.step(2, { kind: "forget-leader" });
    cluster.step(1, { kind: "campaign" });
    expect([cluster.member(1).node.isLeader, cluster.member(1).node.isActingAlone]).toEqual([true, false]);
  });
});

describe("act-alone", () => {
  it("elects a candidate, but only once its own vote is stored", () => {
    const cluster = separated();
    const member = cluster.member(2);
    const { node } = member;
    node.step({ kind: "campaign", skipsPreVote: true });
    node.step({ kind: "act-alone", term: term(2) });
    expect([node.term, node.isOwnVoteStored, node.isLeader]).toEqual([2, false, false]);
    drain(member);
    actAlone(cluster, 2);
    propose(cluster, 2, "b");
    expect([node.term, applied(cluster, 2)]).toEqual([2, "b"]);
  });

  it("has no effect on a follower, on a pre-candidate that has led its term, or in another term", () => {
    const cluster = separated();
    actAlone(cluster, 2);
    cluster.step(1, { kind: "act-alone", term: term(2) });
    expect(cluster.members.map(({ node }) => node.isActingAlone)).toEqual([false, false]);
    cluster.step(1, { kind: "step-down" });
    cluster.step(1, { kind: "campaign" });
    actAlone(cluster, 1);
    expect(cluster.member(1).node.status().role).toBe("pre-candidate");
  });
});
