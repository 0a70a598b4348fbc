import type { MigrationRecord } from "@quorate/datadir";
import type { Config } from "../../../config/config.js";
import type { HttpGet, RemoteVersion } from "./remote-cluster.js";

/** Why a member cannot start, and what the operator should do. */
export type ExplainedError = Readonly<{ error: string; advice: string }>;

/** The setting as messages name it. */
export const migrationSetting = "--migrate-from-etcd (ETCD_MIGRATE_FROM_ETCD=true)";

/**
 * Decides from the members' versions whether a new member may join, and whether it takes part in a migration from etcd.
 * @returns the record to start with if the cluster is etcd's or is being migrated; undefined for a Quorate cluster.
 */
export async function checkMigrationOnJoin(
  config: Config,
  versions: readonly RemoteVersion[],
  httpGet: HttpGet,
): Promise<MigrationRecord | ExplainedError | undefined> {
  const etcds = versions.filter(({ isQuorate }) => !isQuorate);
  // One member that shows that the cluster is etcd's or is migrating, to name in the messages.
  const example = etcds[0] ?? versions.find(({ isMigrating }) => isMigrating);
  if (example === undefined) return undefined;
  const found = `the member at ${example.url} ${example.isMigrating ? "is migrating from etcd" : `runs etcd ${example.server}`}`;
  if (config.bootstrap.isNewCluster) {
    return {
      error: `${found}, and a new cluster cannot be bootstrapped with it`,
      advice: `Add member ${config.name} to the running cluster with "etcdctl member add --learner", then start it with the printed settings and ${migrationSetting}.`,
    };
  }
  if (!config.migrateFromEtcd) {
    return {
      error: `${found}, and --migrate-from-etcd is not set`,
      advice: `To join this cluster, run "quoratectl migration check". If its only objection is that this member has never started, start member ${config.name} with ${migrationSetting}.`,
    };
  }
  const tooOld = versions.find(({ cluster }) => /^3\.[0-3]\./.test(cluster ?? ""));
  if (tooOld !== undefined) {
    return {
      error: `the cluster version is ${tooOld.cluster}, and a migration needs 3.4 or later`,
      advice: "Upgrade all etcd members first.",
    };
  }
  if ((await Promise.all(etcds.map(({ url }) => isDowngrading(url, httpGet)))).includes(true)) {
    return {
      error: "a downgrade of the etcd cluster is in progress",
      advice: 'Complete the downgrade, or end it with "etcdctl downgrade cancel".',
    };
  }
  return { etcdReleases: [...new Set(etcds.flatMap(({ server }) => server ?? []))].sort(), isQuotaUnchecked: true };
}

/** etcd 3.4 has neither downgrades nor the route. */
function isDowngrading(url: string, httpGet: HttpGet): Promise<boolean> {
  return httpGet(`${url}/downgrade/enabled`).then(
    ({ body }) => body.trim() === "true",
    () => false,
  );
}
