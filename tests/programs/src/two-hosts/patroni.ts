import { doesNotMatch, equal } from "node:assert/strict";
import { check, until } from "@quorate/tests-harness";
import { versionAgreed } from "../patroni/cluster-version.js";
import type { Installation } from "../patroni/installation.js";
import { Orders } from "../patroni/orders.js";
import { PatroniCluster } from "../patroni/patroni-cluster.js";
import type { PatroniNode } from "../patroni/patroni-node.js";
import { namespace } from "../patroni/settings.js";
import { type Host, TwoMembers } from "./two-members.js";

/** Each is a second apart, so together they outlast the 20 s of the primary's lock. */
const renewals = 22;

export async function checkPatroni(installation: Installation): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const members = await TwoMembers.launch(stack, [namespace]);
  await versionAgreed(members.cluster);
  const patroni = stack.use(await PatroniCluster.launch(members.cluster, installation, "local"));
  const orders = new Orders();
  const first = await patroni.replicating();
  await orders.open(first.leader);
  await orders.add("first", first);

  /** Loses the host of a node until `awaitSurvivor` resolves. The survivor must then be the only primary. */
  const withoutHost = async (lost: PatroniNode, survivor: PatroniNode, awaitSurvivor: () => Promise<unknown>) => {
    const host = patroni.nodes.indexOf(lost) as Host;
    await members.lose(host);
    await lost.kill();
    await awaitSurvivor();
    await orders.expectAll(survivor);
    await survivor.query("CREATE TEMPORARY TABLE written AS SELECT 1");
    await members.bringBack(host);
    lost.start();
    await until("the returning node to run", async () => [await lost.isWritable()]).then(([isWritable]) =>
      equal(isWritable, false, "the returning node is a second primary"),
    );
    await orders.add(`after the loss of ${lost.name}`, await patroni.replicating(survivor));
  };

  const { leader, replica } = first;
  const isKept = await check("Patroni: the replica's host is lost, and the primary stays", async () => {
    const [start, timeline] = [leader.log.length, await leader.timeline()];
    await withoutHost(replica, leader, () => {
      const enough = leader.renewals + renewals;
      return until("renewals of the primary's lock", () => leader.renewals >= enough);
    });
    doesNotMatch(leader.log.slice(start), /demot/i);
    equal(await leader.timeline(), timeline);
  });
  if (!isKept) return;
  await check("Patroni: the primary's host is lost, and the replica becomes the only primary", () =>
    withoutHost(leader, replica, () => until("a promotion", () => replica.isWritable())),
  );
}
