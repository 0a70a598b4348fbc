import { crc32c } from "@quorate/common/internal/crc32c";
import { type EtcdDatabase, readMeta } from "./etcd-database.js";
import { LiveKeys } from "./live-keys.js";
import { contentOf, packed, RecordCursor } from "./packed-records.js";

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

/** Reads a whole database, and holds all its keys in memory. */
export function statusOf(database: EtcdDatabase): DatabaseStatus {
  const keys = new LiveKeys();
  let revision = 0;
  let hash = 0;
  for (const name of database.names) {
    hash = crc32c(Buffer.from(name), hash);
    for (const batch of packed(database.entries(name))) {
      hash = crc32c(contentOf(batch), hash);
      if (name !== "key") continue;
      for (const cursor = new RecordCursor(batch); cursor.next();) {
        if (!cursor.isRecord) continue;
        revision = cursor.id.main;
        cursor.applyTo(keys, 0);
      }
    }
  }
  return { hash, revision, totalKeys: keys.count, storageVersion: readMeta(database).storageVersion };
}
