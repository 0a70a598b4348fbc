import type { LogIndex, Term } from "@quorate/common";
import { buildOwnDatabase } from "@quorate/datadir";
import { Role, User } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { loadAuth } from "../../src/index.js";
import { type Request, scratchPath, TestState } from "../support/test-state.js";

type Row = readonly [key: Uint8Array, value: Uint8Array];

const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");
const [name, role] = ["m\ufffdller", "b\ufffdro"];
const userRow = (key: Buffer, hash: string): Row => [
  key,
  // The list of roles is text, so its Latin-1 byte is put in afterwards.
  User.encode({ name: key, password: Buffer.from(hash), roles: ["b?ro"] }).map((byte) => (byte === 0x3f ? 0xfc : byte)),
];
const roleRow = (key: Buffer): Row => [
  key,
  Role.encode({ name: key, keyPermission: [{ permType: 0, key: latin1("a"), rangeEnd: latin1("") }] }),
];

/** Converts a database of etcd 3.5 with a user and a role whose names are in Latin-1. */
function convert(more: { authUsers?: Row[]; authRoles?: Row[] } = {}): TestState {
  const buckets: Record<string, Row[]> = {
    authUsers: [...(more.authUsers ?? []), userRow(latin1("müller"), "old")],
    authRoles: [...(more.authRoles ?? []), roleRow(latin1("büro"))],
  };
  const path = scratchPath();
  const applied = { index: 1 as LogIndex, term: 1 as Term };
  const source = { names: Object.keys(buckets), entries: (bucket: string) => buckets[bucket] ?? [] };
  buildOwnDatabase(source, { from: "saved.db", to: path }, { applied });
  return new TestState({ path });
}

describe("a user or role from etcd whose name is not UTF-8", () => {
  it.each<[string, Request, object[]]>([
    ["the user's deletion", { authUserDelete: { name } }, [{ kind: "role" }]],
    ["the role's deletion", { authRoleDelete: { role } }, [{ user: { roles: [] } }]],
    [
      "a new password",
      { authUserChangePassword: { name, hashedPassword: btoa("new") } },
      [{ user: { passwordHash: "new" } }, { kind: "role" }],
    ],
    ["a revoked role", { authUserRevokeRole: { name, role } }, [{ user: { roles: [] } }, { kind: "role" }]],
    [
      "a revoked permission",
      { authRoleRevokePermission: { role, key: latin1("a") } },
      [{ kind: "user" }, { role: { grants: [] } }],
    ],
  ])("keeps %s after a restart", async (_, request, records) => {
    const test = convert();
    await test.mustApply(request);
    await test.state.mvcc.checkpoint();
    await test.state.mvcc.close();
    const { mvcc } = new TestState({ path: test.path }).state;
    expect(loadAuth(mvcc)).toMatchObject([...records, { kind: "status" }]);
    expect(mvcc.bucket("authUsers").size + mvcc.bucket("authRoles").size).toBe(records.length);
  });

  it("has the password that 0.6.0 has stored in a second row, and loses both rows when it is deleted", async () => {
    const test = convert({ authUsers: [userRow(Buffer.from(name), "new")] });
    expect(test.state.auth.user(name)?.passwordHash).toBe("new");
    await test.mustApply({ authUserDelete: { name } });
    expect(test.state.mvcc.bucket("authUsers").size).toBe(0);
  });

  it.each([
    ['the users "m\\xf6ller" and "m\\xfcller"', { authUsers: [userRow(latin1("möller"), "other")] }],
    ['the roles "b\\xe4ro" and "b\\xfcro"', { authRoles: [roleRow(latin1("bäro"))] }],
  ])("is refused if it would merge with another: %s", (names, more) => {
    expect(() => convert(more)).toThrow(`saved.db has ${names}, whose names differ only in bytes that are not UTF-8`);
  });
});
