import type { MemberId } from "@quorate/common";
import { AlarmRequest_AlarmAction as Action, AlarmType } from "@quorate/proto";
import { expect, it } from "vitest";
import { encodeEntry, encodeMigrationFinish, loadConfState } from "../../src/index.js";
import { authSetup, memberRecord, type Request, TestState } from "../support/test-state.js";

const [a, b] = [Buffer.from("a"), Buffer.from("b")];
const putOf = (key: Buffer) => [{ request: { kind: "requestPut", value: { key } } } as const];
const growing: Request[] = [{ put: { key: a } }, { txn: { failure: putOf(a) } }, { leaseGrant: { ID: 2n, TTL: 9n } }];
const freeing: Request[] = [{ deleteRange: { key: b } }, { leaseRevoke: { ID: 1n } }, { compaction: { revision: 2n } }];

async function withLeasedKey(): Promise<TestState> {
  const machine = new TestState();
  await machine.mustApply({ leaseGrant: { ID: 1n, TTL: 60n } }, { put: { key: b, lease: 1n } });
  return machine;
}

it.each([
  ["server/no-space", AlarmType.NOSPACE, growing, freeing],
  ["server/corrupt", AlarmType.CORRUPT, [...growing, ...freeing], []],
])("an alarm refuses with %s, without any effect, until it is cleared", async (code, alarm, refused, allowed) => {
  const machine = await withLeasedKey();
  await machine.mustApply({ alarm: { action: Action.ACTIVATE, memberID: 2n, alarm } });
  const before = await machine.state.mvcc.hash();
  for (const request of refused) expect(await machine.apply(request)).toBe(code);
  expect(await machine.state.mvcc.hash()).toBe(before);
  await machine.mustApply(...allowed, { alarm: { action: Action.DEACTIVATE, memberID: 2n, alarm } }, ...refused);
});

it("checks permissions as they are when an entry is applied", async () => {
  const machine = await withLeasedKey();
  await machine.mustApply(...authSetup);
  const as = (user: string) => ({ identity: { user, revision: machine.state.auth.revision } });
  const before = await machine.state.mvcc.hash();
  const denied: Request[] = [
    { put: { key: b } },
    { put: { key: a, prevKv: true } },
    { put: { key: a, lease: 1n } },
    { deleteRange: { key: a, rangeEnd: Buffer.from("c") } },
    { txn: { success: putOf(a), failure: putOf(b) } },
    { leaseRevoke: { ID: 1n } },
    { authUserGrantRole: { user: "ann", role: "root" } },
    { authUserGet: { name: "root" } },
    { authDisable: {} },
  ];
  for (const request of denied) expect(await machine.apply(request, as("ann"))).toBe("auth/permission-denied");
  const put = { put: { key: a } };
  expect(await machine.apply(put)).toBe("auth/no-credentials");
  expect(await machine.apply({ authUserDelete: { name: "root" } }, as("root"))).toBe("auth/root-protected");
  expect(await machine.state.mvcc.hash()).toBe(before);

  const earlier = as("ann");
  expect(await machine.apply(put, earlier)).toBe("done");
  expect(await machine.apply({ authRoleDelete: { role: "writer" } }, as("root"))).toBe("done");
  expect(await machine.apply(put, earlier)).toBe("auth/old-revision");
  expect(await machine.apply(put, as("ann"))).toBe("auth/permission-denied");
});

it("keeps Raft and the tables in step through valid and invalid membership changes", async () => {
  const machine = new TestState();
  const change = (kind: "promote" | "remove", id: bigint) => machine.change({ kind, id: id as MemberId });
  expect([machine.add(memberRecord(1n)), machine.add(memberRecord(2n, true))]).toEqual(["done", "done"]);
  expect(machine.add(memberRecord(2n))).toBe("server/member-exists");
  expect(machine.add({ ...memberRecord(1n), id: 3n as MemberId })).toBe("server/peer-url-exists");
  expect(machine.add(memberRecord(3n, true))).toBe("server/too-many-learners");
  expect([change("promote", 1n), change("remove", 3n)]).toEqual([
    "server/member-not-learner",
    "server/member-not-found",
  ]);
  expect([change("promote", 2n), change("remove", 1n)]).toEqual(["done", "done"]);
  expect(machine.add(memberRecord(1n))).toBe("server/member-removed");
  const { mvcc, membership } = machine.state;
  expect([membership.list(), mvcc.applied.index]).toEqual([[memberRecord(2n)], 10]);
  for (const confState of [machine.raft.status().confState, loadConfState(mvcc)])
    expect(confState).toMatchObject({ voters: [2n], learners: [] });
  expect(await machine.apply(encodeMigrationFinish([1n as MemberId], { proposer: 1, serial: 1 }))).toBe(
    "server/migration-not-ready",
  );
});

it("stops at an unknown entry", async () => {
  const entry = encodeEntry(30_000, a, { proposer: 1, serial: 1 });
  await expect(new TestState().apply(entry)).rejects.toThrow("every entry is known");
});
