// In JavaScript, because a compiler would refuse these calls.
import { RealRandom } from "@quorate/common";
import { expect, it } from "vitest";
import { emptyConfState, encodeEntry, MemoryLog, RaftNode } from "../src/index.js";

const startWith = (voters) => ({ kind: "restart", hardState: undefined, confState: { ...emptyConfState, voters } });
const ports = () => ({ random: new RealRandom(), log: new MemoryLog() });

it("refuses a wrong start", () => {
  expect(() => new RaftNode({ id: 1, start: startWith([1n]) }, ports())).toThrow("options.id must be a bigint");
  expect(() => new RaftNode({ id: 1n, start: startWith([1]) }, ports())).toThrow("confState.voters must be a bigint");
  expect(() => new RaftNode({ id: 1n }, ports())).toThrow("options.start.kind must be one of");
  expect(() => new RaftNode({ id: 1n, start: startWith([1n]) })).toThrow("ports.random.integer must be a function");
  const start = { kind: "bootstrap", peers: [{ member: 1n }] };
  expect(() => new RaftNode({ id: 1n, start }, ports())).toThrow("the context of a peer must be a Uint8Array");
});

it("refuses wrong inputs, which then cause no work", () => {
  const node = new RaftNode({ id: 1n, start: startWith([1n, 2n]) }, ports());
  const change = { version: 1, change: { kind: "add-voter", member: 3 }, context: new Uint8Array() };
  const inputs = {
    "input.data must be a Uint8Array, but is a string": { kind: "propose", data: "hello" },
    "the data of a proposal must be": { kind: "propose-batch", proposals: [{ data: new Uint8Array(1) }, { data: {} }] },
    "input.context must be": { kind: "read-index", context: 1 },
    "input.from must be a bigint": { kind: "message", from: 2, message: {} },
    "a decoded message": { kind: "message", from: 2n, message: new Uint8Array(4) },
    "the member of a change must be a bigint": { kind: "propose-conf-change", change },
    "input.to must be a bigint": { kind: "transfer", to: "2" },
    "input.index must be an integer": { kind: "applied" },
  };
  for (const [message, input] of Object.entries(inputs)) expect(() => node.step(input)).toThrow(message);
  expect(node.takeReady()).toBeUndefined();
});

it("neither encodes a string as zeros nor ignores a single entry", () => {
  const entry = { index: 1, term: 1, kind: "normal", data: "hello" };
  expect(() => encodeEntry(entry)).toThrow("must be a Uint8Array");
  expect(() => new MemoryLog().append(entry)).toThrow("entries must be an array");
});
