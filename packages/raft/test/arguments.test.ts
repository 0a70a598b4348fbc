import { expect, it } from "vitest";
import { encodeEntry, encodeMessage, MemoryLog, RaftNode } from "../src/index.js";
import { buildConfState, buildMember, bytes, drain, id } from "./support/small-cluster.js";

const rejection = (text: string) =>
  expect.objectContaining({ code: "argument/invalid", message: expect.stringContaining(text) });

const ports = { random: { integer: (min: number) => min }, log: new MemoryLog() };
const start = (fields: object) => ({ id: id(1), start: fields });
const restart = (lists: object) => start({ kind: "restart", confState: buildConfState(lists) });

it.each<[string, unknown, unknown?]>([
  ["options must be an object", null],
  ["options.id must be a bigint", { id: 1 }],
  ["ports.random.integer must be a function", restart({}), null],
  ["ports.random.integer must be a function", restart({}), {}],
  ["ports.log must be an object", restart({}), { random: ports.random }],
  ['options.start.kind must be one of "restart", "bootstrap"', { id: id(1) }],
  ["options.start.peers must be an array", start({ kind: "bootstrap" })],
  ["the member of a peer must", start({ kind: "bootstrap", peers: [null] })],
  ["the context of a peer must", start({ kind: "bootstrap", peers: [{ member: id(1) }] })],
  ["options.start.confState must be an object", start({ kind: "restart" })],
  ["options.start.confState.voters must be an array", restart({ voters: null })],
  ["a member in confState.learners must", restart({ learners: [2] })],
])("a start is refused with '%s' (%#)", (message, options, given = ports) => {
  expect(() => new RaftNode(options as never, given as never)).toThrow(rejection(message));
});

const context = bytes("");
const change = (fields: object) => ({ kind: "propose-conf-change", change: { version: 2, context, ...fields } });

it.each<[string, object]>([
  ["input.data must", { kind: "propose", data: "text" }],
  ["the data of a proposal must", { kind: "propose-batch", proposals: [{ data: context }, { data: "text" }] }],
  ["input.index must", { kind: "applied" }],
  ["input.from must", { kind: "message", from: 2, message: { kind: "timeout-now" } }],
  ["the kind of a decoded message must be a string", { kind: "message", from: id(2), message: context }],
  ["the kind of a decoded message must be a string", { kind: "message", from: id(2) }],
  ["change.version must", { kind: "propose-conf-change" }],
  ["input.context must", { kind: "read-index", context: "text" }],
  ["input.to must", { kind: "transfer", to: 2 }],
  ["input.peer must", { kind: "unreachable", peer: 2 }],
  ["input.peer must", { kind: "entries-loaded", peer: 2 }],
  ["input.peer must", { kind: "snapshot-status", peer: 2 }],
  ["change.version must be one of 1, 2", change({ version: 3 })],
  ["change.version must", { ...change({ version: 3 }), kind: "conf-change-applied" }],
  ["change.context must", change({ context: "text" })],
  ["change.changes must", change({})],
  ['change.transition must be one of "auto", "implicit", "explicit"', change({ changes: [] })],
  ['a change must be one of "add-voter", "add-learner", "remove", "update"', change({ version: 1 })],
  ["the member of a change must", change({ transition: "auto", changes: [{ kind: "remove", member: 2 }] })],
])("a step is refused with '%s', and changes nothing (%#)", (message, input) => {
  const member = buildMember(id(1), buildConfState({ voters: [id(1)] }));
  member.node.step({ kind: "campaign" });
  drain(member);
  expect(() => member.node.step(input as never)).toThrow(rejection(message));
  expect(member.node.takeReady()).toBeUndefined();
});

it("a log refuses entries that are not an array", () => {
  expect(() => new MemoryLog().append(null as never)).toThrow(rejection("entries must be an array"));
});

it("an encoder refuses data that are not bytes", () => {
  expect(() => encodeEntry({ data: "text" } as never)).toThrow(rejection("entry.data must"));
  const read = { kind: "read-index", context: "text" };
  expect(() => encodeMessage(read as never)).toThrow(rejection("the data to encode must"));
});
