import { until } from "@quorate/tests-harness";
import { versionAgreed } from "../patroni/cluster-version.js";
import { findInstallation } from "../patroni/installation.js";
import { PatroniCluster } from "../patroni/patroni-cluster.js";
import type { PartitionedCluster } from "./partitioned-cluster.js";
import type { Observer } from "./plan.js";

/** Starts a primary and a replica. Patroni keeps to one member, so the primary's member becomes the victim. */
export async function startPatroni(stack: AsyncDisposableStack, store: PartitionedCluster): Promise<Observer> {
  const installation = findInstallation();
  if (typeof installation === "string") throw new Error(`${installation} is not installed`);
  await versionAgreed(store.cluster);
  const patroni = stack.use(await PatroniCluster.launch(store.cluster, installation));
  const { leader: primary } = await patroni.replicating();
  const url = [...primary.log.matchAll(/Selected new etcd server (\S+)/g)].at(-1)?.[1];
  const member = store.cluster.members.find(({ clientUrl }) => clientUrl === url);
  if (member === undefined) throw new Error(`Patroni's log names no member:\n${primary.log}`);
  store.victim = member;

  return async (healed) => {
    const start = primary.log.length;
    await healed;
    const enough = primary.renewals + 5;
    const demotion = () => /^.*demot.*$/im.exec(primary.log.slice(start))?.[0];
    await until("renewals of the primary's lock", () => demotion() ?? primary.renewals >= enough);
    if (process.env.PROGRAM_LOGS === "1") process.stderr.write(primary.log.slice(start));
    return [{ claim: "Patroni's primary is not demoted", violation: demotion() }];
  };
}
