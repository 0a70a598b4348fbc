// After an update of its URLs, older etcd releases list a learner as a voter (decision 0039).
import { deepEqual, equal, match } from "node:assert/strict";
import { etcdDifference } from "@quorate/common/internal";
import type { ChaosMember } from "../chaos-cluster.js";
import { patiently } from "../replace-member.js";
import type { MixedCluster } from "./mixed-cluster.js";

type Three = [ChaosMember, ChaosMember, ChaosMember];

/** A learner is updated before Quorate arrives. One member has that in its log, and one in its snapshot. */
export async function updatedLearner(cluster: MixedCluster): Promise<void> {
  const [m1, m2, etcd] = cluster.members as Three;
  await cluster.lead(etcd);
  const learner = await addUpdatedLearner(cluster, etcd);
  // A refused promotion stays in the log.
  if (cluster.isOlder(etcdDifference.learnerUpdate)) await tryPromotion(cluster, learner, etcd);
  await cluster.swap(m1);
  await cluster.outrunLog(etcd);
  await cluster.swap(m2);
  await judgeLearner(cluster, learner, etcd);
  await cluster.assertEqualData();
  deepEqual(cluster.chaos.unexpectedExits, []);
}

export async function addUpdatedLearner(cluster: MixedCluster, etcd: ChaosMember): Promise<ChaosMember> {
  const learner = await cluster.addLearner("etcd", etcd);
  await cluster.client(etcd).cluster.update(await cluster.idOf(learner), [learner.peerUrl]);
  return learner;
}

/** Asks etcd for a second learner and for the promotion. The Quorate members must agree each time. Removes the learner. */
export async function judgeLearner(cluster: MixedCluster, learner: ChaosMember, etcd: ChaosMember): Promise<void> {
  const isOlder = cluster.isOlder(etcdDifference.learnerUpdate);
  const { cluster: admin } = cluster.client(etcd);
  const assertLearners = async (expected: readonly string[], count: number): Promise<void> => {
    for (const member of cluster.members.filter((one) => cluster.kindOf(one) === "quorate")) {
      await cluster.client(member).text.read("any");
      const { members } = await cluster.client(member).cluster.members();
      const urls = members.filter(({ isLearner }) => isLearner).flatMap(({ peerUrls }) => peerUrls);
      deepEqual([urls.sort(), members.length], [expected.toSorted(), count], member.name);
    }
  };
  await assertLearners([learner.peerUrl], 4);
  const { member: second } = await cluster.chaos.prepareNewcomer();
  const added = await patiently(() => admin.add([second.peerUrl], { isLearner: true })).then(() => "added", String);
  console.log(`  a second learner beside an updated one: ${added}`);
  match(added, isOlder ? /^added$/ : /too many learner/);
  await assertLearners(isOlder ? [learner.peerUrl, second.peerUrl] : [learner.peerUrl], isOlder ? 5 : 4);
  const listed = (await admin.members()).members.find(({ peerUrls }) => peerUrls.includes(second.peerUrl));
  if (listed !== undefined) await patiently(() => admin.remove(listed.id));
  await cluster.chaos.lose(second);
  await tryPromotion(cluster, learner, etcd);
  await assertLearners(isOlder ? [learner.peerUrl] : [], 4);
  await cluster.remove(learner, etcd);
}

async function tryPromotion(cluster: MixedCluster, learner: ChaosMember, etcd: ChaosMember): Promise<void> {
  const id = await cluster.idOf(learner);
  const outcome = await patiently(() => cluster.client(etcd).cluster.promote(id)).then(() => "promoted", String);
  console.log(`  the promotion of an updated learner: ${outcome}`);
  if (cluster.isOlder(etcdDifference.learnerUpdate)) match(outcome, /can only promote a learner member$/);
  else equal(outcome, "promoted");
}
