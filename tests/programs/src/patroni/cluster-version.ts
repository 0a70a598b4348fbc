import type { SecureCluster } from "@quorate/tests-compat";
import { until } from "@quorate/tests-harness";
import { readText } from "../read-text.js";

/**
 * Waits until the members have agreed on the version of the cluster. As in etcd it is 3.0.0 for some seconds when one of
 * them was late at the first start. Patroni does not log in to such a cluster, and asks under paths of that time.
 */
export async function versionAgreed({ members, certificates }: SecureCluster): Promise<void> {
  await until("a version of the cluster", async () => {
    const responses = await Promise.all(members.map(({ clientUrl }) => readText(`${clientUrl}/version`, certificates)));
    const early = responses.find((response) => /"etcdcluster":"(?:3\.0\.0|not_decided)"/.test(response));
    if (early !== undefined) throw new Error(`a member answers ${early}`);
    return true;
  });
}
