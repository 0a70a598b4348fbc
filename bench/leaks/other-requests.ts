// The rarer requests, and every method in each way that it can go wrong.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  type LeaseGrantResponse,
  RangeRequest_SortTarget,
  type TxnResponse,
} from "@quorate/proto";
import type { MemberProcess } from "@quorate/tests-harness";
import { type Connection, methods } from "./connection.ts";
import { compact } from "./requests.ts";
import type { Stage } from "./stage.ts";
import { below, bytes, operation, repeat, type Workload, watchOf, yearSeconds } from "./workload.ts";

/** Field 1 claims to be longer than the message. */
const malformed = Uint8Array.of(0x0a, 0x7f);

async function failEveryMethod(stage: Stage, connection: Connection): Promise<void> {
  // A watch stream ignores an empty request, and stays open.
  const options = { timeoutMs: 500 };
  const fail = async (method: string): Promise<void> => {
    using _abandoned = connection.stream(method, []);
    const outcomes = await Promise.all([
      connection.attempt(method, malformed, options),
      // A few methods need no permission, and succeed.
      connection.attempt(method, {}, { ...options, headers: { token: `${stage.newName()}.1` } }),
    ]);
    assert.ok(outcomes[0].kind === "failed", `${method} has accepted a malformed request`);
  };
  await Promise.all([...methods.keys()].map(fail));
  await connection.refused(/unknown service/, `service${stage.newName()}/Method`, malformed);
}

async function useKeys(stage: Stage, connection: Connection): Promise<void> {
  const prefix = `/${stage.newName()}/`;
  const [all, key] = [below(prefix), bytes(`${prefix}key`)];
  const { ID } = await connection.call<LeaseGrantResponse>("Lease/LeaseGrant", { TTL: 600n });
  const { header } = await connection.call<TxnResponse>("KV/Put", { key, value: randomBytes(100_000), lease: ID });
  const past = watchOf({ ...all, startRevision: header?.revision ?? 0n, watchId: 1n, fragment: true });
  const compacted = watchOf({ key, startRevision: 1n });
  const progress = { requestUnion: { kind: "progressRequest", value: {} } };
  const watchId = BigInt(stage.newName()) + 1n;
  connection.send("Watch/Watch", watchOf({ ...all, watchId }));
  connection.send("Watch/Watch", { requestUnion: { kind: "cancelRequest", value: { watchId } } });
  connection.send("Watch/Watch", progress);
  connection.send("Lease/LeaseKeepAlive", { ID });
  using watch = connection.stream("Watch/Watch", [past, compacted, progress]);
  const giveUp = new AbortController();
  const [{ signal }, timeoutMs] = [giveUp, 1];
  await Promise.all([
    watch.first,
    connection.call("KV/Range", { ...all, sortTarget: RangeRequest_SortTarget.MOD, revision: header?.revision }),
    connection.finish("KV/RangeStream", all),
    connection.call("KV/Txn", {
      success: [operation("requestTxn", { success: [operation("requestRange", { ...all, keysOnly: true })] })],
    }),
    connection.call("Lease/LeaseTimeToLive", { ID, keys: true }),
    connection.refused(/lease not found/, "KV/Put", { key, lease: ID + 2n ** 40n }),
    connection.refused(/already exists/, "Lease/LeaseGrant", { ID, TTL: 600n }),
    connection.refused(/compacted/, "KV/Range", { key, revision: 1n }),
    connection.refused(/authentication failed/, "Auth/Authenticate", { name: stage.newName(), password: "wrong" }),
    ...[{ signal }, { timeoutMs }].flatMap((options) => [
      connection.attempt("KV/Range", all, options),
      connection.attempt("KV/Put", { key, lease: ID }, options),
    ]),
    sleep(0).then(() => giveUp.abort()),
  ]);
  await connection.call("KV/DeleteRange", { ...all, prevKv: true });
  await connection.call("Lease/LeaseRevoke", { ID });
}

async function administer(stage: Stage, connection: Connection): Promise<void> {
  const name = `name-${stage.newName()}`;
  const key = bytes(name);
  const calls: readonly (readonly [method: string, request?: object])[] = [
    ["Auth/UserAdd", { name, password: "first" }],
    ["Auth/RoleAdd", { name }],
    ["Auth/UserChangePassword", { name, password: "second" }],
    ["Auth/UserGrantRole", { user: name, role: name }],
    ["Auth/RoleGrantPermission", { name, perm: { key } }],
    ["Auth/UserGet", { name }],
    ["Auth/RoleGet", { role: name }],
    ["Auth/RoleRevokePermission", { role: name, key }],
    ["Auth/UserRevokeRole", { name, role: name }],
    ["Auth/UserDelete", { name }],
    ["Auth/RoleDelete", { role: name }],
    [
      "Maintenance/Alarm",
      { action: AlarmRequest_AlarmAction.DEACTIVATE, alarm: AlarmType.NOSPACE, memberID: BigInt(stage.newName()) },
    ],
    ...["Auth/UserList", "Auth/RoleList", "Auth/AuthStatus", "Lease/LeaseLeases", "Cluster/MemberList"].map(
      (method) => [method] as const,
    ),
  ];
  for (const [method, request] of calls) await connection.call(method, request);
}

export const otherRequests: Workload = {
  name: "other-requests",
  repetition:
    "the rarer requests for keys, leases and users, and every method with a malformed request, an invalid token and a cancellation",
  perYear: yearSeconds / 10,
  quick: 8,
  full: 50,
  async run(stage, repetitions) {
    const send = (member: MemberProcess, part: typeof useKeys) =>
      repeat(repetitions, 4, () => part(stage, stage.at(member)));
    await compact(stage);
    for (const part of [failEveryMethod, useKeys, administer])
      await Promise.all(stage.observed.map((member) => send(member, part)));
  },
};
