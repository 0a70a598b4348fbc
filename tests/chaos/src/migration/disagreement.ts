import { deepEqual, rejects } from "node:assert/strict";
import { rpcs } from "@quorate/client";
import { etcdDifference } from "@quorate/common/internal";
import type { ChaosMember } from "../chaos-cluster.js";
import type { MixedCluster } from "./mixed-cluster.js";
import { put, read } from "./operations.js";

/**
 * The first row of decision 0039, with two etcd members. Before 3.7 the one whose client waits refuses
 * the transaction and the other writes. Quorate must follow the first, and keep running.
 */
export async function disagreement(cluster: MixedCluster): Promise<void> {
  const [quorate, asked] = cluster.members as [ChaosMember, ChaosMember];
  await cluster.swap(quorate);
  await cluster.lead(asked);
  const success = [read("key", 1_000_000n), put("key")];
  await rejects(cluster.client(asked).call(rpcs.txn, { success }), /future revision/);
  await cluster.client(asked).text.put("later", "");
  const hasKey = [];
  for (const member of cluster.members) hasKey.push((await cluster.client(member).text.get("key")) !== undefined);
  const isSplit = cluster.isOlder(etcdDifference.txnRevision);
  if (isSplit) quorate.process.explain(/found members with different data/);
  deepEqual(hasKey, [false, false, isSplit]);
  // The status makes the Quorate member compare, which is when it would stop.
  const { members } = JSON.parse((await cluster.migration(quorate, "status", "--compare", "-w", "json")).stdout);
  const hashes = members.map(({ name, hash }: Record<string, string>) => `${name} ${hash}`).sort();
  deepEqual(hashes, ["m1 equal", "m2 equal", `m3 ${isSplit ? "different" : "equal"}`]);
  await cluster.client(quorate).text.put("last", "");
  deepEqual(cluster.chaos.unexpectedExits, []);
}
