import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, prefix, rpcs } from "@quorate/client";
import { eventually, until } from "@quorate/tests-harness";
import type { ChaosMember } from "../chaos-cluster.js";
import type { Kind, MixedCluster } from "./mixed-cluster.js";

const leaseSeconds = 4;
const noSpace = { action: 1, alarm: 1 };

/** Each feature through each member, under a leader of each kind. */
export async function features(cluster: MixedCluster): Promise<void> {
  await cluster.swap(cluster.one("etcd"));
  for (const kind of ["etcd", "quorate"] as const) {
    const leader = cluster.one(kind);
    for (const feature of [compaction, alarms, authentication, membership]) {
      await cluster.lead(leader);
      try {
        await feature(cluster, kind);
        await cluster.assertEqualData();
        deepEqual(await cluster.client(leader).maintenance.alarms(), []);
        deepEqual(cluster.chaos.unexpectedExits, []);
      } catch (cause) {
        throw new Error(`${feature.name} under a leader that runs ${kind}`, { cause });
      }
    }
  }
}

/** A lease outlives its TTL when it is renewed through this client, and then expires once. */
async function lease(client: Client, key: string): Promise<void> {
  const { id } = await client.leases.grant(leaseSeconds);
  const { header } = await client.text.put(key, "", { lease: id });
  await using watch = client.text.watch(key, { startRevision: header.revision + 1n });
  for (const end = performance.now() + (leaseSeconds + 1) * 1000; performance.now() < end; await sleep(300)) {
    equal(await client.leases.keepAliveOnce(id), leaseSeconds);
  }
  const state = await client.leases.state(id, { keys: true });
  deepEqual([state.grantedSeconds, state.keys.map((one) => Buffer.from(one).toString())], [leaseSeconds, [key]]);
  await until("the lease to expire", async () => (await client.text.get(key)) === undefined);
  equal((await client.leases.state(id)).remainingSeconds, undefined);
  await rejects(client.leases.keepAliveOnce(id), /lease not found/);
  await client.text.put(key, "");
  const seen: string[] = [];
  for await (const { type } of watch) if (seen.push(type) === 2) break;
  deepEqual(seen, ["delete", "put"]);
}

async function compaction(cluster: MixedCluster): Promise<void> {
  for (const member of cluster.members) {
    const client = cluster.client(member);
    await client.text.put("compacted", "1");
    await client.text.delete("compacted");
    const { revision } = (await client.text.put("compacted", "2")).header;
    await client.maintenance.compact(revision, { isPhysical: true });
    for (const other of cluster.members) {
      await rejects(cluster.client(other).text.get("compacted", { revision: revision - 1n }), /compacted/);
    }
  }
}

async function alarms(cluster: MixedCluster): Promise<void> {
  for (const [raises, clears] of [
    ["etcd", "quorate"],
    ["quorate", "etcd"],
  ] as const) {
    const member = cluster.one(raises);
    await cluster.client(member).call(rpcs.alarm, { ...noSpace, memberID: await cluster.idOf(member) });
    for (const other of cluster.members) await rejects(cluster.client(other).text.put("full", ""), /space exceeded/);
    equal((await cluster.client(cluster.one(clears)).maintenance.disarm()).length, 1);
    for (const other of cluster.members) await cluster.client(other).text.put("full", "");
  }
}

/** Users made through each member log in at each, and each token is valid everywhere. Leases expire meanwhile. */
async function authentication(cluster: MixedCluster, leader: Kind): Promise<void> {
  const { members } = cluster;
  const quorate = cluster.client(cluster.one("quorate"));
  const userOf = (member: ChaosMember) => `${leader}-${member.name}`;
  if (!(await quorate.auth.users()).includes("root")) {
    await quorate.auth.addUser("root", "secret");
    await quorate.auth.addRole("root");
    await quorate.auth.grantRole("root", "root");
  }
  for (const member of members) {
    const { auth } = cluster.client(member);
    const user = userOf(member);
    await auth.addUser(user, "old");
    await auth.changePassword(user, "secret");
    await auth.addRole(user);
    await auth.grantPermission(user, "readwrite", prefix(`${user}/`));
    await auth.grantRole(user, user);
  }
  await cluster.client(cluster.one(leader)).auth.enable();
  for (const member of members) await eventually(() => rejects(cluster.client(member).text.get("any")));
  for (const name of members.map(userOf)) {
    for (const issuer of members) {
      const logIn = (password: string) => cluster.client(issuer).call(rpcs.authenticate, { name, password });
      for (const wrong of ["", "old"]) await rejects(logIn(wrong), /authentication failed/);
      const { token } = await logIn("secret");
      for (const member of members) {
        await using client = cluster.connect(member, { token });
        await client.text.put(`${name}/key`, "");
        await rejects(client.text.put("forbidden", ""), /permission denied/);
      }
    }
  }
  await Promise.all(
    members.map(async (member) => {
      await using client = cluster.connect(member, { user: userOf(member), password: "secret" });
      await lease(client, `${userOf(member)}/leased`);
    }),
  );
  await using root = cluster.connect(cluster.one("quorate"), { user: "root", password: "secret" });
  await root.auth.disable();
  for (const member of members) await eventually(() => cluster.client(member).text.get("any"));
}

/** A member of the other kind joins by snapshot; a follower of the other kind forwards each request. */
async function membership(cluster: MixedCluster, leader: Kind): Promise<void> {
  const other = leader === "etcd" ? "quorate" : "etcd";
  const through = cluster.one(other);
  const { cluster: admin } = cluster.client(through);
  await cluster.outrunLog(through);
  await rejects(admin.promote(await cluster.idOf(through)), /can only promote a learner member/);
  await admin.update(await cluster.idOf(through), [through.peerUrl]);
  const joined = await cluster.addLearner(other, through);
  await until("the count of snapshots", () => cluster.hasReceivedSnapshot(joined));
  await cluster.promote(joined, through);
  await cluster.assertEqualData();
  ok((await cluster.client(joined).auth.users()).includes("root"));
  await cluster.remove(joined, through);
}
