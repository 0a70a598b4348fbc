import { deepEqual, equal, match } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { rpcs } from "@quorate/client";
import { until } from "@quorate/tests-harness";
import type { ChaosMember } from "../chaos-cluster.js";
import type { MixedCluster } from "./mixed-cluster.js";
import { succeeds } from "./procedures.js";

/** A member looks for a new compaction every second. */
const betweenCompactionsMs = 2500;

/** A Quorate learner compares its data with etcd's, and makes etcd scan its store only on an operator's command. */
export async function comparisons(cluster: MixedCluster): Promise<void> {
  const etcd = cluster.members as [ChaosMember, ChaosMember, ChaosMember];
  const [asked, , restarted] = etcd;
  const client = cluster.client(asked);
  const recordsHashes = cluster.release.localeCompare("3.5.16", "en", { numeric: true }) >= 0;
  const scans = async (): Promise<number[]> => {
    const pages = await Promise.all(etcd.map((member) => cluster.page(member, "/metrics")));
    return pages.map((page) => Number(/^etcd_mvcc_hash_rev_duration_seconds_count (\S+)$/m.exec(page)?.[1]));
  };
  const status = async (...words: string[]) => {
    const found = JSON.parse(await succeeds(cluster, asked, "status", "-w", "json", ...words));
    const hashes = new Map(found.members.map(({ name, hash }: Record<string, string>) => [name, hash]));
    return { revision: BigInt(found.hash_revision), ofEtcd: etcd.map(({ name }) => hashes.get(name)) };
  };
  const compact = async (change: Promise<{ header: { revision: bigint } }>): Promise<bigint> => {
    const { revision } = (await change).header;
    await client.call(rpcs.compact, { revision, physical: true });
    await sleep(betweenCompactionsMs);
    return revision;
  };
  const expectCompared = async (revision: bigint): Promise<void> => {
    if (recordsHashes) await until("a comparison", async () => (await status()).revision === revision);
    const unchecked = { revision: 0n, ofEtcd: etcd.map(() => "unchecked") };
    deepEqual(await status(), recordsHashes ? { revision, ofEtcd: etcd.map(() => "equal") } : unchecked);
  };

  await succeeds(cluster, asked, "check");
  const learner = await cluster.addLearner("quorate", asked);
  await until("the learner's client URL", async () =>
    (await client.cluster.members()).members.every(({ clientUrls }) => clientUrls.length > 0),
  );
  // etcd's hash has special cases for a compaction at a deletion, and for one that leaves no key.
  const changes = [
    () => client.text.put("a", "1"),
    () => client.text.put("b", "2"),
    () => client.text.delete("a"),
    () => client.text.delete("b"),
    () => client.text.put("c", "3"),
    () => client.text.put("c", "4"),
  ];
  let previous: bigint | undefined;
  for (const change of changes) {
    const revision = await compact(change());
    if (previous !== undefined) await expectCompared(previous);
    previous = revision;
  }
  deepEqual(await scans(), [0, 0, 0]);

  // A restart empties etcd's list of hashes. It must refuse the request instead of scanning.
  await restarted.process.stop("SIGTERM");
  restarted.process.start();
  await cluster.chaos.waitUntilServing(restarted);
  await sleep(betweenCompactionsMs);
  const before = await status();
  await compact(client.text.put("d", "5"));
  deepEqual(await status(), before);
  match(await succeeds(cluster, asked, "status"), /The data has not been compared since .*20\d\d-/);
  await cluster.control(learner, "diagnose");
  await cluster.control(learner, "du");
  await cluster.control(learner, "scrub");
  deepEqual(await scans(), [0, 0, 0]);

  // The store is compacted at its newest revision, which is a special case too.
  deepEqual((await status("--compare")).ofEtcd, ["equal", "equal", "equal"]);
  deepEqual(await scans(), [1, 1, 1]);
  match(await succeeds(cluster, asked, "check", "--compare"), /^ok +hashes/m);
  deepEqual(await scans(), [2, 2, 2]);
  equal(cluster.chaos.unexpectedExits.length, 0);
}
