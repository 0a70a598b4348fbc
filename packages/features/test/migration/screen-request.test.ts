import { Access } from "@quorate/auth";
import type { MemberId } from "@quorate/common";
import { etcdDifference } from "@quorate/common/internal";
import { AlarmType, InternalRaftRequest } from "@quorate/proto";
import { type MemberState, neverOutdatedAuthRevision } from "@quorate/state-machine";
import { describe, expect, it, vi } from "vitest";
import { findDifference, findWaivedChecks } from "../../src/migration/find-difference.js";
import { screenEntry, screenMemberRequest } from "../../src/migration/screen-request.js";
import { migratingState } from "./migrating-state.js";

const alarmOrder = { isAlarmHalfCleared: false, isCorruptOverridden: false };
const key = (text: string) => Buffer.from(text);
const put = (name: string, more = {}) => ({ request: { kind: "requestPut", value: { key: key(name), ...more } } });
const get = (name: string, revision = 0n) => ({
  request: { kind: "requestRange", value: { key: key(name), revision } },
});
const nested = (...success: object[]) => ({ request: { kind: "requestTxn", value: { success } } });
const deleteFromM = { request: { kind: "requestDeleteRange", value: { key: key("m"), rangeEnd: key("\0") } } };
const txn = (...success: object[]) => ({ txn: { success } });

/** Authentication is enabled, and ann may write the key "a", but not read it. */
function build(version: string, alarm?: AlarmType): MemberState {
  const { state } = migratingState(version);
  const { auth } = state;
  for (const name of ["root", "ann"]) {
    auth.addUser(name, undefined);
    auth.addRole(name);
    auth.grantRole(name, name);
  }
  auth.grantPermission("ann", { access: Access.write, range: { kind: "key", key: key("a") } });
  auth.enable();
  vi.spyOn(state.alarms, "isActive").mockImplementation((type) => type === alarm);
  return state;
}

function screen(state: MemberState, username: string, request: object, revision: number = state.auth.revision) {
  const header = { ID: 1n, username, authRevision: BigInt(revision) };
  const entry = InternalRaftRequest.encode({ header, ...request } as InternalRaftRequest);
  const result = screenEntry(state, entry, alarmOrder);
  if ("fault" in result) return result.fault.code;
  return Buffer.from(entry).equals(result.entry) ? "unchanged" : InternalRaftRequest.decode(result.entry);
}

describe("screenEntry", () => {
  const denied = "auth/permission-denied";
  const reversed = { name: "ann", perm: { key: key("z"), rangeEnd: key("b") } };
  const { NOSPACE } = AlarmType;

  // Each row has the last version of which some release applies the request differently. Later ones leave it to apply.
  it.each([
    ["a forbidden put in a nested transaction", 6, "ann", txn(nested(put("b"))), denied, undefined],
    ["a put that returns a forbidden value", 6, "ann", txn(put("a", { prevKv: true })), denied, undefined],
    ["a forbidden read beside a write", 6, "ann", txn(put("a"), get("a")), denied, undefined],
    ["a future read beside a write", 6, "root", txn(put("a"), get("a", 9n)), "mvcc/future-revision", undefined],
    [
      "a read that may be compacted beside a write",
      6,
      "root",
      txn(put("a"), get("a", 1n)),
      "server/migrating",
      undefined,
    ],
    ["a grant of a reversed range", 5, "root", { authRoleGrantPermission: reversed }, "auth/invalid-range", undefined],
    ["a forbidden deletion during an alarm", 5, "ann", { deleteRange: { key: key("b") } }, denied, NOSPACE],
    ["a user's change of roles during an alarm", 5, "ann", { authRoleAdd: { name: "x" } }, denied, NOSPACE],
  ])("rejects %s up to etcd 3.%i", (_, minor, user, request, code, alarm) => {
    const results = [minor, minor + 1].map((one) => screen(build(`3.${one}.0`, alarm), user, request));
    expect(results).toEqual([code, "unchanged"]);
  });

  it.each([
    ["a put with ignore_value after a deletion of its key", txn(deleteFromM, nested(put("n", { ignoreValue: true })))],
    ["an alarm of an unknown type", { alarm: { action: 1, memberID: 1n, alarm: 9 } }],
  ])("rejects %s, which would crash any etcd", (_, request) => {
    expect(screen(build("3.7.0"), "root", request)).toBe("server/migrating");
  });

  it("rejects a nested put during a NOSPACE alarm, and leaves a direct one to apply", () => {
    const state = build("3.7.0", NOSPACE);
    const results = [nested(put("a")), put("a")].map((operation) => screen(state, "root", txn(operation)));
    expect(results).toEqual(["server/no-space", "unchanged"]);
  });

  it.each([
    ["a permitted write", "ann", txn(put("a"))],
    ["a write that all releases deny", "ann", txn(put("b"))],
    ["a read of the current revision beside a write", "root", txn(put("a"), get("a"))],
    ["a put with ignore_value below a deleted range", "root", txn(deleteFromM, put("l", { ignoreValue: true }))],
  ])("passes %s unchanged", (_, user, request) => {
    expect(screen(build("3.4.0"), user, request)).toBe("unchanged");
  });

  it("makes a permitted nested transaction independent of later auth changes", () => {
    expect(screen(build("3.5.0"), "ann", txn(nested(put("a"))))).toMatchObject({
      header: { username: "ann", authRevision: BigInt(neverOutdatedAuthRevision) },
    });
  });

  it("does not renew an auth revision that is already outdated", () => {
    const state = build("3.5.0");
    expect(screen(state, "ann", txn(put("a"), nested(put("a"))), state.auth.revision - 1)).toBe("unchanged");
  });
});

describe("an entry that is already in the log", () => {
  it.each([
    ["nestedPermission", txn(nested(put("b"))), true],
    ["txnPutPermission", txn(put("a", { prevKv: true })), true],
    ["txnReadPermission", txn(put("a"), get("a")), false],
  ] as const)("hits the difference %s only if the etcd members have it", (name, sparse, waivesPermissions) => {
    const state = build("3.5.0");
    const header = { ID: 1n, username: "ann", authRevision: BigInt(state.auth.revision) };
    const request = InternalRaftRequest.decode(InternalRaftRequest.encode({ header, ...sparse } as never));
    const results = [true, false].map((hasIt) => {
      const conditions = {
        ...alarmOrder,
        usesOlderBehavior: (one: unknown) => (one === etcdDifference[name]) === hasIt,
      };
      const found = findDifference(state, request, conditions);
      return [found?.difference, findWaivedChecks(state, request, conditions).permissions];
    });
    expect(results).toEqual([
      [etcdDifference[name], waivesPermissions],
      [undefined, false],
    ]);
  });
});

describe("screenMemberRequest", () => {
  const update = (id: bigint, url: string) => ({ kind: "update", id: id as MemberId, peerURLs: [url] });

  it.each([
    ["a second learner", "3.7.0", { kind: "add", isLearner: true }, "server/too-many-learners"],
    ["another voter", "3.7.0", { kind: "add", isLearner: false }, undefined],
    ["a peer URL with a space", "3.7.0", update(2n, " http://new:2380"), "server/bad-member-urls"],
    ["a voter's new URL", "3.6.0", update(2n, "http://new:2380"), undefined],
    ["a learner's new URL", "3.6.0", update(3n, "http://new:2380"), "server/migrating"],
    ["a learner's new URL", "3.7.0", update(3n, "http://new:2380"), undefined],
  ])("screens %s in a cluster of version %s", (_, version, request, code) => {
    expect(screenMemberRequest(migratingState(version, [3n]).state, request as never)?.code).toBe(code);
  });
});
