import { StoredLease } from "@quorate/proto/internal";
import { type BucketEntry, type EtcdDatabase, metaNames, readMeta } from "./etcd-database.js";
import { clusterVersionKey, clusterVersionOf, minorOf } from "./etcd-version.js";

const [oldestMinor, newestMinor] = [4, 7];

/**
 * Presents a database so that etcd of the given minor version (4 for 3.4) can start on it. The default is the older of
 * the cluster version and the storage version, which is 3.7 outside a migration or downgrade.
 */
export function viewForEtcd(database: EtcdDatabase, minor?: number): EtcdDatabase {
  /** The minor version to present. Undefined if the database needs no change. */
  const wanted = minor ?? olderMinorOf(database);
  if (wanted === undefined) return database;
  return {
    names: database.names,
    entries(bucket) {
      if (bucket === "meta") return metaFor(database, wanted);
      if (bucket === "lease") return leasesOf(database);
      return bucket === "cluster" ? clusterFor(database, wanted) : database.entries(bucket);
    },
  };
}

function* leasesOf(database: EtcdDatabase): Generator<BucketEntry> {
  for (const [key, value] of database.entries("lease")) yield [key, withoutCheckpoint(value)];
}

/** etcd exits on a cluster version above its own, and would continue a downgrade. */
function* clusterFor(database: EtcdDatabase, minor: number): Generator<BucketEntry> {
  for (const [key, value] of database.entries("cluster")) {
    const name = Buffer.from(key).toString();
    if (name !== "downgrade") yield [key, name === clusterVersionKey ? Buffer.from(`3.${minor}.0`) : value];
  }
}

function olderMinorOf(database: EtcdDatabase): number | undefined {
  // A cluster is at 3.0 until its first leader has heard from all members.
  const minors = [clusterVersionOf(database), readMeta(database).storageVersion]
    .map((version) => minorOf(version) ?? newestMinor)
    .filter((minor) => minor >= oldestMinor && minor < newestMinor);
  return minors.length === 0 ? undefined : Math.min(...minors);
}

/**
 * The bucket `meta` for this version. An entry that a later version added makes etcd fail, at once or at its next
 * start.
 */
function metaFor(database: EtcdDatabase, minor: number): readonly BucketEntry[] {
  const meta = new Map([...database.entries("meta")].map(([key, value]) => [Buffer.from(key).toString(), value]));
  if (minor >= 6) meta.set(metaNames.storageVersion, Buffer.from(`3.${minor}.0`));
  else meta.delete(metaNames.storageVersion);
  if (minor < 5) for (const name of [metaNames.appliedTerm, metaNames.confState]) meta.delete(name);
  return [...meta].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, value]) => [Buffer.from(name), value]);
}

/** An etcd leader without checkpoints never clears a remaining TTL, so a renewed lease would end early. */
function withoutCheckpoint(lease: Uint8Array): Uint8Array {
  return StoredLease.encode({ ...StoredLease.decode(lease), RemainingTTL: 0n });
}
