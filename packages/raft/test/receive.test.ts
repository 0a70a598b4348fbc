import { expect, it } from "vitest";
import { at, buildMember, drain, id, term } from "./support/small-cluster.js";
import { buildLeader, receive, three } from "./support/test-leader.js";

it("refuses a response from outside the configuration, which would otherwise depose the leader", () => {
  const { node } = buildLeader([1]);
  const message = { kind: "append-response", term: term(9), index: at(1), rejection: undefined } as const;
  expect(node.step({ kind: "message", from: id(4), message })).toMatchObject({ code: "raft/step-unknown-peer" });
  expect(node.status()).toMatchObject({ role: "leader", term: 2 });
});

it.each([
  [9, 1],
  [10, 5],
])("after %i ticks without its leader, a candidate of term 5 leaves a follower in term %i", (ticks, expected) => {
  // A learner's timeout starts no election, so it keeps its leader.
  const member = buildMember(id(4), { ...three, learners: [id(4)] }, { isCheckQuorumOn: true });
  receive(member, 1, { kind: "heartbeat", term: term(1), commit: at(0), read: undefined });
  for (let tick = 0; tick < ticks; tick++) member.node.step({ kind: "tick" });
  drain(member);
  receive(member, 2, { kind: "vote", term: term(5), last: { index: at(0), term: term(0) }, isTransfer: false });
  expect(member.node.term).toBe(expected);
});
