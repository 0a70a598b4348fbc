import type { EtcdDatabase } from "./etcd-database.js";

/** The key of the cluster version in bucket `cluster`. */
export const clusterVersionKey = "clusterVersion";

/** The minor number of a version of etcd 3; undefined for anything else. */
export function minorOf(version: string | undefined): number | undefined {
  const minor = /^3\.(\d+)\./.exec(version ?? "")?.[1];
  return minor === undefined ? undefined : Number(minor);
}

/** Undefined until the cluster has decided on one. */
export function clusterVersionOf(database: EtcdDatabase): string | undefined {
  return clusterEntry(database, clusterVersionKey);
}

/** Whether the cluster is in the middle of a downgrade. */
export function isDowngrading(database: EtcdDatabase): boolean {
  return /"enabled":\s*true/.test(clusterEntry(database, "downgrade") ?? "");
}

function clusterEntry(database: EtcdDatabase, name: string): string | undefined {
  const found = [...database.entries("cluster")].find(([key]) => Buffer.from(key).toString() === name);
  return found && Buffer.from(found[1]).toString();
}
