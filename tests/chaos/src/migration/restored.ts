import { equal } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@quorate/tests-harness";
import { succeed } from "./files.js";
import type { MixedCluster } from "./mixed-cluster.js";
import { succeeds } from "./procedures.js";

/** etcd's tool restores all members, which are converted before etcd has run on them. Then the cluster grows and restarts. */
export async function restored(cluster: MixedCluster, _seed: number, directory: string): Promise<void> {
  const { members, chaos } = cluster;
  const first = cluster.one("etcd");
  const file = join(directory, "snapshot.db");
  await cluster.client(first).text.put("saved", "by etcd");
  await succeed(cluster.peerProgram("etcdctl"), `--endpoints=${first.process.clientUrl}`, "snapshot", "save", file);
  await Promise.all(members.map((member) => member.process.stop()));
  const initial = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
  for (const member of members) {
    const dataDir = join(member.process.directory, "data");
    rmSync(dataDir, { recursive: true });
    await succeed(
      cluster.restoreTool,
      ...["snapshot", "restore", file, `--name=${member.name}`, `--data-dir=${dataDir}`],
      ...[`--initial-cluster=${initial}`, `--initial-advertise-peer-urls=${member.peerUrl}`],
    );
    cluster.runQuorate(member);
  }
  for (const member of members) member.process.start();
  for (const member of members) await chaos.waitUntilServing(member);
  await eventually(() => succeeds(cluster, first, "finish"));
  await cluster.promote(await cluster.addLearner("quorate", first), first);

  for (const member of cluster.members) {
    await member.process.stop();
    member.process.start();
    await chaos.waitUntilServing(member);
    equal((await cluster.client(member).text.get("saved"))?.value, "by etcd");
  }
  await cluster.promote(await cluster.addLearner("quorate", first), first);
  await cluster.assertEqualData();
}
