import type { MemberId } from "@quorate/common";
import { memberFromJson } from "@quorate/datadir/internal";
import { expect, it } from "vitest";
import { encodeMemberChange } from "../../src/index.js";
import { memberRecord, TestState } from "../support/test-state.js";

const [a, b, c] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const witness = { url: "s3://bucket/prefix", id: "5f".repeat(16) };

function withVoters(...voters: MemberId[]): TestState {
  const machine = new TestState();
  for (const id of voters) machine.add(memberRecord(id));
  return machine;
}

it("adds a witness only to two voters that have none", () => {
  for (const voters of [[a], [a, b, c]])
    expect(withVoters(...voters).change({ kind: "witness", witness })).toBe("server/witness-refused");
  const machine = withVoters(a, b);
  expect(machine.change({ kind: "witness", witness })).toBe("done");
  expect(machine.change({ kind: "witness", witness: { ...witness, id: "6e".repeat(16) } })).toBe(
    "server/witness-refused",
  );
  expect(machine.state.membership.witness).toEqual(witness);
  expect(machine.raft.confState.voters).toEqual([a, b]);
});

it("drops the witness for a third voter, which version 0.5.0 would add too", () => {
  const machine = withVoters(a, b);
  machine.change({ kind: "witness", witness });
  expect(machine.add(memberRecord(c, true))).toBe("done");
  expect(machine.state.membership.witness).toEqual(witness);
  expect(machine.change({ kind: "promote", id: c })).toBe("done");
  expect(machine.state.membership.witness).toBeUndefined();
});

it("keeps the witness while a voter is replaced", () => {
  const machine = withVoters(a, b);
  machine.change({ kind: "witness", witness });
  expect([machine.change({ kind: "remove", id: b }), machine.add(memberRecord(c))]).toEqual(["done", "done"]);
  expect(machine.state.membership.witness).toEqual(witness);
});

it.each([witness, undefined])("looks to version 0.5.0 like the update of an unknown member: %j", (address) => {
  const { context, ...change } = encodeMemberChange({ kind: "witness", witness: address });
  expect(change).toEqual({ version: 1, change: { kind: "update", member: 0n } });
  expect(memberFromJson(Buffer.from(context).toString())).toMatchObject({ id: 0n, peerURLs: [] });
});
