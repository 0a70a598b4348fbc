import { BoltFile, BoltWriter, type DeferredValue } from "@quorate/bbolt";
import type { EtcdDatabase } from "./etcd-database.js";

/**
 * Writes a database as etcd keeps it, a bbolt file, in bounded memory.
 * @param path names a file that is empty.
 */
export function writeEtcdFile(database: EtcdDatabase, path: string): void {
  const file = BoltFile.fill(path);
  try {
    writeBuckets(database, new BoltWriter(file));
  } finally {
    file.close();
  }
}

/**
 * Writes all buckets of the database with a new `writer`, and finishes the file.
 * @param records replaces the database's own entries of the bucket `key`.
 */
export function writeBuckets(
  database: EtcdDatabase,
  writer: BoltWriter,
  records?: Iterable<readonly [key: Uint8Array, value: Uint8Array | DeferredValue]>,
): { bytes: number } {
  for (const name of database.names) {
    writer.beginBucket(name);
    for (const [key, value] of (name === "key" && records) || database.entries(name)) writer.put(key, value);
    writer.endBucket();
  }
  return writer.finish();
}
