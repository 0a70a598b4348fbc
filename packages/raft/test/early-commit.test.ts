import { describe, expect, it } from "vitest";
import { encodeConfChange } from "../src/codec/conf-change-codec.js";
import {
  buildConfState,
  buildMember,
  bytes,
  drain,
  id,
  type MemberSetup,
  term,
  type TestMember,
} from "./support/small-cluster.js";
import { accept, buildLeader, receive } from "./support/test-leader.js";

function propose(member: TestMember, from: number): void {
  receive(member, from, { kind: "propose", entries: [{ kind: "normal", data: bytes("x") }] });
}

/** What a member hears: for each append its entries and the commit index. */
const heardBy = (member: TestMember, number: number): readonly string[] =>
  drain(member).flatMap(({ to, message }) =>
    to === id(number) && message.kind === "append"
      ? [`${message.entries.map(({ index }) => index).join()} commit ${message.commit}`]
      : [],
  );

function buildSettled(setup: MemberSetup = {}): TestMember {
  const member = buildLeader([], { isCommitForetold: true, ...setup });
  for (const from of [2, 3]) accept(member, from, 1);
  drain(member);
  return member;
}

describe("a foretold commit", () => {
  it("reaches the member that has passed on a proposal before it has answered, and no other", () => {
    const heard = ([2, 3] as const).map((number) => {
      const member = buildSettled();
      propose(member, 2);
      return heardBy(member, number);
    });
    expect(heard).toEqual([["2 commit 1", " commit 2"], ["2 commit 1"]]);
  });

  it("is only news for the others when the entry is committed", () => {
    const heard = ([2, 3] as const).map((number) => {
      const member = buildSettled();
      propose(member, 2);
      drain(member);
      accept(member, 2, 2);
      expect(member.node.status().commit).toBe(2);
      return heardBy(member, number);
    });
    expect(heard).toEqual([[], [" commit 2"]]);
  });

  it("waits for enough others where the member and the leader are no quorum", () => {
    const voters = [1, 2, 3, 4, 5].map(id);
    const member = buildMember(id(1), buildConfState({ voters }), { isCommitForetold: true });
    member.node.step({ kind: "campaign" });
    drain(member);
    for (const from of [2, 3]) receive(member, from, { kind: "vote-response", term: term(1), isGranted: true });
    drain(member);
    for (const from of [2, 3, 4, 5]) accept(member, from, 1);
    drain(member);
    propose(member, 2);
    expect(heardBy(member, 2)).toEqual(["2 commit 1"]);
    accept(member, 4, 2);
    expect(heardBy(member, 2)).toEqual([" commit 2"]);
  });

  it("says nothing before an entry of the leader's term is committed (Raft paper, figure 8)", () => {
    const member = buildLeader([1, 1], { isCommitForetold: true });
    propose(member, 2);
    expect(heardBy(member, 2).filter((heard) => !heard.endsWith("commit 0"))).toEqual([]);
  });

  it("leaves out a change of the members: the leader has to apply it before anybody asks for the next one", () => {
    const member = buildSettled();
    const data = encodeConfChange({ version: 1, change: { kind: "add-learner", member: id(4) }, context: bytes("") });
    receive(member, 2, { kind: "propose", entries: [{ kind: "conf-change", data }] });
    expect(heardBy(member, 2)).toEqual(["2 commit 1"]);
    propose(member, 2);
    expect(heardBy(member, 2)).toEqual(["3 commit 1"]);
    accept(member, 3, 3);
    expect(heardBy(member, 2)).toEqual([" commit 3"]);
  });

  it("is seen by reads from then on, with the leader that told it", () => {
    const member = buildSettled();
    propose(member, 2);
    drain(member);
    expect(member.node.furthestCommit).toBe(2);
    const context = bytes("read");
    receive(member, 3, { kind: "read-index", context, askedIn: term(1) });
    expect(drain(member).map(({ message }) => message)).toEqual([
      { kind: "read-index-response", term: 1, index: 2, context },
    ]);
    expect(member.node.status().commit).toBe(1);
  });

  it("is not told unless it is wanted", () => {
    const member = buildSettled({ isCommitForetold: false });
    propose(member, 2);
    expect(heardBy(member, 2)).toEqual(["2 commit 1"]);
  });
});
