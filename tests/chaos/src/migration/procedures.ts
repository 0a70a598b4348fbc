import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { eventually, until } from "@quorate/tests-harness";
import type { ChaosMember } from "../chaos-cluster.js";
import { CheckedSteps } from "./checked-steps.js";
import type { MixedCluster } from "./mixed-cluster.js";

type Three = [ChaosMember, ChaosMember, ChaosMember];

/** A Quorate learner catches up by log, leaves, returns by snapshot, is promoted, leads and is removed. */
export async function learner(cluster: MixedCluster, seed: number): Promise<void> {
  const [m1, m2] = cluster.members as Three;
  await using steps = await CheckedSteps.start(cluster, seed);
  // No load yet: it would move the log beyond the leader's snapshot.
  const first = await cluster.addLearner("quorate", m1);
  equal(await cluster.hasReceivedSnapshot(first), false);
  await cluster.remove(first, m1);
  await steps.step("fill the log", () => cluster.outrunLog(m1));
  await steps.step("join by snapshot and be promoted", async () => {
    const second = await cluster.addLearner("quorate", m2);
    await until("the count of snapshots", () => cluster.hasReceivedSnapshot(second));
    await cluster.promote(second, m2);
  });
  const voter = cluster.one("quorate");
  await steps.harm(voter, "kill");
  await cluster.lead(voter);
  await steps.step("remove the leader", () => cluster.remove(voter, m1));
}

/** All three members are swapped in place, with faults on both kinds in between. */
export async function swap(cluster: MixedCluster, seed: number): Promise<void> {
  const [m1, m2, m3] = cluster.members as Three;
  await using steps = await CheckedSteps.start(cluster, seed);
  await cluster.lead(m3);
  await steps.step("swap a follower", () => cluster.swap(m1));
  await steps.harm(m1, "kill", "pause", "isolate");
  await steps.step("swap a killed member", () => cluster.swap(m2, "SIGKILL"));
  await steps.harm(m3, "kill", "pause", "isolate");
  await steps.inject("one-way");
  await steps.inject("kill-all");
  await cluster.lead(m3);
  await steps.step("swap the leader", () => cluster.swap(m3));
}

/** A cluster of one member is swapped and finished. */
export async function single(cluster: MixedCluster, seed: number): Promise<void> {
  const only = cluster.one("etcd");
  await using steps = await CheckedSteps.start(cluster, seed);
  await steps.step("swap", () => cluster.swap(only));
  await steps.inject("kill-all");
  await steps.step("finish", () => succeeds(cluster, only, "finish"));
}

/** With no etcd member left, all three are replaced by empty etcd members. */
export async function goBack(cluster: MixedCluster, seed: number): Promise<void> {
  const original = cluster.members;
  await using steps = await CheckedSteps.start(cluster, seed);
  await steps.step("swap all", async () => {
    for (const member of original) await cluster.swap(member);
  });
  await steps.inject("kill-all");
  await steps.step("fill the log", () => cluster.outrunLog(cluster.one("quorate")));
  for (const member of original) {
    await steps.step(`replace ${member.name} by etcd`, async () => {
      const staying = cluster.members.find((other) => other !== member) as ChaosMember;
      await cluster.remove(member, staying);
      await cluster.chaos.waitForLeader();
      await cluster.promote(await cluster.addLearner("etcd", staying), staying);
    });
  }
  await steps.inject("kill-all");
}

/** Finishing is refused while etcd remains or a member is down, and then lasts. */
export async function finishing(cluster: MixedCluster, seed: number): Promise<void> {
  const [m1, m2, m3] = cluster.members as Three;
  const status = async (member: ChaosMember) =>
    JSON.parse(await succeeds(cluster, member, "status", "--compare", "-w", "json"));
  await using steps = await CheckedSteps.start(cluster, seed);
  await steps.step("check", () => succeeds(cluster, m1, "check"));
  equal((await status(m1)).phase, "not-started");
  await steps.step("swap two", async () => {
    for (const member of [m1, m2]) await cluster.swap(member);
  });
  for (const asked of [m1, m3]) {
    const refused = await cluster.migration(asked, "finish");
    notEqual(refused.code, 0);
    match(refused.output, /m3/);
    await eventually(async () => {
      const { phase, members } = await status(asked);
      equal(phase, "migrating");
      const rows = members.map(({ name, runs, hash }: Record<string, string>) => `${name} ${runs} ${hash}`);
      deepEqual(rows.sort(), ["m1 quorate equal", "m2 quorate equal", "m3 etcd equal"]);
    });
  }
  await steps.step("swap the last", () => cluster.swap(m3));
  await cluster.lead(m1);
  await steps.step("finish after a member was down", async () => {
    await until("finishing to be possible", async () => (await status(m1)).can_finish);
    await cluster.chaos.kill(m3);
    // A member that is down could have been replaced by etcd, so this is refused.
    const refused = await cluster.migration(m1, "finish");
    notEqual(refused.code, 0);
    match(refused.output, /m3/);
    m3.process.start();
    await cluster.chaos.waitUntilServing(m3);
    await eventually(() => succeeds(cluster, m2, "finish"));
  });
  await steps.inject("kill-all");
  cluster.removeSetting();
  await steps.inject("kill-all");
  for (const member of cluster.members) {
    equal((await status(member)).phase, "finished");
    const probe = await fetch(`${member.peerUrl}/raft/probing`);
    ok(probe.status === 404, `${member.name} still serves etcd's peer protocol`);
  }
}

export async function succeeds(cluster: MixedCluster, member: ChaosMember, ...words: string[]): Promise<string> {
  const { code, stdout, output } = await cluster.migration(member, ...words);
  equal(code, 0, output);
  return stdout;
}
