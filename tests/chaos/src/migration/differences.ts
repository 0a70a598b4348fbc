import { deepEqual, equal, ok } from "node:assert/strict";
import { connect } from "node:http2";
import { type Client, prefix, rpcs } from "@quorate/client";
import { patiently } from "../replace-member.js";
import type { MixedCluster } from "./mixed-cluster.js";
import { until } from "./until.js";

const [activate, clear, noSpace, corrupt] = [1, 2, 1, 2];
const bytes = (text: string): Uint8Array => Buffer.from(text);
type RequestOp = ReturnType<typeof rpcs.txn.request.create>["success"][number];
const put = (key: string, prevKv = false): RequestOp => ({
  request: { kind: "requestPut", value: rpcs.put.request.create({ key: bytes(key), prevKv }) },
});
const read = (key: string, revision = 0n): RequestOp => ({
  request: { kind: "requestRange", value: rpcs.range.request.create({ key: bytes(key), revision }) },
});
const nested = (...success: RequestOp[]): RequestOp => ({
  request: { kind: "requestTxn", value: rpcs.txn.request.create({ success }) },
});

/**
 * Sends each request that etcd releases apply differently (decision 0039) through the last etcd
 * member. Whatever that release does with it, all members must go on with the same state.
 */
export async function differences(cluster: MixedCluster): Promise<void> {
  await cluster.swap(cluster.one("etcd"));
  await cluster.swap(cluster.one("etcd"));
  const etcd = cluster.one("etcd");
  await cluster.lead(etcd);
  await updatedLearner(cluster);
  const memberID = await cluster.idOf(etcd);
  await enableAuthentication(cluster.client(etcd));
  await using root = cluster.connect(etcd, { user: "root", password: "secret" });
  await using ann = cluster.connect(etcd, { user: "ann", password: "secret" });
  const { revision } = (await root.text.put("other", "")).header;
  await root.maintenance.compact(revision, { isPhysical: true });
  await root.text.put("other", "");
  const txn = (...success: RequestOp[]) => ann.call(rpcs.txn, { success });
  const alarm = (action: number, type: number) => root.call(rpcs.alarm, { action, alarm: type, memberID });
  const grant = (key: string, end: string) =>
    root.call(rpcs.roleGrantPermission, { name: "ann", perm: { permType: 2, key: bytes(key), rangeEnd: bytes(end) } });
  const sendInvalidName = async (method: string): Promise<void> => {
    const { token } = await cluster.client(etcd).call(rpcs.authenticate, { name: "ann", password: "secret" });
    await sendRaw(etcd.process.clientUrl, `/etcdserverpb.Auth/${method}`, token, Uint8Array.of(0x0a, 1, 0xff));
  };
  const steps: Readonly<Record<string, () => Promise<unknown>>> = {
    "a compacted revision": () => txn(read("mine/a", revision - 1n), put("mine/a")),
    "a future revision": () => txn(read("mine/a", 1_000_000n), put("mine/a")),
    "a read without permission": () => txn(read("other"), put("mine/a")),
    "a nested put without permission": () => txn(nested(put("other"))),
    "a previous value without permission": () => txn(put("blind", true)),
    "a reversed range": () => grant("z", "y"),
    "an empty key": () => grant("", "z"),
    "a put in the range with the empty key": () => ann.text.put("other", ""),
    "reading a user whose name is not UTF-8": () => sendInvalidName("UserGet"),
    "adding such a role without permission": () => sendInvalidName("RoleAdd"),
    "raising NOSPACE": () => alarm(activate, noSpace),
    "a nested put during NOSPACE": () => txn(nested(put("mine/a"))),
    "a deletion without permission during NOSPACE": () => ann.text.delete("other"),
    "a new role without permission during NOSPACE": () => ann.auth.addRole("intruder"),
    "clearing one of two alarms": () => alarm(activate, corrupt).then(() => alarm(clear, corrupt)),
    "a put after that": () => ann.text.put("mine/a", ""),
    "a put without permission after that": () => ann.text.put("other", ""),
    "clearing NOSPACE": () => alarm(clear, noSpace),
  };
  for (const [name, send] of Object.entries(steps)) {
    const outcome = await send().then(() => "done", String);
    console.log(`  ${name}: ${outcome}`);
    const states = [];
    for (const member of cluster.members) {
      await using client = cluster.connect(member, { user: "root", password: "secret" });
      const { header } = await client.text.read("any");
      const { hash } = await client.maintenance.hashKv(header.revision);
      const { perm } = await client.call(rpcs.roleGet, { role: "ann" });
      states.push({ revision: header.revision, hash, roles: await client.auth.roles(), grants: perm.length });
    }
    for (const state of states) deepEqual(state, states[0], `after ${name}`);
  }
  await root.auth.disable();
  for (const member of cluster.members) await until("open access", () => cluster.client(member).text.get("any"));
  await cluster.assertEqualData();
  deepEqual(cluster.chaos.unexpectedExits, []);
}

/** Older releases list an updated learner as a voter, and then admit a second learner. */
async function updatedLearner(cluster: MixedCluster): Promise<void> {
  const etcd = cluster.one("etcd");
  const { cluster: admin } = cluster.client(etcd);
  const learner = await cluster.addLearner("etcd", etcd);
  const id = await cluster.idOf(learner);
  await admin.update(id, [learner.peerUrl]);
  const isPromoted = await patiently(() =>
    admin.promote(id).then(
      () => true,
      (error: Error) => (error.message.endsWith("can only promote a learner member") ? false : Promise.reject(error)),
    ),
  );
  console.log(`  an updated learner: ${isPromoted ? "promoted" : "not promoted"}`);
  for (const member of cluster.members.filter((one) => cluster.kindOf(one) === "quorate")) {
    await cluster.client(member).text.read("any");
    const { members } = await cluster.client(member).cluster.members();
    const listed = members.find((one) => one.id === id);
    ok(listed !== undefined);
    equal(listed.isLearner, !isPromoted);
  }
  await cluster.remove(learner, etcd);
}

async function enableAuthentication({ auth }: Client): Promise<void> {
  for (const name of ["root", "ann"]) {
    await auth.addUser(name, "secret");
    await auth.addRole(name);
    await auth.grantRole(name, name);
  }
  await auth.grantPermission("ann", "readwrite", prefix("mine/"));
  await auth.grantPermission("ann", "write", prefix("blind"));
  await auth.enable();
}

/** Makes a gRPC call with a message that the client library cannot encode. */
async function sendRaw(url: string, path: string, token: string, message: Uint8Array): Promise<void> {
  const session = connect(url);
  try {
    await new Promise((resolve, reject) => {
      session.on("error", reject);
      const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers", token };
      const stream = session.request(headers).on("error", reject).on("close", resolve).resume();
      stream.end(Uint8Array.of(0, 0, 0, 0, message.length, ...message));
    });
  } finally {
    session.close();
  }
}
