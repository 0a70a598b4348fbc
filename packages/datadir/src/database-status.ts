import { crc32c } from "@node-rs/crc32";
import { type EtcdDatabase, parseRecordKey, readMeta } from "./etcd-database.js";
import { keyTextOf } from "./record-key.js";

/** The result of `snapshot status`. */
export type DatabaseStatus = Readonly<{
  /** A hash of all buckets. It is equal only for copies of one database. */
  hash: number;
  revision: number;
  /** Keys that exist at the last revision. */
  totalKeys: number;
  /** etcd's storage version. Undefined for a database that was made before etcd 3.6. */
  storageVersion: string | undefined;
}>;

/** Reads a whole database, and holds all its live keys in memory. */
export function statusOf(database: EtcdDatabase): DatabaseStatus {
  const keys = new Set<string>();
  let revision = 0;
  let hash = 0;
  for (const name of database.names) {
    hash = crc32c(Buffer.from(name), hash);
    for (const [key, value] of database.entries(name)) {
      hash = crc32c(value, crc32c(key, hash));
      if (name !== "key") continue;
      const recordId = parseRecordKey(key);
      if (recordId === undefined) continue;
      revision = recordId.main;
      if (recordId.isDeletion) keys.delete(keyTextOf(value));
      else keys.add(keyTextOf(value));
    }
  }
  return { hash, revision, totalKeys: keys.size, storageVersion: readMeta(database).storageVersion };
}
