import { expect, it } from "vitest";
import { at, bytes, drain, id, type TestMember } from "./support/small-cluster.js";
import { accept, buildLeader, receive } from "./support/test-leader.js";

/** The entries of each append that member 2 gets. */
const appends = (leader: TestMember): number[][] =>
  drain(leader).flatMap(({ to, message }) =>
    to === id(2) && message.kind === "append" ? [message.entries.map(({ index }) => index)] : [],
  );

function respondToHeartbeat(leader: TestMember): number[][] {
  receive(leader, 2, { kind: "heartbeat-response", term: leader.node.term, read: undefined });
  leader.node.step({ kind: "propose", data: bytes("x") });
  return appends(leader);
}

it("repeats the entries of an unanswered probe with each heartbeat response, as etcd does", () => {
  const leader = buildLeader([1, 1]);
  expect([respondToHeartbeat(leader), respondToHeartbeat(leader)]).toEqual([[[3]], [[3, 4]]]);
});

it("repeats a probe without them if so configured, and sends them once that is accepted", () => {
  const leader = buildLeader([1, 1], { sendsProbeEntriesOnce: true });
  expect([respondToHeartbeat(leader), respondToHeartbeat(leader)]).toEqual([[[]], [[]]]);
  accept(leader, 2, 2);
  expect(appends(leader)).toEqual([[3, 4, 5]]);
});

it("sends entries with the first probe after a rejection", () => {
  const leader = buildLeader([1, 1], { sendsProbeEntriesOnce: true });
  const rejection = { hint: at(1), hintTerm: undefined };
  receive(leader, 2, { kind: "append-response", term: leader.node.term, index: at(2), rejection });
  expect([appends(leader), respondToHeartbeat(leader)]).toEqual([[[2, 3]], [[]]]);
});
