import { newConnection } from "@quorate/api/test/fake-call";
import { type LogFields, type MemberId, silentLogger } from "@quorate/common";
import { Requesters } from "@quorate/core/contract";
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { type Ask, guard, logIn } from "../support/guarded.js";

const start = clusters();
const byRoot = { "requested-by": "root", "remote-addr": "127.0.0.1:40000" };

async function build(members: number) {
  const lines: { member: MemberId; message: string; fields: LogFields }[] = [];
  const logger = (member: MemberId) => {
    const write = (message: string, fields: LogFields = {}): void => void lines.push({ member, message, fields });
    return { ...silentLogger, info: write, warn: write };
  };
  const harness = await start({ members, logger });
  const leader = await harness.led();
  const at = harness.founders.find((id) => id !== leader) ?? leader;
  const must: Ask = (method, request, options) => harness.must(at, method, request, options);
  const logged = (message: string, member = at): LogFields[] =>
    lines.filter((line) => line.member === member && line.message === message).map(({ fields }) => fields);
  return { harness, leader, at, must, logged };
}

it("names the user and the address of changes to members and alarms", async () => {
  const { harness, leader, at, must, logged } = await build(3);
  await harness.cluster.advance(6000);
  const learner = await harness.join(at, { isLearner: true });
  await guard(must);
  const root = await logIn(must, "root");
  await harness.cluster.advance(6000);
  await must("Cluster/MemberPromote", { ID: learner }, root);
  await must("Cluster/MemberUpdate", { ID: learner, peerURLs: ["http://10.0.0.9:2380"] }, root);
  await must("Cluster/MemberRemove", { ID: learner }, root);
  for (const action of [AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE])
    await must("Maintenance/Alarm", { action, memberID: at, alarm: AlarmType.NOSPACE }, root);
  await harness.cluster.until(() => logged("alarm disarmed", leader).length > 0);
  expect(logged("added member").at(-1)).toMatchObject({ "remote-addr": "127.0.0.1:40000" });
  const messages = [
    "leader has promoted member on request",
    "updated member",
    "removed member",
    "alarm raised",
    "alarm disarmed",
  ];
  for (const message of messages) expect(logged(message), message).toMatchObject([byRoot]);
  // The other members know the user from the log entry, and no address.
  expect(logged("alarm disarmed", leader)).toEqual([
    { alarm: "NOSPACE", from: at.toString(16), "requested-by": "root" },
  ]);
});

it("logs failed logins within limits, so that one client cannot hide another", async () => {
  const { harness, at, must, logged } = await build(1);
  const fail = (name: string, remoteAddress: string) =>
    harness.ask(
      at,
      "Auth/Authenticate",
      { name, password: "wrong" },
      { connection: { ...newConnection(), remoteAddress } },
    );
  const failures = (): LogFields[] => logged("invalid authentication was requested");
  await fail("before", "10.0.0.1");
  await guard(must);
  for (let count = 0; count < 15; count++) await fail("x".repeat(1000), "10.0.0.1");
  await fail("root", "::1");
  expect(failures().map(({ user }) => user)).toEqual([...Array(10).fill("x".repeat(128)), "root"]);
  expect(failures().at(-1)).toEqual({
    user: "root",
    error: "etcdserver: authentication failed, invalid user ID or password",
    "remote-addr": "[::1]:40000",
  });
  for (let host = 0; host < 45; host++) await fail("root", `10.0.1.${host}`);
  expect(failures()).toHaveLength(50);
  await harness.cluster.advance(10_000);
  expect(logged("further logins have failed")).toEqual([{ suppressed: 11 }]);
  await fail("later", "10.0.0.1");
  expect(failures().at(-1)?.user).toBe("later");
});

it("forgets the oldest requester", () => {
  const requesters = new Requesters();
  for (let serial = 0; serial <= 4096; serial++) requesters.record(serial, "ann", undefined);
  expect([0, 1].map((serial) => requesters.fieldsOf(serial))).toEqual([{}, { "requested-by": "ann" }]);
});
