import { expect, it } from "vitest";
import type { RaftInput, RaftMessage } from "../src/index.js";
import { at, buildConfState, buildEntry, id, SmallCluster, term } from "./support/small-cluster.js";

const confState = buildConfState({ voters: [id(1), id(2)] });
const from = (member: number, message: RaftMessage): RaftInput => ({ kind: "message", from: id(member), message });
type Case = [name: string, member: number, input: (data: Uint8Array) => RaftInput];

it.each<Case>([
  ...[1, 2].flatMap((member): Case[] => [
    ["a proposal", member, (data) => ({ kind: "propose", data })],
    ["a batch", member, (data) => ({ kind: "propose-batch", proposals: [{ data }] })],
    ["a read", member, (context) => ({ kind: "read-index", context })],
    [
      "a membership change",
      member,
      (context) => ({
        kind: "propose-conf-change",
        change: { version: 1, change: { kind: "add-learner", member: id(3) }, context },
      }),
    ],
  ]),
  ["a forwarded proposal", 1, (data) => from(2, { kind: "propose", entries: [{ kind: "normal", data }] })],
  ["a forwarded read", 1, (context) => from(2, { kind: "read-index", context })],
  ["a read's response", 2, (context) => from(1, { kind: "read-index-response", term: term(1), index: at(1), context })],
  [
    "an append",
    2,
    (data) =>
      from(1, {
        kind: "append",
        term: term(1),
        previous: { index: at(1), term: term(1) },
        entries: [buildEntry({ index: at(2), data })],
        commit: at(1),
      }),
  ],
  [
    "a snapshot",
    2,
    (data) => from(1, { kind: "snapshot", term: term(1), snapshot: { index: at(9), term: term(1), confState, data } }),
  ],
])("reusing the buffer of %s at member %i changes nothing", (_, member, inputOf) => {
  const readiesAfter = (given: string, overwritten: string) => {
    const cluster = new SmallCluster(confState, 2);
    cluster.step(1, { kind: "campaign" });
    const buffer = Buffer.from(given);
    cluster.member(member).node.step(inputOf(buffer));
    buffer.write(overwritten);
    if (member === 2) cluster.cut(1);
    cluster.settle();
    return cluster.members.map(({ readies }) => readies);
  };
  expect(readiesAfter("first", "other")).toEqual(readiesAfter("first", "first"));
  expect(readiesAfter("first", "other")).not.toEqual(readiesAfter("other", "other"));
});
